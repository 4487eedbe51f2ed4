import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { autofit, crossValidate, data, GaussianNB, Pipeline, Ridge, readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { workingFolder } from '../working-folder.ts'

const folder = workingFolder('judging')
const file = join(folder, 'sorted.csv')
afterEach(() => vi.unstubAllEnvs())
const asLarge = () => vi.stubEnv('TUTTI_SCRATCH_ABOVE', '1000')

/** The rows are sorted by class, so most splits have only one. A rare flag and two placeholders occur only in single splits. */
beforeAll(() => {
  const lines = Array.from({ length: 4000 }, (_, row) => {
    const size = row / 1000 + Math.sin(row)
    const age = row === 7 ? -9999 : row === 3990 ? 8888 : 20 + (row % 41)
    const kind = row < 1500 ? 'a' : row < 3800 ? 'b' : 'c'
    return [size.toFixed(4), age, Number(row === 3001), 1 + (row % 3), row % 17, (2 * size + Math.cos(3 * row)).toFixed(3), kind].join()
  })
  writeFileSync(file, `size,age,flag,share,shop,price,kind\n${lines.join('\n')}\n`)
})

async function fitWith(flags: string) {
  const { exitCode, stdout, stderr } = await tutti('fit', file, '--out', 'out', '--force', '--json', ...flags.split(' '))
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout)
}

const rounded = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value), (_, each) => (typeof each === 'number' ? Number(each.toFixed(4)) + 0 : each))

it.each([
  '--estimator gaussian-nb --target kind --ignore flag',
  '--estimator ridge --target price --weight share',
  '--estimator k-neighbors --target kind',
])('judges the splits like a table in memory: %s', async (flags) => {
  async function findings(workers: number) {
    const { accuracy, confusion, r2, mae, interval, verdict, importances, warnings } = await fitWith(
      `${flags} --no-refit --workers ${workers}`,
    )
    expect(JSON.stringify(warnings)).toContain('age has extreme values such as -9999, 8888 in 2 rows, far outside the 20 to 60')
    return rounded({ accuracy, confusion, r2, mae, interval, verdict, importances, warnings })
  }
  const inMemory = await findings(1)
  asLarge()
  expect(await findings(2)).toEqual(inMemory)
})

it('counts the clusters of all splits, and finds their rare rows', async () => {
  asLarge()
  const { clusters } = await fitWith('--estimator k-means --set n-clusters=3 --workers 2')
  expect(clusters.reduce((sum: number, { rows }: { rows: number }) => sum + rows, 0)).toBe(4000)
  const { rare } = JSON.parse(readFileSync(join(folder, 'out/background.json'), 'utf8'))
  expect(rare).toMatchObject([
    { column: 'flag', share: 1 / 4000 },
    { column: 'age', share: 2 / 4000 },
  ])
  expect(rare[0].rows[0][2]).toBe(1)
})

it('searches with groups and weights, and records the stages', async () => {
  asLarge()
  const { stages, r2, modelRows } = await fitWith('--estimator ridge --trials 1 --target price --weight share --split by:shop --workers 2')
  expect([r2 > 0.9, modelRows]).toEqual([true, 4000])
  expect(stages.map(({ name }: { name: string }) => name).join()).toBe(
    'start,read,hold out,summarise,search,train,score,importances,second fit,report',
  )
  expect(readRun(join(folder, 'out')).summary.stages).toEqual(stages)
  expect(readFileSync(join(folder, 'out/report.html'), 'utf8')).toContain('Time of each stage')
})

it('predicts no held-out row on the driver', async () => {
  asLarge()
  using predict = vi.spyOn(Ridge.prototype, 'predict')
  const { testScores } = await autofit(await data.readFile(file, { target: 'price', workers: 2 }), {
    estimator: 'ridge',
    workers: 2,
    refit: false,
  })
  expect(testScores!['r2']).toBeGreaterThan(0.9)
  expect(predict).not.toHaveBeenCalled()
})

it('gives the same scores in the library, also for a class that the workers lack', async () => {
  class Shifted extends Ridge {
    override predict(x: Parameters<Ridge['predict']>[0]) {
      return super.predict(x).map((value) => value + 1)
    }
  }
  async function scores() {
    const table = await data.readFile(file, { target: 'price', ignore: ['age', 'kind', 'flag'] })
    const scoring = ['r2', 'negMeanSquaredError', 'negMeanAbsoluteError'] as const
    const found: unknown[] = [(await autofit(table, { estimator: 'ridge', workers: 2, refit: false })).testScores]
    for (const last of [new Ridge(), new Shifted()])
      found.push((await crossValidate(new Pipeline(['auto', last]), table, { cv: 2, scoring })).testScores)
    const classes = await data.readFile(file, { target: 'kind', ignore: ['age', 'flag'], workers: 2 })
    found.push((await crossValidate(new GaussianNB(), classes, { cv: 3, scoring: ['accuracy', 'balancedAccuracy'] })).testScores)
    return rounded(found)
  }
  const inMemory = await scores()
  asLarge()
  expect(await scores()).toEqual(inMemory)
})
