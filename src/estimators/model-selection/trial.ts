/** Runs the trials of a search on a worker. `systems/search/parts/trials.ts` describes them, and loads this file. */
import { type FoldRows, PreparedFolds } from '../automl/prepared-folds.ts'
import { pick } from './rows.ts'
import type { Dataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { logitsFor } from '../ensemble/calibrated-classifier.ts'
import { modelFrom, withOptions } from '../recipe.ts'
import { permutation } from '../../base/rng.ts'
import type { Trial, TrialResult, TrialSetup } from '../../systems/search/parts/trials.ts'
import type { Site } from '../../engine/roles/role.ts'
import { type Fold, KFold, StratifiedKFold } from './folds.ts'
import { type AnyModel, rankingOf, type Scoring, scorersOf } from './scoring.ts'
import { siteRows } from './site-rows.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

/** The random stream of the samples of training rows. */
const sampleStream = 31

/** Returns the function that runs a trial on the rows of this worker. */
export function trialRunner(
  site: Site,
  { names, labels, folds = 5, preparation, weights }: TrialSetup,
): (trial: Trial) => Promise<TrialResult> {
  // A search tries bad options on purpose, so their warnings would flood the terminal. This affects only the worker's own thread.
  forwardWarnings(() => {})
  const data = siteRows(site, names)
  const { seed } = site
  const Kind = data.classes ? StratifiedKFold : KFold
  const all: readonly Fold[] = typeof folds === 'number' ? new Kind({ nSplits: folds, shuffle: true, seed }).split(data) : folds
  const prepared = preparation && new PreparedFolds(preparation)
  return async (trial) => {
    const [train, test] = all[trial.fold]
    const sample = sampleOf(train, trial.rows, data, seed)
    const raw = (): FoldRows => ({ train: take(data, sample), test: take(data, test) })
    const rows = prepared && trial.input ? prepared.get(`${trial.fold} ${sample.length}`, trial.input, raw) : raw()
    const result = await runTrial(trial, rows, labels, weights && pick(weights, sample))
    return rows.seconds === undefined ? result : { ...result, prepareSeconds: rows.seconds }
  }
}

/** The first `count` of the shuffled rows, in ascending order. One row of each class comes first, so that no class is missing. */
export function sampleOf(rows: Int32Array, count: number | undefined, { classes, target }: Dataset, seed: number): Int32Array {
  if (count === undefined || count >= rows.length) return rows
  const shuffled = permutation(seed, sampleStream, rows.length).map((at) => rows[at])
  const firstOfClass = new Map<number, number>()
  if (classes) for (const row of shuffled.toReversed()) firstOfClass.set(target!.values[row], row)
  const firsts = new Set(firstOfClass.values())
  const others = shuffled.filter((row) => !firsts.has(row)).subarray(0, Math.max(0, count - firsts.size))
  return Int32Array.from([...firsts, ...others]).sort()
}

async function runTrial(
  trial: Trial,
  { train, test }: FoldRows,
  labels: TrialSetup['labels'],
  sampleWeight?: Float64Array,
): Promise<TrialResult> {
  const { scoring = ['score'], limitSeconds } = trial
  const model = withOptions(modelFrom(trial.model), trial.options ?? {})
  const scorers = scoring.flatMap((name) => [...scorersOf(model, name === 'score' ? rankingOf(model) : (name as Scoring)).values()])
  const yOf = ({ target }: Dataset): Int32Array | undefined => labels && Int32Array.from(target!.values, (number) => labels[number])
  const started = performance.now()
  const signal = limitSeconds === undefined ? undefined : AbortSignal.timeout(Math.ceil(1000 * limitSeconds))
  try {
    await model.fit(train, yOf(train), { ...(signal && { signal }), ...(sampleWeight && { sampleWeight }) })
  } catch (error) {
    if (signal?.aborted !== true) throw error
    return { scores: [], fitSeconds: (performance.now() - started) / 1000, scoreSeconds: 0, isLate: true }
  }
  const fitted = performance.now()
  const scoresOn = async (rows: Dataset): Promise<number[]> => {
    const scores: number[] = []
    for (const scorer of scorers) scores.push(await scorer(model, rows, yOf(rows)))
    return scores
  }
  const scores = await scoresOn(test)
  const predictions = trial.predicts ? { predictions: await predictionsOf(model, test) } : {}
  const seconds = { fitSeconds: (fitted - started) / 1000, scoreSeconds: (performance.now() - fitted) / 1000 }
  const timed = trial.predicts && trial.fold === 0 && { predictSeconds: await secondsPerThousand(model, test, seconds.scoreSeconds) }
  return { scores, ...predictions, ...seconds, ...timed, ...(trial.scoresTraining && { trainScores: await scoresOn(train) }) }
}

/** Fewer test rows are repeated, because the fixed cost of a prediction would dominate. @param seconds - The time for the test rows */
async function secondsPerThousand(model: AnyModel, test: Dataset, seconds: number): Promise<number> {
  if (test.rows >= 500) return (1000 * seconds) / test.rows
  const rows = take(
    test,
    Int32Array.from({ length: 1000 }, (_, row) => row % test.rows),
  )
  const started = performance.now()
  await predictionsOf(model, rows)
  return (performance.now() - started) / 1000
}

async function predictionsOf(model: AnyModel, rows: Dataset): Promise<Float32Array | Float64Array> {
  const values = await (rows.classes ? logitsFor(model, rows) : model.predict(rows))
  return rows.target!.dtype === 'float64' ? Float64Array.from(values) : Float32Array.from(values)
}
