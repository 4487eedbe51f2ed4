/** The four questions of `tutti compare`, the user's own data, and resuming. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ResultsDocument } from '../../dist/experiments/compare/report/results.js'
import { compare, data, nn, optim } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { release } from '../slow.ts'

const home = mkdtempSync(join(tmpdir(), 'tutti-questions-'))
afterAll(() => rmSync(home, { recursive: true, force: true }))

async function compared(flags: string, out = mkdtempSync(join(home, 'out-'))) {
  const folder = flags.includes('--resume') ? [] : ['--out', out]
  const { exitCode, stdout, stderr } = await tutti('compare', ...flags.split(' '), ...folder, '--json')
  expect({ exitCode, stderr: exitCode === 0 ? '' : stderr }).toEqual({ exitCode: 0, stderr: '' })
  const results: ResultsDocument = JSON.parse(stdout)
  const answer = (name: string): string => results.answers.find((each) => each.name === name)!.sentences.join('\n')
  return { ...results, out, answer }
}

const small = '--workloads mlp/waveform --rows 600 --steps 20'
const table = '--data examples/customers.csv --target stays'

describe('the questions', () => {
  it('finds the rows from which on simulated hosts win', release, async () => {
    const { answer, rows } = await compared(
      '--workloads mlp/waveform --systems bsp --fabrics virtual --workers 2,4 --threads-per-process 2 --network wan --rows 600,1200 --epochs 1',
    )
    expect(answer('rows')).toMatch(/virtual × 2×2 .* beats bsp · virtual × 2 at no size up to 1,200 rows \(simulated\)/)
    // One host needs no network. Two hosts add within their memory first, so only one gradient leaves each.
    const [one, two] = rows
    expect([one.network, one.bytesBetweenProcesses]).toEqual([undefined, 0])
    expect(two.bytesBetweenProcesses).toBeCloseTo(one.bytesPerStep, -2)
  })

  it('races the settings of one system, with and without a slow worker', release, async () => {
    const flags = '--systems ssp:staleness=0,ssp:staleness=8 --fabrics virtual --workers 4 --reach accuracy=0.5 --fault slow:last@0x3'
    const { answer, rows } = await compared(`${small} ${flags}`)
    expect(rows.map((row) => [row.systemOptions.staleness, row.slowed])).toEqual([
      [0, undefined],
      [8, undefined],
      [0, 'rank 3 slowed 3 ×'],
      [8, 'rank 3 slowed 3 ×'],
    ])
    expect(answer('target')).toMatch(/rank 3 slowed 3 ×, simulated: ssp:staleness=8 /)
  })

  it('loses the last worker halfway, and says what that costs', release, async () => {
    const { answer, rows } = await compared(`${small} --systems bsp --workers 2 --fault crash:last@50% --restarts 1`)
    expect(rows[1].restarts![0].step).toBeGreaterThan(4)
    expect(rows[1].restarts![0].step).toBeLessThan(16)
    expect(answer('faults')).toMatch(/^All workers restart and finish: bsp on threads\. A restart takes/)
  })

  it('forecasts 1,024 workers with a batch for each, also beyond the rows of the dataset', release, async () => {
    vi.stubEnv('XDG_CACHE_HOME', join(home, 'cache'))
    onTestFinished(() => void vi.unstubAllEnvs())
    const { answer, rows } = await compared(`${small} --systems bsp --workers 1,4,1024 --worker-batch-size 8 --network lan --forecast`)
    expect(rows.map((row) => [row.workers, row.globalBatchSize, row.paradigm, row.score])).toEqual(
      [1, 4, 1024].map((workers) => [workers, 8 * workers, 'virtual', undefined]),
    )
    expect(answer('scaling')).toMatch(/with 1,024 workers, bsp is .* as fast as one worker.*\(simulated\)/)
    // A busy machine then causes a warning.
    expect(rows[0].hasTimedOperations).toBe(true)
  })
})

describe('own data', () => {
  it('gives networks, classical systems and a system from a file the same test rows', async () => {
    const flags = '--model mlp:8 --systems ./examples/my-system.ts,lin-lbfgs --workers 2 --rows 100,300 --steps 30'
    const { rows, cases } = await compared(`${table} ${flags}`)
    expect(cases.map((of) => [of.workload, of.rows, of.cells.length])).toEqual([100, 300].map((size) => ['mlp-8/customers', size, 2]))
    expect(rows.map(({ score }) => `${score?.on} ${score?.name}`)).toEqual(Array(4).fill('test accuracy'))
    expect(rows.at(-1)?.score?.value).toBeGreaterThan(0.75)
  })

  it('takes a model object in code', async () => {
    const rows = await data.load('spirals', { rows: 200, testRows: 50 })
    const model = (columns: number, outputs: number) => nn.mlp([columns, 4, outputs])
    const comparison = await compare({ data: rows, model, workers: [2], systems: ['bsp'], until: { steps: 3 } })
    expect(comparison.rows).toMatchObject([{ status: 'done', rows: 200, steps: 3 }])
  })

  it.each([
    [`${table} --workloads mlp/waveform`, '--data replaces the workloads'],
    [`${table} --model hf:some/model`, "unknown model 'hf:some/model'"],
    [`${table} --systems rl-ppo`, 'rl-ppo does not learn from a table'],
    [`${table} --rows 1M`, 'has too few rows'],
    ['--workloads mlp/waveform --target stays', '--target applies only to your own files'],
    ['--workloads ols/linear-small --forecast', 'has no forecast'],
    ['--workloads mlp/waveform --threads-per-process 2', 'applies to no run'],
    ['--workloads mlp/waveform --systems bsp:stale=1', 'no option stale'],
  ])('refuses %s in one line', async (flags, line) => {
    const out = join(home, 'refused')
    const { exitCode, stderr } = await tutti('compare', ...flags.split(' '), '--out', out)
    expect([exitCode, stderr.trim().split('\n').at(-1)]).toEqual([2, expect.stringContaining(line)])
    expect(existsSync(out)).toBe(false)
  })
})

describe('a seed', () => {
  it('gives a classical system its rows in another order', async () => {
    const { records } = await compare({ workloads: ['ols/linear-small'], rows: [500], workers: [1], repeat: 2 })
    expect(records[0]!.config.dataHash).not.toBe(records[1]!.config.dataHash)
    expect(records[1]!.summary.score!.value).toBeCloseTo(records[0]!.summary.score!.value, 6)
  })
})

describe('resuming', () => {
  it('runs only what is missing or added, and never mixes runs with other options', async () => {
    const first = await compared(`${small} --systems bsp --workers 2`)
    const more = await compared(`--resume ${first.out} --systems local --reach accuracy=0.5 --format all`)
    expect(more.rows.map(({ id, system, reach }) => [id === first.rows[0].id, system, reach])).toEqual([
      [true, 'bsp', 0.5],
      [false, 'local', 0.5],
    ])
    expect(readFileSync(join(first.out, 'runs.csv'), 'utf8').trim().split('\n')).toHaveLength(3)

    const longer = await compared(`--resume ${first.out} --steps 21`)
    expect(longer.rows.map(({ steps }) => steps)).toEqual([21, 21])
    writeFileSync(join(first.out, 'mlp-waveform-local-threads-2-600-s1', 'summary.json'), '{')
    const again = await compared(`--resume ${first.out} --steps 20`)
    expect(again.rows.map(({ id }, at) => id === more.rows[at].id)).toEqual([true, false])
    expect(readdirSync(first.out).filter((name) => name.startsWith('mlp-'))).toHaveLength(4)
  })

  it('keeps the runs on all rows and updates the exported files when sizes are added', async () => {
    const first = await compared('--workloads mlp/waveform --systems bsp --workers 2 --steps 5 --format csv')
    const more = await compared(`--resume ${first.out} --rows 200`)
    expect(more.rows.map(({ rows }) => rows)).toEqual([first.rows[0].rows, 200])
    expect(readFileSync(join(first.out, 'runs.csv'), 'utf8').trim().split('\n')).toHaveLength(3)
  })

  it('keeps a failed run, unless it should be retried', release, async () => {
    const spec = {
      workloads: ['mlp/waveform'],
      systems: ['bsp'],
      workers: [2],
      rows: [600],
      until: { steps: 5 },
      out: join(home, 'failed'),
    }
    const diverging = { ...spec, resume: true, train: { optimizer: optim.sgd({ learningRate: 1e30 }) } }
    const ids = []
    for (const retryFailed of [false, false, true]) ids.push((await compare({ ...diverging, retryFailed })).rows[0]!.id)
    expect([ids[1] === ids[0], ids[2] === ids[0]]).toEqual([true, false])
  })

  it('refuses a folder that is no comparison', async () => {
    const { exitCode, stderr } = await tutti('compare', '--resume', home)
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('no comparison.json there')])
  })
})
