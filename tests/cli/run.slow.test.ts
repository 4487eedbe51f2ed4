/** `tutti run` and `tutti compare` with real processes and threads, records on disk and one-line errors. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { hasMpi } from '../contracts/built.ts'
import { tutti } from './run-command.ts'
import { runCommand, startCommand } from './start-command.ts'
import { release, releaseExcept } from '../slow.ts'

let home: string

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'tutti-run-'))
})

afterEach(async () => {
  await rm(home, { recursive: true, force: true })
})

const small = ['--workload', 'mlp/waveform', '--rows', '600', '--epochs', '2']
/** Long enough to be interrupted on any machine. */
const endless = ['--workload', 'mlp/waveform', '--steps', '10000000', '--evaluate-every', '50']

/** Checks the last line of the output, and that there is no stack trace. */
function expectOneLine(stderr: string, line: string | RegExp): void {
  const last = stderr.trim().split('\n').at(-1)!
  expect(last).toMatch(line)
  expect(stderr).not.toMatch(/\n {4}at /)
  expect(stderr.match(/^tutti: /gm)).toHaveLength(1)
}

describe('tutti run', () => {
  it('prints one JSON document and writes the record', async () => {
    const out = join(home, 'run')
    const { exitCode, stdout, stderr } = await runCommand(['run', ...small, '--workers', '2', '--out', out, '--json'])
    expect(stderr).toBe('')
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({
      dir: out,
      system: 'bsp',
      workload: 'mlp/waveform',
      workers: 2,
      rows: 600,
      status: 'done',
      metricName: 'accuracy',
    })
    for (const file of ['config.json', 'summary.json', 'metrics.jsonl', 'model.onnx']) expect(existsSync(join(out, file)), file).toBe(true)
  })

  it('prints the expected resources before the run, and the results after it', async () => {
    const { stdout, stderr } = await tutti('run', ...small, '--out', join(home, 'run'))
    expect(stderr).toMatch(/^1 worker, 1 thread · .* needed of .* free · 0 B sent per worker and step · \d+ steps/m)
    expect(stderr).toMatch(/^epoch 2: accuracy [\d.]+ %/m)
    expect(stdout).toMatch(/^accuracy +[\d.]+ %/m)
  })

  it('Ctrl-C stops at a common step with code 130, and --resume alone continues', async () => {
    const out = join(home, 'run')
    const command = startCommand(['run', ...endless, '--workers', '2', '--out', out])
    await command.says('accuracy')
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
    expect(command.stderr()).toContain('saving a checkpoint at the next common step')
    const step = Number(/interrupted at step (\d+)/.exec(command.stderr())?.[1])
    expect(step).toBeGreaterThan(0)
    const resumed = await tutti('run', '--resume', out, '--steps', String(step + 20), '--json')
    expect(resumed.stderr).toBe('')
    expect(resumed.exitCode).toBe(0)
    expect(JSON.parse(resumed.stdout)).toMatchObject({ dir: out, status: 'done', steps: step + 20, workers: 2 })
  })

  it('Ctrl-C ends a busy command at once if it has not learned anything', async () => {
    const config = join(home, 'config.mjs')
    await writeFile(config, "process.stderr.write('here')\nfor (;;) {}")
    const command = startCommand(['run', '--config', config, '--out', join(home, 'run')])
    await command.says('here')
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
  })

  it.each(hasMpi() ? ['threads', 'mpi'] : ['threads'])(
    'can be stopped before the first step on %s, and unlocks the folder',
    releaseExcept(0),
    async (fabric) => {
      const args = ['run', ...small, '--fabric', fabric, '--workers', '2', '--out', join(home, 'run')]
      // The fault holds the run before its first step, however late the signal comes.
      const command = startCommand([...args, '--fault', 'hang:1@0'])
      await command.says('2 workers')
      command.child.kill('SIGINT')
      expect(await command.ended).toBe(130)
      // On a slow machine, the command ends before its workers have stopped.
      expectOneLine(command.stderr(), /^tutti: interrupted( before the first step, so nothing was learned)?$/)
      expect((await tutti(...args)).exitCode).toBe(0)
    },
  )

  it('reuses the folder of a run that was killed before its first step', async () => {
    const out = join(home, 'run')
    const command = startCommand(['run', ...endless, '--workers', '2', '--fault', 'hang:1@0', '--out', out])
    await command.says('2 workers')
    await expect.poll(() => existsSync(join(out, 'checkpoint')), { timeout: 30_000 }).toBe(true)
    command.child.kill('SIGKILL')
    await command.ended
    const { exitCode, stderr } = await tutti('run', ...small, '--out', out)
    expect(exitCode, stderr).toBe(0)
  })

  it('removes the files of a killed run once the next run in its folder has learned something', async () => {
    const out = join(home, 'run')
    expect((await tutti('run', ...small, '--keep-best', '--out', out)).exitCode).toBe(0)
    const command = startCommand(['run', ...endless, '--checkpoint-every-seconds', '0', '--out', out, '--force'])
    await command.says('accuracy')
    command.child.kill('SIGKILL')
    await command.ended
    expect(existsSync(join(out, 'best.onnx'))).toBe(true)
    const incomplete = ['model.onnx.here.7.0.tmp', 'checkpoint/latest.json.here.7.0.tmp'].map((name) => join(out, name))
    for (const path of incomplete) await writeFile(path, '')
    const { step } = JSON.parse(readFileSync(join(out, 'checkpoint', 'latest.json'), 'utf8')) as { step: number }
    const resumed = await tutti('run', '--resume', out, '--steps', String(step + 5))
    expect([resumed.exitCode, resumed.stdout], resumed.stderr).toEqual([0, expect.stringMatching(/^accuracy/m)])
    expect([...incomplete, join(out, 'best.onnx')].filter((path) => existsSync(path))).toEqual([])
    expect(existsSync(join(out, 'model.onnx'))).toBe(true)
  })

  it('stops at once on a second Ctrl-C', async () => {
    const command = startCommand(['run', ...endless, '--out', join(home, 'run')])
    await command.says('accuracy')
    command.child.kill('SIGINT')
    await command.says('stopping')
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
  })

  it.each([
    ['crash:1@60', /^tutti: .*rank 1 .*; resume with: tutti run --resume /],
    ['throw:1@60', /^tutti: .*rank 1.*; resume with: tutti run --resume /],
    ['hang:1@60', /^tutti: .*rank 1 .*; resume with: tutti run --resume /],
  ])('ends with one line that names the rank after %s, and can be resumed', releaseExcept(0), async (fault, line) => {
    const out = join(home, 'run')
    const failed = await runCommand(['run', ...endless, '--workers', '2', '--timeout-ms', '3000', '--fault', fault, '--out', out])
    expect(failed.exitCode).toBe(1)
    expectOneLine(failed.stderr, line)
    const { step } = JSON.parse(readFileSync(join(out, 'checkpoint', 'latest.json'), 'utf8')) as { step: number }
    await writeFile(join(out, 'command.json'), JSON.stringify({ workload: 'mlp/waveform', workers: 2, steps: step + 5 }))
    const resumed = await tutti('run', '--resume', out, '--json')
    expect(resumed.stderr).toBe('')
    expect(JSON.parse(resumed.stdout)).toMatchObject({ status: 'done', steps: step + 5 })
  })

  it.each([
    [['--workers', '0'], '--workers <n|auto>'],
    [['--system', 'bspp'], /unknown system .*bspp.*bsp/],
    [['--workload', 'mlp/wavefrom'], 'mlp/waveform'],
    [['--fabric', 'thread'], 'expected virtual | threads'],
    [['--global-batch-size', '100000'], '100000'],
    [['--set', 'no-such-option=1', '--system', 'bsp'], 'no-such-option'],
    [['--resume', '/tmp/no-such-run'], 'no such folder'],
    [['--config', 'no-such.json'], 'no such file'],
    [['--epochs', '1'], /^tutti: --epochs, --steps: these flags exclude each other/],
    [['--until', 'accuracy=90'], /until: accuracy can never reach this value — expected a value from 0 to 1, got 90 \(90 % is 0.9\)/],
  ])('rejects %j with code 2 and one line', async (args, line) => {
    const usual = ['--workload', 'mlp/waveform', '--workers', '2', '--steps', '5', '--out', join(home, 'run')]
    const { exitCode, stdout, stderr } = await tutti('run', ...usual, ...args)
    expect(exitCode).toBe(2)
    expect(stdout).toBe('')
    expectOneLine(stderr, line)
  })

  it('rejects a folder below a file', async () => {
    const out = fileURLToPath(new URL('./run.slow.test.ts/run', import.meta.url))
    const { exitCode, stderr } = await tutti('run', ...small, '--out', out)
    expect(exitCode).toBe(2)
    expectOneLine(stderr, 'cannot write to')
  })

  it('evaluates a short run once, and overwrites its record only with --force', async () => {
    const args = ['run', '--workload', 'mlp/waveform', '--rows', '600', '--steps', '3', '--out', join(home, 'run')]
    const first = await tutti(...args)
    expect(first.stderr.match(/: accuracy /g)).toHaveLength(1)
    const again = await tutti(...args)
    expect(again.exitCode).toBe(2)
    expectOneLine(again.stderr, /contains a finished run — expected a new folder/)
    expect((await tutti(...args, '--force')).exitCode).toBe(0)
    expect((await tutti('run', '--resume', join(home, 'run'), '--epochs', '1')).exitCode).toBe(0)
  })

  it('does not resume with a changed table, unless the record is too old to detect the change', async () => {
    const [table, out] = [join(home, 'table.csv'), join(home, 'run')]
    const rows = Array.from({ length: 300 }, (_, i) => `${(i * 37) % 101},${(i * 53) % 97},${(i * 37) % 101 > 50 ? 'high' : 'low'}`)
    const write = (lines: readonly string[]) => writeFile(table, ['a,b,y', ...lines].join('\n'))
    const resume = () => tutti('run', '--resume', out, '--steps', '6')
    await write(rows)
    expect((await tutti('run', '--data', table, '--steps', '3', '--out', out)).exitCode).toBe(0)
    await write(rows.slice(0, 200))
    const fewer = await resume()
    expect(fewer.exitCode).toBe(2)
    expectOneLine(fewer.stderr, /^tutti: resume: the data has changed since .* expected 240 training rows, got 160 \(/)
    await write(rows.toReversed())
    const reversed = await resume()
    expect(reversed.exitCode).toBe(2)
    expectOneLine(reversed.stderr, /^tutti: resume: the data has changed since .* expected the same rows, got others \(/)
    const config = join(out, 'config.json')
    const { givenHash, ...older } = JSON.parse(readFileSync(config, 'utf8')) as Record<string, unknown>
    expect(givenHash).toMatch(/^[\da-f]{64} [\da-f]{64}$/)
    await writeFile(config, JSON.stringify(older))
    expect((await resume()).exitCode).toBe(0)
  })

  it('rejects a missing backend before anything starts', () => {
    const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))
    const run = (library: string) =>
      spawnSync(process.execPath, [main, 'run', ...small, '--driver', 'onednn', '--out', join(home, 'run')], {
        encoding: 'utf8',
        env: { ...process.env, TUTTI_ONEDNN: library },
      })
    const off = run('off')
    expect([off.status, off.stdout]).toEqual([2, ''])
    expectOneLine(off.stderr, /driver onednn: the library is switched off — expected no TUTTI_ONEDNN=off/)
    expectOneLine(
      run('/no/such.so').stderr,
      /driver onednn: \/no\/such\.so \(TUTTI_ONEDNN\) cannot be loaded — expected oneDNN .*no.such.file/i,
    )
    expect(existsSync(join(home, 'run'))).toBe(false)
  })

  it('reads options from a file, and flags override them', async () => {
    const config = join(home, 'run.json')
    await writeFile(config, JSON.stringify({ workload: 'mlp/waveform', rows: '600', workers: 2, steps: 7, set: { allReduce: 'ring' } }))
    const { stdout, exitCode } = await tutti('run', '--config', config, '--steps', '3', '--out', join(home, 'run'), '--json')
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ steps: 3, workers: 2, rows: 600, systemOptions: { allReduce: 'ring' } })
    await writeFile(config, JSON.stringify({ workloads: 'mlp/waveform' }))
    const wrong = await tutti('run', '--config', config)
    expectOneLine(wrong.stderr, "unknown option 'workloads' — did you mean workload?")
  })

  it("runs a system from a user's file", async () => {
    const file = join(home, 'my-system.ts')
    await writeFile(file, userSystem)
    const { stdout, stderr, exitCode } = await runCommand([
      'run',
      '--system',
      file,
      ...small,
      '--workers',
      '2',
      '--set',
      'pause=3',
      '--out',
      join(home, 'run'),
      '--json',
    ])
    expect(stderr).toBe('')
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ system: 'mine', systemOptions: { pause: 3 }, status: 'done' })
  })

  it('rejects a file that exports no system with one line', async () => {
    const file = join(home, 'other.ts')
    await writeFile(file, 'export const value = 1')
    const { stderr, exitCode } = await tutti('run', '--system', file, ...small)
    expect(exitCode).toBe(2)
    expectOneLine(stderr, 'expected one export made by defineSystem({ … }), got value')
  })
})

const userSystem = `import { applyUpdate, averageParameters, computeGradients, defineSystem, every, option, trainingProgram } from 'tutti/systems'

export const mine = defineSystem({
  id: 'mine', title: 'Mine', family: 'data-parallel', summary: 'Averages now and then.',
  reference: { authors: 'A', title: 'T', venue: 'V', year: 2026 },
  fabrics: ['virtual', 'threads', 'mpi'], rung: 'statistical', maxStaleness: '0', evaluates: 'the replica', bytesPerStep: 'n',
  faultOutcome: 2, workloads: ['mlp/waveform'], claims: [], deviations: [], tuning: 'none',
  options: { pause: option.integer({ default: 2, min: 1, doc: 'steps between two averagings' }) },
  build: (context, { pause }) =>
    trainingProgram(context, { evaluates: 'average' }, ...computeGradients(), ...applyUpdate(), every(pause, ...averageParameters('native')), { do: 'agree', by: 'alone' }),
})
`

describe('tutti compare', () => {
  it('writes a report and results, and prints the table and the verdicts', async () => {
    const out = join(home, 'compare')
    const { exitCode, stdout, stderr } = await tutti(
      'compare',
      '--workloads',
      'mlp/waveform',
      '--rows',
      '600',
      '--workers',
      '1,2',
      '--epochs',
      '1',
      '--out',
      out,
    )
    expect(exitCode).toBe(0)
    expect(stderr).toMatch(/^\[1\/3\] mlp\/waveform · solo/m)
    expect(stdout).toMatch(/^mlp\/waveform +600 +bsp +parallel, threads ×2 +test accuracy/m)
    expect(stdout).toMatch(/^Cost +\w/m)
    expect(readFileSync(join(out, 'report.html'), 'utf8')).toContain('<html')
    expect(JSON.parse(readFileSync(join(out, 'results.json'), 'utf8'))).toMatchObject({ form: 'tutti-results' })
  })

  it('prints results.json with --json', release, async () => {
    const out = join(home, 'compare')
    const args = ['--workloads', 'ols/linear-small', '--workers', '1,2', '--fabrics', 'virtual', '--out', out, '--json']
    const { exitCode, stdout, stderr } = await runCommand(['compare', ...args])
    expect(stderr).toBe('')
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toEqual(JSON.parse(readFileSync(join(out, 'results.json'), 'utf8')))
  })

  it('rejects cases that cannot be compared', async () => {
    for (const [args, line] of [
      [['--fabrics', 'mpi'], '--fabrics does not apply to the preset — expected --workloads'],
      [['--workloads', 'ols/linear-small', '--momentum', '0.5'], 'ols/linear-small is not a network'],
      [['--workloads', 'mlp/waveform', '--systems', 'bsp,nothing-like-it'], 'nothing-like-it'],
    ] as const) {
      const { exitCode, stderr } = await tutti('compare', ...args, '--out', join(home, 'compare'))
      expectOneLine(stderr, line)
      expect(exitCode).toBe(2)
    }
  })
})

describe('tutti exec', () => {
  const script = (workers: string): string => `import { data, nn, optim, train } from 'tutti'

const [epochs = '1']: string[] = process.argv.slice(2)
const model = nn.mlp([2, 16, 2])
const run = await train({
  model, data: await data.load('spirals', { rows: 256, testRows: 64 }), optimizer: optim.sgd({ learningRate: 0.1 }), until: { epochs: Number(epochs) }, ${workers}
})
console.log(JSON.stringify({ epochs: run.summary.epochs, accuracy: run.final.testAccuracy, ranks: run.ranks.length, processes: new Set(run.ranks.map((rank) => rank.pid)).size }))
`

  it("runs a user's TypeScript script that trains", async () => {
    const file = join(home, 'train.ts')
    await writeFile(file, script(''))
    const { exitCode, stdout, stderr } = await runCommand(['exec', file, '2'], home)
    expect(stderr).toBe('')
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ epochs: 2, accuracy: expect.any(Number), ranks: 1 })
  })

  it.runIf(hasMpi())('runs the script once under mpirun, and uses the other processes as workers', async () => {
    const file = join(home, 'train.ts')
    await writeFile(file, script("system: 'bsp', fabric: 'mpi', workers: 2"))
    const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))
    const args = [
      '--allow-run-as-root',
      '--oversubscribe',
      '--bind-to',
      'none',
      '--mca',
      'mpi_yield_when_idle',
      '1',
      '-n',
      '2',
      process.execPath,
      main,
      'exec',
      file,
      '3',
    ]
    const { status, stdout, stderr } = spawnSync('mpirun', args, { encoding: 'utf8', timeout: 90_000, killSignal: 'SIGKILL' })
    expect(stderr).toBe('')
    expect(status).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject({ epochs: 3, ranks: 2, processes: 2 })
  })
})

describe('docs/cli.md', () => {
  it('matches the help texts', () => {
    const script = fileURLToPath(new URL('../../scripts/docs-cli.mjs', import.meta.url))
    const { status, stderr } = spawnSync(process.execPath, [script, '--check'], { encoding: 'utf8' })
    expect(status, stderr).toBe(0)
  })
})
