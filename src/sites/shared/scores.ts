/** The scores of a model on the rows that the sites hold out. Each site computes terms, and the coordinator reads their totals. */
import { permutation } from '../../base/rng.ts'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { NoisySteps } from '../../engine/privacy/accountant.ts'
import type { Importance } from '../../estimators/explain/permutation-importance.ts'
import type { ClassScores, Scores } from '../../estimators/trust/held-out-scores.ts'
import type { PredictedSample } from '../../estimators/trust/predicted-sample.ts'
import { evenSample } from '../../estimators/trust/sample.ts'
import { classTally, valueTally } from '../../estimators/trust/tally.ts'
import type { Summed } from './fixed-point.ts'
import { type Answered, byPersons, personTerm } from './person-scores.ts'
import type { RequestFor } from './request.ts'

/** A model at a site. It takes rows in their agreed form. */
export interface Predicting {
  /** `shares` has the probability of the second of two classes. */
  predict(rows: Dataset): Promise<{ readonly predicted: ArrayLike<number>; readonly shares?: ArrayLike<number> | undefined }>
  readonly clusters?: number | undefined
}

/** The bins of the probabilities, from which the curves are drawn. */
const bins = 100
/** The rows of a site on which the columns are ranked. */
const rankedRows = 2000

/** The cost of one private scoring. `noise` is the standard deviation for counts that one person changes by a norm of 1. */
export const scoringCost = (epsilon: number): NoisySteps => ({ noise: Math.max(1, Math.min(1000, 30 / epsilon)), sampleRate: 1, steps: 1 })

/** The scored rows of a site, with the answers of the model. */
export type ScoredRows = Answered & Awaited<ReturnType<Predicting['predict']>> & { readonly rows: Dataset }

/** Sends the terms of one site, without noise. @param sum - Returns the total of all sites */
export async function sendScores(
  request: RequestFor<'score'>,
  scored: ScoredRows,
  model: Predicting,
  sum: (term: Summed) => Promise<Summed>,
) {
  const { target, usual } = request
  const { rows, truth, predicted, shares, persons } = scored
  if (!target) {
    const sizes = new Int32Array(model.clusters ?? 0)
    for (let row = 0; row < rows.rows; row++) sizes[predicted[row]!]!++
    return void (await sum(sizes))
  }
  if (target.classes) {
    const { length } = target.classes
    const [cells, histogram] = [new Float64Array(length ** 2), new Int32Array(2 * bins)]
    for (let row = 0; row < rows.rows; row++) cells[truth[row]! * length + predicted[row]!]!++
    for (let row = 0; shares && row < rows.rows; row++)
      histogram[truth[row]! * bins + Math.min(bins - 1, Math.floor(shares[row]! * bins))]!++
    for (const term of [cells, histogram, personTerm(scored, usual)]) await sum(term)
  } else {
    const [count, total] = await sum(Float64Array.of(rows.rows, sumOf(Float64Array.from(truth)), persons.length))
    const [tally, ofPerson] = [valueTally(total! / count!, usual), valueTally(total! / count!, usual)]
    for (const own of persons) {
      ofPerson.sums.fill(0)
      for (const row of own) ofPerson.add(predicted[row]!, truth[row]!, 1)
      tally.addPerson(ofPerson.sums)
    }
    await sum(tally.sums)
  }
  if (request.ranksColumns) await sum(await errorsByColumn(evenSample(rows, rankedRows), rows.rows, model))
}

/** By how much the errors of all `count` rows would grow if each column were shuffled within this site. */
async function errorsByColumn(rows: Dataset, count: number, model: Predicting): Promise<Summed> {
  const { values, shape } = rows.features
  const [truth, width] = [rows.target!.values, shape[1]!]
  const errorOf = async (features: typeof values): Promise<number> => {
    const { predicted } = await model.predict(
      changeDataset(rows, { features: { dtype: 'float32', shape, values: features as Float32Array<ArrayBuffer> } }),
    )
    const errorIn = (row: number): number => (rows.classes ? Number(predicted[row] !== truth[row]) : (predicted[row]! - truth[row]!) ** 2)
    return upTo(rows.rows).reduce((total, row) => total + errorIn(row), 0)
  }
  const before = await errorOf(values)
  const errors = new Float64Array(width)
  for (let column = 0; column < width; column++) {
    const shuffled = values.slice()
    for (const [row, from] of permutation(1, column, rows.rows).entries()) shuffled[row * width + column] = values[from * width + column]!
    errors[column] = (((await errorOf(shuffled)) - before) * count) / rows.rows
  }
  return errors
}

/** The scores of all sites together. `sample` has one weighted row for each bin of the probabilities. */
export interface PooledScores {
  readonly scores: Scores
  readonly sample: PredictedSample
  readonly importances: readonly Importance[]
}

type Totals = readonly ArrayLike<number>[]

export const noSample: PredictedSample = { truth: [], values: new Float64Array(), classes: [] }

/** Reads the totals of {@link sendScores}, for a model with a target. */
export function pooledScores({ target, usual, columns, ranksColumns }: RequestFor<'score'>, totals: Totals): PooledScores {
  const { scores, sample, errors } = target?.classes ? pooledClasses(target.classes, usual, totals) : pooledValues(usual, totals)
  const unit =
    scores.task === 'classes' ? 1 / scores.rows : (1 - scores.baseline.r2) / (scores.rows * scores.baseline.rootMeanSquaredError ** 2)
  const importances = ranksColumns ? columns.map(({ name }, at) => ({ column: name, importance: errors[at]! * unit })) : []
  return { scores, sample, importances: importances.sort((a, b) => b.importance - a.importance) }
}

function pooledClasses(classes: readonly string[], usual: number, [cells = [], histogram = [], ofPersons = [], errors = []]: Totals) {
  const tally = classTally(classes, usual)
  for (let cell = 0; cell < cells.length; cell++)
    for (let row = Math.round(cells[cell]!); row > 0; row--) tally.add(cell % classes.length, Math.floor(cell / classes.length), 1)
  const filled = upTo(histogram.length).filter((at) => histogram[at]! > 0)
  const sample = {
    truth: filled.map((at) => Math.floor(at / bins)),
    values: Float64Array.from(filled.flatMap((at) => [1 - ((at % bins) + 0.5) / bins, ((at % bins) + 0.5) / bins])),
    weights: Float64Array.from(filled, (at) => histogram[at]!),
    classes,
    areProbabilities: true,
    areCounts: true,
  }
  return { scores: byPersons(tally.scores() as ClassScores, ofPersons), sample, errors }
}

function pooledValues(usual: number, [counts = [], sums = [], errors = []]: Totals) {
  const [rows = 0, total = 0, persons = 0] = Array.from(counts)
  const tally = valueTally(total / rows, usual)
  tally.sums.set(sums)
  return { scores: { ...tally.scores(), persons: persons < rows ? persons : undefined }, sample: noSample, errors }
}
