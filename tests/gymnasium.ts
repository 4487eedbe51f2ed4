/** Finds a Python with Gymnasium, and provides environments for the tests of `gym:` ids. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { skipsWithout } from './skips-without.ts'
import { tempFolder } from './temp-folder.ts'

const installed = fileURLToPath(new URL('../.build/python/bin/python', import.meta.url))
const has = (program: string, module: string): boolean =>
  spawnSync(program, ['-c', `import importlib.util as u; assert u.find_spec('${module}')`]).status === 0
const python = [process.env['TUTTI_PYTHON'], installed, 'python3'].find((program) => program && has(program, 'gymnasium'))

/** Without Gymnasium the tests are skipped: `describe.skipIf(skipsGymnasium)(…)`. */
export const skipsGymnasium = skipsWithout('Gymnasium', python !== undefined)
export const skipsAtari = python === undefined || skipsWithout('ale-py', has(python, 'ale_py'))

const source = `
import os, subprocess, sys, time
import gymnasium as gym
import numpy as np
from gymnasium.spaces import Box, Dict, Discrete, MultiDiscrete, Sequence

class Echo(gym.Env):
    """The reward is the action, and an episode has three steps."""
    def __init__(self, space=Discrete(3, start=5), seen=6, actions=Discrete(2, start=-1), then=lambda: None):
        self.observation_space, self.seen, self.action_space, self.then = space, seen, actions, then
    def reset(self, seed=None, options=None):
        self.steps = 0
        return self.seen, {}
    def step(self, action):
        self.steps += 1
        return self.seen, self.then() or np.sum(action), self.steps == 3, False, {}

def sleep():
    subprocess.Popen([sys.executable, '-c', 'import time; time.sleep(600)'])
    print('asleep', file=sys.stderr)
    time.sleep(600)

gym.register('Registered-v0', Echo, reward_threshold=7, max_episode_steps=2)
Picture = lambda: Echo(Box(0, 255, (3, 2, 2), np.uint8), np.arange(12, dtype=np.uint8).reshape(3, 2, 2))
Nested = lambda: Echo(Dict(a=Discrete(2), b=Box(0, 9, (2,))), {'a': 1, 'b': np.float32([3, 4])}, Box(-1, 2, (2, 1)))
Lists = lambda: Echo(Sequence(Discrete(2)))
Buttons = lambda: Echo(actions=MultiDiscrete([2, 2]))
Prints = lambda: Echo(then=lambda: print('a print'))
Raises = lambda: Echo(then=lambda: 1 / 0)
NanReward = lambda: Echo(then=lambda: float('nan'))
ArrayReward = lambda: Echo(then=lambda: np.float32([[2.5]]))
class TwoRewards(Echo):
    def step(self, action):
        return self.seen, np.float32([1, 2]), False, False, {}
class OldStep(Echo):
    def step(self, action):
        return self.seen, 1, False, {}
class OldReset(Echo):
    def reset(self, seed=None, options=None):
        return np.float32([6, 7])
NanObservation = lambda: Echo(Box(0, 1, (1,)), [float('nan')])
Dies = lambda: Echo(then=lambda: os._exit(3))
Hangs = lambda: Echo(then=sleep)
`

/** Makes this process and its children use Gymnasium and the module `own_environments`. Call it at the top of a test file. */
export function useGymnasium(): string {
  const folder = tempFolder('gym')
  writeFileSync(join(folder, 'own_environments.py'), source)
  Object.assign(process.env, { TUTTI_PYTHON: python ?? '', PYTHONPATH: folder })
  return folder
}

/** The ids of the running processes whose environment variables name this folder of {@link useGymnasium}, and that run Python. */
export function pythonProcesses(folder: string): string[] {
  const read = (pid: string, file: string): string => {
    try {
      return readFileSync(`/proc/${pid}/${file}`, 'utf8')
    } catch {
      return ''
    }
  }
  return readdirSync('/proc').filter((pid) => /^[^\0]*python/.test(read(pid, 'cmdline')) && read(pid, 'environ').includes(folder))
}
