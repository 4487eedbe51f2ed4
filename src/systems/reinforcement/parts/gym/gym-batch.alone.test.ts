import { afterEach, describe, expect, it, vi } from 'vitest'
import { pythonProcesses, skipsAtari, skipsGymnasium, useGymnasium } from '../../../../../tests/gymnasium.ts'
import { slow, slowSample } from '../../../../../tests/slow.ts'
import { inRunScope } from '../../../../base/memory/run-scope.ts'
import { rng } from '../../../../base/rng.ts'
import { type EnvironmentBatch, hasEnded, openEnvironments } from '../environment-batch.ts'
import type { EnvironmentInfo } from '../environment.ts'
import { cartPole } from '../environments/cart-pole.ts'
import { pendulum } from '../environments/pendulum.ts'
import { describeGym, gymEnvironment } from './gym-environment.ts'
import { importsModule } from './gym-id.ts'

const folder = useGymnasium()
const own = (name: string): string => `gym:own_environments:${name}`
afterEach(() => void vi.unstubAllEnvs())

/** Opens a batch as a worker does, so that it is closed afterwards. */
async function withBatch(id: string, count: number, use: (batch: EnvironmentBatch, info: EnvironmentInfo) => void): Promise<void> {
  const info = await describeGym(id)
  await inRunScope(async () => use(openEnvironments(gymEnvironment(info), count, rng(1)), info))
}

it('rejects an id that is not a name, and a missing Python', async () => {
  for (const id of ['gym:', 'gym:a b', 'gym:-c', 'gym:a;b', 'gym:a:b:c']) await expect(describeGym(id)).rejects.toThrow(/invalid id/)
  vi.stubEnv('TUTTI_PYTHON', 'surely-not-python')
  await expect(describeGym('gym:CartPole-v1')).rejects.toThrow(/cannot start surely-not-python .*TUTTI_PYTHON/)
})

it('knows which ids import a module', () => {
  expect(['gym:ALE/Pong-v5', 'gym:mine:Id', 'cart-pole'].map(importsModule)).toEqual([false, true, false])
})

describe.skipIf(skipsGymnasium)('environments in Python', { timeout: 120_000 }, () => {
  // The last column gives the uniform numbers from which our environment starts in the same state.
  it('takes an array of one number as a reward', slow, async () => {
    await withBatch(own('ArrayReward'), 1, (batch) => {
      batch.step()
      expect([batch.rewards[0], batch.points[0]]).toEqual([2.5, 2.5])
    })
  })

  it.each([
    ['gym:CartPole-v1', cartPole, (seen: number[]) => seen.map((value) => 10 * value + 0.5)],
    ['gym:Pendulum-v1', pendulum, ([cos, sin, spin]: number[]) => [Math.atan2(sin, cos) / (2 * Math.PI) + 0.5, spin / 2 + 0.5]],
  ] as const)('%s follows the trajectory of our own version', slow, async (id, spec, uniforms) => {
    await withBatch(id, 2, (theirs, info) => {
      expect([info.observation, info.actions, info.bounds]).toEqual([spec.observation, spec.actions, spec.bounds])
      const [width, random] = [spec.observation[0], rng(2)]
      const starts = [0, 1].flatMap((e) => uniforms([...theirs.observations.subarray(e * width, (e + 1) * width)]))
      const ours = openEnvironments(spec, 2, { ...random, uniform: () => starts.shift() ?? 0 })
      for (let step = 0; step < 40 && !hasEnded(ours, 0) && !hasEnded(ours, 1); step++) {
        for (const e of [0, 1]) ours.actions[e] = theirs.actions[e] = spec.bounds ? 3 * random.normal() : random.integer(2)
        for (const batch of [ours, theirs]) batch.step()
        for (const field of ['observations', 'rewards', 'terminated', 'truncated'] as const)
          for (const [i, value] of ours[field].entries()) expect(theirs[field][i]).toBeCloseTo(value, 2)
      }
      expect(ours.terminated.includes(1)).toBe(spec === cartPole)
    })
  })

  it('repeats its episodes from a seed', slow, async () => {
    await withBatch('gym:CartPole-v1', 2, (batch, { solvedAt }) => {
      const first = [...batch.observations]
      expect([solvedAt, new Set(first).size]).toEqual([475, 8])
      batch.restart(rng(2))
      expect([...batch.observations]).not.toEqual(first)
      batch.restart(rng(1))
      expect([...batch.observations]).toEqual(first)
    })
  })

  it('uses the registry, numbers actions and states from 0, and resets in the step after the end', slow, async () => {
    await withBatch(own('Registered-v0'), 1, (batch, { solvedAt }) => {
      expect([solvedAt, ...batch.observations]).toEqual([7, 0, 1, 0])
      const rows = Array.from({ length: 4 }, () => {
        batch.step()
        return [batch.rewards[0], batch.terminated[0], batch.truncated[0]].join()
      })
      expect(rows).toEqual(['-1,0,0', '-1,0,1', '0,0,0', '-1,0,0'])
    })
  })

  it('puts the channels of an image first, and scales its bytes', slow, async () => {
    await withBatch(own('Picture'), 1, ({ observations }, { observation }) => {
      expect(observation).toEqual([2, 3, 2])
      expect([...observations]).toEqual([0, 2, 4, 6, 8, 10, 1, 3, 5, 7, 9, 11].map((byte) => Math.fround(byte / 255)))
    })
  })

  it('flattens other observations, and clips a copy of the actions', slow, async () => {
    await withBatch(own('Nested'), 1, (batch) => {
      batch.actions.set([5, -0.5])
      batch.step()
      expect([[...batch.observations], [...batch.actions], batch.rewards[0]]).toEqual([[0, 1, 3, 4], [5, -0.5], 1.5])
    })
  })

  it.each([
    ['gym:Pong-v4', 'CONFIG', /did you mean gym:ALE\/Pong-v5/],
    [own('TwoRewards'), 'DATA', /not one finite float32/],
    [own('OldStep'), 'DATA', /step must return \(observation, reward, terminated, truncated, info\), but returned 4 values/],
    [own('OldReset'), 'DATA', /reset must return \(observation, info\), but returned ndarray/],
    ['gym:CartPol-v1', 'CONFIG', /Did you mean: `CartPole`/],
    ['gym:no_such_module:Id', 'CONFIG', /no Python module no_such_module/],
    [own('Lists'), 'CONFIG', /unsupported observations .* got Sequence/],
    [own('Buttons'), 'CONFIG', /unsupported actions .* got MultiDiscrete/],
    [own('Raises'), 'DATA', /ZeroDivisionError in own_environments.py, line \d+: division by zero/],
    [own('NanReward'), 'DATA', /the reward nan/],
    [own('NanObservation'), 'DATA', /an observation contains NaN/],
    [own('Dies'), 'DATA', /process ended/],
  ])('%s fails with one line', slowSample(0, 1), async (id, code, message) => {
    const error = await withBatch(id, 1, (batch) => batch.step()).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ code, message: expect.stringMatching(message) })
    expect((error as Error).message).toMatch(/^gym:.*$/)
  })

  it.skipIf(process.platform !== 'linux')('ends a process that hangs, and its children', slow, async () => {
    const spec = gymEnvironment(await describeGym(own('Hangs')))
    const run = inRunScope(async () => {
      const batch = openEnvironments(spec, 1, rng(1))
      vi.stubEnv('TUTTI_PYTHON_TIMEOUT', '0.5')
      batch.step()
    })
    await expect(run).rejects.toThrow(/did not answer within 0.5 s .*TUTTI_PYTHON_TIMEOUT/)
    await expect.poll(() => pythonProcesses(folder), { timeout: 60_000 }).toEqual([])
  })

  it.skipIf(skipsAtari)('stacks four grey frames of an Atari game, and clips only the rewards for learning', slow, async () => {
    await withBatch('gym:ALE/SpaceInvaders-v5', 1, (batch, { observation, actions }) => {
      expect([observation, actions]).toEqual([[4, 84, 84], 6])
      batch.actions[0] = 1
      let before = batch.observations.slice()
      for (let step = 0; step < 1000 && batch.points[0] === 0; step++) {
        before = batch.observations.slice()
        batch.step()
      }
      expect(batch.points[0]).toBeGreaterThanOrEqual(5)
      expect(batch.rewards[0]).toBe(1)
      expect(batch.observations.slice(0, 3 * 84 * 84)).toEqual(before.slice(84 * 84))
      expect(Math.max(...batch.observations)).toSatisfy((most: number) => most > 0.3 && most <= 1)
    })
  })
})
