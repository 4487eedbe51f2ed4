/** Runs with environments in Python. src/systems/reinforcement/parts/gym/ tests their spaces and failures. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { train } from '../../../dist/index.js'
import { tutti } from '../../cli/run-command.ts'
import { startCommand } from '../../cli/start-command.ts'
import { pythonProcesses, skipsGymnasium, useGymnasium } from '../../gymnasium.ts'

const folder = useGymnasium()
const isLinux = process.platform === 'linux'
const noPythonIsLeft = (): Promise<void> => expect.poll(() => (isLinux ? pythonProcesses(folder) : []), { timeout: 60_000 }).toEqual([])

describe.skipIf(skipsGymnasium)('an environment in Python', () => {
  it('is learned, evaluated and animated', async () => {
    const until = { steps: 50_000, return: 100 }
    const run = await train({ environment: 'gym:CartPole-v1', system: 'rl-ppo', fabric: 'virtual', seed: 1, evaluationEpisodes: 5, until })
    expect(run.summary.finalMetric).toBeGreaterThanOrEqual(100)
    await using policy = run.policy
    expect((await policy.evaluate({ episodes: 5 })).mean).toBeGreaterThan(50)
    expect(await policy.animate()).toContain('<svg')
    await noPythonIsLeft()
  })

  it('prints to standard error, and is imported again only if the user names it', async () => {
    const [out, named] = [join(folder, 'prints'), ['--environment', 'gym:own_environments:Prints']]
    const first = startCommand(['run', ...named, '--system', 'rl-dqn', '--steps', '20', '--out', out, '--json'])
    expect(await first.ended).toBe(0)
    expect(JSON.parse(first.stdout())).toMatchObject({ steps: 20 })
    expect(first.stderr()).toContain('a print')
    expect(readFileSync(join(out, 'model.onnx'), 'latin1')).toContain(named[1])
    expect(await tutti('run', '--resume', out)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(`add ${named.join(' ')}`) })
    expect(await tutti('play', out)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--environment') })
    expect(await startCommand(['run', '--resume', out, ...named, '--steps', '30']).ended).toBe(0)
  })

  it.skipIf(!isLinux)('ends with a run that is killed, even if it hangs', async () => {
    const command = startCommand([
      'run',
      '--environment',
      'gym:own_environments:Hangs',
      '--system',
      'rl-dqn',
      '--out',
      join(folder, 'hangs'),
    ])
    await command.says('asleep')
    await expect.poll(() => pythonProcesses(folder).length, { timeout: 60_000 }).toBeGreaterThanOrEqual(2)
    command.child.kill('SIGKILL')
    await noPythonIsLeft()
  })
})
