/** `tutti fit` on realistic tables, and `tutti predict` with its models. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { type Ended, tutti } from './run-command.ts'
import { runCommand, startCommand } from './start-command.ts'
import { hasData } from '../has-data.ts'
import { slow } from '../slow.ts'

const withJson = async (...args: string[]): Promise<Ended & { json: unknown }> => {
  const ended = await tutti(...args, '--json')
  return { ...ended, json: JSON.parse(ended.stdout) as unknown }
}

const folder = mkdtempSync(join(tmpdir(), 'tutti-fit-'))
const rows = 300
const jobs = ['cook', 'clerk', 'pilot']
const ages = Array.from({ length: rows }, (_, i) => 20 + ((i * 37) % 45))
const answers = ages.map((age, i) => (jobs[i % 3] === 'pilot' || age > 55 ? 'yes' : 'no'))
const table = (columns: readonly string[], cells: (row: number) => readonly (string | number)[]): string =>
  [columns, ...Array.from({ length: rows }, (_, row) => cells(row))].map((cell) => cell.join(';')).join('\n')
const people = join(folder, 'people.csv')
writeFileSync(
  people,
  table(['id', 'age', 'job', 'rich'], (row) => [`p${row}`, row % 50 === 7 ? '' : ages[row]!, jobs[row % 3]!, answers[row]!]),
)

const hasAdult = await hasData('adult')

describe('tutti fit', () => {
  it('fits with the system of --system, and with the options of --system-set', slow, async () => {
    const out = join(folder, 'preweak')
    const flags = ['--data', people, '--out', out, '--system', 'boost-preweak', '--system-set', 'local-rounds=3', '--no-refit']
    expect((await tutti('fit', ...flags)).stderr).toContain('--system: a search chooses its own systems')
    expect((await tutti('fit', '--estimator', 'ada-boost', ...flags)).exitCode).toBe(0)
    expect(readRun(out).config).toMatchObject({ system: 'boost-preweak', systemOptions: { localRounds: 3 } })
  })

  it('fits a table, reports the score and the system, and saves a model that predicts another file', async () => {
    const out = join(folder, 'run')
    const onnx = join(folder, 'people.onnx')
    const { exitCode, json } = await withJson('fit', '--estimator', 'ada-boost', '--set', 'max-depth=3', '--data', people, '--out', out)
    expect(exitCode).toBe(0)
    expect(json).toMatchObject({ estimator: 'ada-boost', task: 'classes', rows: 239, testRows: 61, classes: ['no', 'yes'] })
    const { accuracy, importances, model } = json as { accuracy: number; importances: { column: string }[]; model: string }
    expect(accuracy).toBeGreaterThan(0.95)
    expect(new Set(importances.slice(0, 2).map(({ column }) => column))).toEqual(new Set(['age', 'job']))
    expect(model).toBe(join(out, 'model.safetensors'))
    const others = join(folder, 'others.csv')
    writeFileSync(others, 'job;name;age\npilot;Ann;30\ncook;Bob;31\nclerk;Cid;60\nsmith;Dot;22\n')
    const predicted = await withJson('predict', out, others)
    const said = (predicted.json as { predictions: { classes: { class: string }[] }[] }).predictions.map(({ classes }) => classes[0]!.class)
    expect(said.slice(0, 3)).toEqual(['yes', 'no', 'yes'])
    expect(predicted.stderr).toContain('smith')
    expect(
      (
        await withJson(
          'fit',
          '--estimator',
          'linear-regression',
          '--data',
          people,
          '--target',
          'age',
          '--out',
          join(folder, 'ages'),
          '--save',
          onnx,
        )
      ).exitCode,
    ).toBe(0)
    const session = await InferenceSession.create(readFileSync(onnx))
    expect(session.inputNames).toContain('job')
    const text = (cell: string) => new Tensor('string', [cell], [1, 1])
    const { value } = await session.run({ job: text('cook'), rich: text('yes') })
    expect((value!.data as Float32Array)[0]).toBeGreaterThan(20)
  })

  it('scores held-out rows, and saves a model that was fitted on all rows', slow, async () => {
    const file = join(folder, 'points.csv')
    // A chessboard. The nearest neighbour of a training square is the square itself. For any other square, it has the opposite colour.
    const colour = (row: number): string => (((row % 20) + Math.floor(row / 20)) % 2 === 0 ? 'black' : 'white')
    writeFileSync(
      file,
      table(['x', 'y', 'colour'], (row) => [row % 20, Math.floor(row / 20), colour(row)]),
    )
    const args = ['fit', '--estimator', 'k-neighbors', '--set', 'n-neighbors=1', '--data', file, '--out']
    const right = async (out: string): Promise<number> => {
      const { predictions } = (await withJson('predict', out, file)).json as { predictions: { classes: { class: string }[] }[] }
      return predictions.filter(({ classes }, row) => classes[0]!.class === colour(row)).length
    }
    const [all, scored] = [join(folder, 'all'), join(folder, 'scored')]
    expect((await withJson(...args, all)).json).toMatchObject({ rows: 240, testRows: 60, modelRows: 300 })
    expect(await right(all)).toBe(300)
    expect((await withJson(...args, scored, '--no-refit')).json).toMatchObject({ rows: 240, testRows: 60, modelRows: 240 })
    expect(await right(scored)).toBeLessThan(260)
  })

  it('saves the model in another folder and exits with code 1 if its file cannot be written', slow, async () => {
    const out = join(folder, 'full')
    // A folder in place of the file simulates a full disk.
    mkdirSync(join(out, 'model.safetensors', 'in-the-way'), { recursive: true })
    const { exitCode, stderr } = await runCommand(['fit', '--estimator', 'gaussian-nb', '--data', people, '--out', out], folder)
    expect(exitCode).toBe(1)
    const [, path] = /^tutti: out: cannot write .* saved as (\S+) instead$/m.exec(stderr)!
    expect((await tutti('predict', path!, people)).exitCode).toBe(0)
  })

  it('keeps the old model exactly until the new one exists', slow, async () => {
    const out = join(folder, 'over')
    const model = join(out, 'model.safetensors')
    const fit = ['fit', '--data', people, '--out', out, '--force', '--estimator']
    expect((await tutti(...fit, 'gaussian-nb')).exitCode).toBe(0)
    const old = readFileSync(model)
    const endless = startCommand([...fit, 'gradient-boosting', '--set', 'n-estimators=10000000'])
    await endless.says('1 worker')
    endless.child.kill('SIGINT')
    expect(await endless.ended).toBe(130)
    expect(readFileSync(model).equals(old)).toBe(true)
    expect((await tutti(...fit, 'k-means', '--set', 'num-init=2')).exitCode).toBe(0)
    expect(readFileSync(model).equals(old)).toBe(false)
    const run = ['run', '--workload', 'mlp/waveform', '--rows', '600', '--steps', '3', '--out', out, '--force']
    expect((await tutti(...run)).exitCode).toBe(0)
    expect(readdirSync(out).filter((name) => /\.(onnx|safetensors|svg)$/.test(name))).toEqual(['model.onnx'])
  })

  it('rejects an unwritable --save file before it fits', async () => {
    const { exitCode, stderr } = await tutti('fit', '--estimator', 'ada-boost', '--data', people, '--save', join(people, 'model.onnx'))
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/cannot write .*model\.onnx — ENOTDIR/)])
  })

  it('applies the table flags, and saves them in every model', slow, async () => {
    const file = join(folder, 'sales.csv')
    const price = (row: number): string => (row % 9 === 4 ? 'closed' : `$${1100 + ages[row]!}`)
    writeFileSync(
      file,
      table(['price', 'day', 'cost'], (row) => [price(row), `0${1 + (row % 9)}/0${1 + (row % 7)}/2024`, ages[row]! + (row % 7)]),
    )
    const fit = ['fit', '--estimator', 'linear-regression', '--data', file]
    const [out, onnx] = [join(folder, 'sales'), join(folder, 'sales.onnx')]
    const flags = ['--numeric', 'price', '--missing-values', 'closed', '--dates', 'day']
    expect((await tutti(...fit, ...flags, '--out', out, '--save', onnx)).exitCode).toBe(0)
    const others = join(folder, 'more-sales.csv')
    writeFileSync(others, 'day;price\n05/04/2024;$1130\n04/05/2024;closed\n13/05/2024;1150\n')
    const values = async (model: string): Promise<number[]> =>
      ((await withJson('predict', model, others)).json as { predictions: { values: number[] }[] }).predictions.flatMap((row) => row.values)
    const said = await values(out)
    expect(said).toHaveLength(3)
    expect(said[2]! - said[0]!).toBeGreaterThan(15)
    for (const [row, value] of (await values(onnx)).entries()) expect(value).toBeCloseTo(said[row]!, 3)
  })

  it('distinguishes values that need float64, or advises it', slow, async () => {
    const times = join(folder, 'times.csv')
    const rest = table(['when', 'size'], (row) => [1_700_000_000 + 60 * (row % 3) + (row % 7), row % 3])
    writeFileSync(times, rest)
    const learn = ['fit', '--estimator', 'k-means', '--set', 'n-clusters=3', '--data', times, '--out']
    const { json } = await withJson(...learn, join(folder, 'times'))
    expect((json as { clusters: { rows: number }[] }).clusters.map((cluster) => cluster.rows)).toEqual([100, 100, 100])
    expect((await runCommand([...learn, join(folder, 'rounded'), '--detect', 'basic'])).stderr).toContain('--dtype float64 keeps them')
  })

  it('overwrites the record of a fit that failed before it learned anything', slow, async () => {
    const counts = join(folder, 'counts.csv')
    writeFileSync(
      counts,
      table(['a', 'b', 'y'], (row) => [row % 7, row % 5, row % 4]),
    )
    const out = ['--data', counts, '--out', join(folder, 'again')]
    const learn = (...more: string[]) => tutti('fit', '--estimator', 'hist-gradient-boosting', ...out, ...more)
    expect((await learn('--set', 'loss=poisson')).stderr).toContain('--task values learns its numbers')
    expect((await learn('--set', 'loss=gamma', '--task', 'values')).stderr).toContain('expected amounts above 0, got 0')
    expect((await learn('--set', 'loss=poisson', '--task', 'values')).exitCode).toBe(0)
    expect((await learn('--set', 'loss=poisson', '--task', 'values')).stderr).toContain('contains a finished run')
  })

  it('finds clusters without a target', slow, async () => {
    const { json } = await withJson('fit', '--estimator', 'k-means', '--set', 'n-clusters=3', '--data', people, '--out', join(folder, 'km'))
    const { clusters } = json as { clusters: { rows: number }[] }
    expect(clusters.reduce((sum, cluster) => sum + cluster.rows, 0)).toBe(rows)
  })

  it('reports which rows are outliers', slow, async () => {
    const file = join(folder, 'odd.csv')
    writeFileSync(
      file,
      table(['x', 'y'], (row) => (row < 3 ? [1000 + row, -1000] : [row % 10, row % 7])),
    )
    const args = ['--estimator', 'isolation-forest', '--set', 'contamination=0.01', '--data', file, '--out', join(folder, 'odd')]
    expect((await tutti('fit', ...args)).stdout).toMatch(/^others {2}297 rows\noutliers {2}3 rows$/m)
  })

  it('prints workers and memory once, and then announces the refit on all rows', async () => {
    const { stderr } = await runCommand(['fit', '--estimator', 'gaussian-nb', '--data', people, '--out', join(folder, 'told')])
    expect(stderr.match(/^(1 worker|fitting).*/gm)).toEqual([expect.stringContaining('needed of'), 'fitting again on all 300 rows'])
  })

  const targetOfAdult: [string[], RegExp] = [
    ['--estimator', 'ada-boost', '--data', 'adult', '--target', 'age'],
    /--target age applies only to your own files, and the target of adult is income/,
  ]
  it.each([
    [['--estimator', 'ada-bost', '--data', people], /did you mean ada-boost/],
    [['--estimator', 'linear-regression', '--data', people], /does not learn classes, which rich holds — expected one of ada-boost/],
    [['--estimator', 'ada-boost', '--data', people, '--set', 'depth=3'], /no option depth — expected .*maxDepth/],
    [['--estimator', 'ada-boost', '--data', join(folder, 'nothing.csv')], /nothing.csv/],
    [['--estimator', 'ada-boost', '--data', 'iris', '--dates', 'day'], /fit: --dates applies only to your own files/],
    ...(hasAdult ? [targetOfAdult] : []),
    [
      ['--estimator', 'ridge', '--data', 'led-24', '--task', 'values'],
      /--task values applies only to your own files, and the task of led-24 is classes/,
    ],
    [['--estimator', 'ridge', '--data', 'led-24'], /ridge does not learn classes.* k-neighbors$/],
  ])('rejects %s with one line', async (given, message) => {
    const { exitCode, stderr } = await tutti('fit', ...given, '--out', join(folder, 'never'))
    expect(exitCode).toBe(2)
    expect(stderr.trim().split('\n').at(-1)).toMatch(message)
  })
})
