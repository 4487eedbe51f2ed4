/** `workers: 'auto'`, and the work that `tutti fit` does around its fits. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  CalibratedClassifierCV,
  crossValScore,
  data,
  GaussianNB,
  GridSearchCV,
  HoeffdingTreeClassifier,
  MLPClassifier,
  permutationImportance,
  RandomForestClassifier,
  readRun,
} from '../../dist/index.js'
import { availableCores } from '../../src/base/memory/machine.ts'
import { word } from '../../src/base/rng.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import { release } from '../slow.ts'
import { tutti } from './run-command.ts'
import { runCommand } from './start-command.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-workers-'))

/** Writes a table in which only the last feature says something about the class. */
function table(rows: number, width: number): string {
  const names = Array.from({ length: width }, (_, at) => `x${at}`)
  const lines = Array.from({ length: rows }, (_, row) => {
    const values = names.map((_, at) => (word(1, 1, row, at) % 1000) / 10)
    return [...values, values.at(-1)! > 50 ? 'high' : 'low']
  })
  const file = join(folder, `${rows}-${width}.csv`)
  writeFileSync(file, [[...names, 'y'], ...lines].join('\n'))
  return file
}

async function fitFile(file: string, estimator: string, ...flags: string[]) {
  const out = mkdtempSync(join(folder, 'run-'))
  const { result, warnings } = await withWarnings(() => tutti('fit', file, '--estimator', estimator, '--out', out, '--json', ...flags))
  const { exitCode, stdout } = result
  const stderr = [result.stderr, ...warnings].join('\n')
  expect(exitCode, stderr).toBe(0)
  const { importances } = JSON.parse(stdout) as { importances: { column: string }[] }
  return { out, stderr, learned: { importances, model: readFileSync(join(out, 'model.safetensors'), 'base64') } }
}

it('keeps small jobs on one worker, and uses a number as it is', async () => {
  const rows = await data.readCsv(table(60, 3))
  for (const model of [new HoeffdingTreeClassifier(), new MLPClassifier({ maxIter: 1 })]) {
    expect((await model.fit(rows, { workers: 'auto' })).run_.config.workers).toBe(1)
    expect((await model.fit(rows, { workers: 2 })).run_.config.workers).toBe(2)
  }
  const forest = await new RandomForestClassifier({ nEstimators: 3 }).fit(rows)
  expect(await crossValScore(forest, rows, { workers: 'auto' })).toEqual(await crossValScore(forest, rows))
  expect(await permutationImportance(forest, rows, { workers: 'auto' })).toEqual(await permutationImportance(forest, rows))
})

it('calibrates short fits at the same time, unless their result depends on the workers', async () => {
  const rows = await data.readCsv(table(60, 3))
  const bayes = await new CalibratedClassifierCV({ estimator: new GaussianNB(), cv: 3 }).fit(rows, { workers: 2 })
  expect(bayes.estimators_.map(({ run_ }) => run_.config.workers)).toEqual([2, 1, 1])
  const alone = (await bayes.clone().fit(rows)).predictProba(rows)
  for (const [at, share] of bayes.predictProba(rows).entries()) expect(share).toBeCloseTo(alone[at]!, 6)
  const network = await new CalibratedClassifierCV({ estimator: new MLPClassifier({ maxIter: 1 }), cv: 2 }).fit(rows, { workers: 2 })
  expect(network.estimators_.map(({ run_ }) => run_.config.workers)).toEqual([2, 2])
})

it('says when a method cannot use a second worker', async () => {
  const file = table(60, 3)
  expect((await fitFile(file, 'agglomerative', '--workers', '2')).stderr).toContain('ward linkage uses only one worker')
  expect((await fitFile(file, 'agglomerative')).stderr).not.toContain('only one worker')
  expect((await fitFile(file, 'linear-svm', '--system', 'lin-dual', '--workers', '2')).stderr).toContain('only one worker for two classes')
})

it('passes the number of a search on to the final fit, unless its workers would mostly wait', async () => {
  const rows = await data.readCsv(table(60, 3))
  const bayes = new GridSearchCV({ estimator: new GaussianNB(), paramGrid: { varSmoothing: [1e-9] }, cv: 2 })
  const network = new GridSearchCV({ estimator: new MLPClassifier(), paramGrid: { maxIter: [1] }, cv: 2 })
  expect((await bayes.fit(rows, { workers: 2 })).bestEstimator_.run_.config.workers).toBe(2)
  expect((await network.fit(rows, { workers: 2 })).bestEstimator_.run_.config.workers).toBe(1)
})

it('resumes the Hoeffding tree of one worker if two are set', async () => {
  const [rows, out] = [await data.readCsv(table(60, 3)), join(folder, 'hoeffding')]
  const first = await new HoeffdingTreeClassifier().fit(rows, { out })
  const resumed = await new HoeffdingTreeClassifier().fit(rows, { resume: out, workers: 2 })
  expect(resumed.predictProba(rows)).toEqual(first.predictProba(rows))
})

it('uses several cores for the same model, but one with --reproducible', release, async () => {
  const file = table(12_000, 4)
  const [auto, fixed] = [await fitFile(file, 'random-forest'), await fitFile(file, 'random-forest', '--reproducible')]
  expect(readRun(auto.out).config.workers > 1).toBe(availableCores() > 1)
  expect(readRun(fixed.out).config.workers).toBe(1)
  expect(auto.learned).toEqual(fixed.learned)
})

it('boosts on fewer workers if their number does not fit into memory', release, async () => {
  const out = join(folder, 'fewer')
  const flags = '--estimator gradient-boosting --workers 32 --memory 250MB --set n-estimators=1'.split(' ')
  const { exitCode, stderr } = await runCommand(['fit', table(60, 400), ...flags, '--out', out, '--json'])
  expect(exitCode, stderr).toBe(0)
  expect(readRun(out).config.workers).toBeLessThan(32)
  expect(stderr).toContain('32 workers do not fit into memory')
})

it('saves the same network if both fits may run at once', release, async () => {
  const args = [table(3000, 4), 'mlp', '--set', 'tol=0'] as const
  expect((await fitFile(...args)).learned).toEqual((await fitFile(...args, '--workers', '1')).learned)
})

it('ranks the likeliest columns of a wide table', release, async () => {
  const { stderr, learned } = await fitFile(table(2000, 200), 'k-neighbors')
  expect(stderr).toMatch(/only the \d+ likeliest of 200 columns/)
  expect(learned.importances[0]!.column).toBe('x199')
})
