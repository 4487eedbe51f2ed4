/** `tutti bench gpu` measures tutti, survives baselines that fail, and times one process at a time. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { runSide } from '../../benchmarks/gpu/side-process.ts'
import { Turns } from '../../benchmarks/gpu/turns.ts'
import type { BenchReport } from '../../dist/experiments/bench/bench.js'
import { tutti } from '../cli/run-command.ts'
import { tempFolder } from '../temp-folder.ts'
import { lacksPlugins } from './plugins.ts'

const isSkipped = lacksPlugins()
const home = tempFolder('bench-gpu')

afterEach(() => {
  vi.unstubAllEnvs()
})

describe.skipIf(isSkipped)('tutti bench gpu', () => {
  it('times the steps of tutti, and gives a failed baseline a row with its error', async () => {
    vi.stubEnv('XDG_CACHE_HOME', home)
    vi.stubEnv('TUTTI_BENCH_MODELS', 'gpt2')
    vi.stubEnv('TUTTI_BENCH_KINDS', 'step')
    vi.stubEnv('TUTTI_BENCH_SIDES', 'tutti,jax')
    vi.stubEnv('TUTTI_PYTHON', 'surely-not-python')
    const file = join(home, 'result.json')
    expect(await tutti('bench', 'gpu', '--quick', '--save', file)).toMatchObject({ exitCode: 0 })
    const { rows } = JSON.parse(readFileSync(file, 'utf8')) as BenchReport
    const row = rows.find(({ peerName }) => peerName === 'JAX')!
    expect(row).toMatchObject({ case: 'gpt2, step', peer: null, note: expect.stringMatching(/^JAX failed: .*ENOENT/) })
    expect(row.ours).toBeGreaterThan(0)
  })

  it('pauses the other processes during a turn, and ends one that hangs', async () => {
    const turns = new Turns()
    const run = (name: string, script: string) =>
      runSide([process.execPath, '-e', script], turns, { logFile: join(home, `${name}.log`), environment: {}, timeoutSeconds: 5 })
    const hanging = run('hanging', 'setInterval(() => {}, 1000)')
    const timed = run(
      'timed',
      `console.log('{"wantsTurn":true}')
      const countPaused = () => child_process.execSync('ps -o stat= --ppid ${process.pid}', { encoding: 'utf8' }).split('T').length - 1
      process.stdin.once('data', () => {
        while (countPaused() === 0);
        console.log(JSON.stringify({ figures: { paused: countPaused() } }))
        process.stdin.destroy()
      })`,
    )
    expect(await timed).toMatchObject({ figures: { paused: 1 } })
    expect(await hanging).toEqual({ figures: {}, error: 'stopped after 5 s' })
  })
})
