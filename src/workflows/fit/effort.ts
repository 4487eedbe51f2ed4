/** How much work the importances get. */
import type { Dataset } from '../../data/dataset.ts'
import { mutualInfoScore } from '../../data/metrics/cluster-agreement.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { widthOf } from '../../data/sparse.ts'
import { predictionCost } from '../../estimators/explain/prediction-cost.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import { evenSample, rowsAtHand } from '../../estimators/trust/sample.ts'

/** Limits the work on importances. Each shuffle of each column needs a prediction, so they could take far longer than the fit. */
export interface Effort {
  readonly maxSamples: number
  readonly nRepeats: number
  /** The positions of the columns to shuffle (default: all). */
  readonly places?: readonly number[]
}

export const fullEffort: Effort = { maxSamples: 2000, nRepeats: 3 }
/** Importances of fewer rows are mostly noise. The report shows this many columns. */
const fewest = { rows: 200, columns: 15 } as const
const screenedValues = 2 ** 18

/** Divides a number of predicted rows among the columns. Repeats are given up first, then rows, and then columns. */
function effortFor(predictions: number, model: Pipeline, rows: Dataset, train: Dataset): Effort {
  const perColumn = Math.floor(predictions / widthOf(rows))
  const maxSamples = Math.min(Math.max(perColumn, fewest.rows), rows.rows, fullEffort.maxSamples)
  const nRepeats = Math.max(1, Math.min(fullEffort.nRepeats, Math.floor(perColumn / maxSamples)))
  const columns = Math.max(fewest.columns, Math.floor(predictions / maxSamples))
  // Leaving out a few columns would save little.
  return { maxSamples, nRepeats, ...(1.5 * columns < widthOf(rows) && { places: likelyColumns(model, train).slice(0, columns) }) }
}

/** The effort for about half a second plus half a fit. A row is predicted faster than it is fitted, unless the fit only stores it. */
export function effortAfterFit(model: Pipeline, rows: Dataset, train: Dataset): Effort {
  const ofFit = 'kneighbors' in model.estimator_ ? 0 : train.rows / 2
  return effortFor(0.5 / predictionCost(model, rows).seconds + ofFit, model, rows, train)
}

/** The effort for about half a second plus half the time of the scoring. */
export const effortAfterScoring = (model: Pipeline, rows: Dataset, scoredRows: number): Effort =>
  effortFor(0.5 / predictionCost(model, rows).seconds + scoredRows / 2, model, rows, rows)

/** Says that an effort leaves columns out. */
export const noteOfFewer = (places: readonly number[], rows: Dataset): string =>
  `only the ${places.length} likeliest of ${widthOf(rows)} columns are ranked, to save time (permutationImportance ranks all)`

/** The rows for each curve of an effect. Undefined means the usual number. */
export const curveRowsOf = ({ maxSamples }: Effort, rows: Dataset): number | undefined =>
  maxSamples < Math.min(rows.rows, 1000) ? 30 : undefined

/** The effort for about `seconds` by the clock. */
export async function effortWithin(seconds: number, model: Pipeline, rows: Dataset, train: Dataset): Promise<Effort> {
  const sample = evenSample(rows, fewest.rows)
  const started = performance.now()
  // A user's estimator may return a promise.
  await Promise.resolve(model.score(sample))
  return effortFor((sample.rows * 1000 * seconds) / (performance.now() - started), model, rows, train)
}

/** Orders the columns by their relation to the target. If the model has its own importances, the two orders alternate. */
export function likelyColumns({ estimator_: last }: Pipeline, train: Dataset): number[] {
  const sample = evenSample(rowsAtHand(train), Math.max(fewest.rows, Math.floor(screenedValues / widthOf(train))))
  const { columns, read } = tableOf(sample)
  const bestFirst = (scores: number[]): number[] => [...scores.keys()].sort((a, b) => scores[b] - scores[a])
  const classes = sample.classes ? sample.target!.values : quartilesOf(Float64Array.from(sample.target!.values))
  const related = columns.map(({ words }, at) => {
    const values = read(at, 0, sample.rows)
    return mutualInfoScore(classes, words ? values.map((code) => code + 1 || 0) : quartilesOf(values))
  })
  const { featureImportances_: own } = last as { readonly featureImportances_?: Float64Array }
  const byName = new Map(last.featureNamesIn_?.map((name, at) => [name, own?.[at]]))
  const used = bestFirst(own ? columns.map(({ name }, at) => (byName.size > 0 ? byName.get(name) : own[at]) ?? 0) : related)
  return [...new Set(bestFirst(related).flatMap((at, rank) => [used[rank], at]))]
}

/** The quartile of each value, from 0 to 3, or −1 if it is missing. */
function quartilesOf(values: Float64Array): Float64Array {
  const sorted = values.filter((value) => !Number.isNaN(value)).sort()
  const [low, middle, high] = [1, 2, 3].map((quarter) => sorted[(quarter * sorted.length) >> 2])
  return values.map((value) => (Number.isNaN(value) ? -1 : Number(value >= low) + Number(value > middle) + Number(value > high)))
}
