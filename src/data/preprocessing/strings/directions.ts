/**
 * Learns the weights that project n-grams to one output column. `rarity` is the squared inverse document frequency of each n-gram. The
 * weights include it, so the TF-IDF matrix is never built.
 */
import { permutation, rng } from '../../../base/rng.ts'
import { gramLanes, numLanes } from '../../../base/kernels/gram-lanes.ts'
import { cutRange } from '../../disk/lazy-tensor.ts'
import { upTo } from '../../../base/up-to.ts'
import { dot } from '../../../base/sums.ts'
import { type FoldedTarget, type Moments, momentsOf } from '../cross-fitting.ts'
import { type Grams, gramsAt, project } from './grams.ts'

const [ridgePasses, powerIterations] = [3, 2]
/** The singular vectors are learned from at most this many texts. */
const mostSampled = 4096
/** The penalty of the ridge model, for texts whose mean squared length is 1. */
const penalty = 1
/** From this number of rows on, a correlation must be this many standard errors above 0. */
const [fewestJudged, leastErrors] = [30, 2]

function addText({ starts, grams, scales }: Grams, text: number, times: number, rarity: Float64Array, weights: Float64Array): void {
  const factor = times * scales[text]
  for (let at = starts[text], end = starts[text + 1]; at < end; at++) weights[grams[at]] += factor * rarity[grams[at]]
}

/**
 * Returns a function that fits a ridge model for each fold, by dual coordinate descent. Its result has the mean weights of these models,
 * and the score of each row from the model that has not seen it. Scores are in standard deviations of `y`. For the cells of a large
 * table, it also has the weights of each model.
 * @param texts - The text of each row. Rows with the same text count as one weighted row.
 */
export function ridgeFitter(rows: Grams, rarity: Float64Array, texts: Int32Array, target: FoldedTarget, seed: number) {
  const { folds, numFolds } = target
  const own = new Float64Array(rarity.length)
  const squares = rows.scales.map((_, text) => {
    addText(rows, text, 1, rarity, own)
    const square = project(rows, text, own)
    addText(rows, text, -1, rarity, own)
    return square
  })
  const alpha = (penalty * squares.reduce((sum, square) => sum + square)) / squares.length
  const orders = Array.from({ length: ridgePasses }, (_, pass) => permutation(seed, 0, squares.length, pass))

  /** Fits one model in each lane. The last lane has `rarity`. */
  const solve = (models: readonly Moments[]): Float64Array[] => {
    const [lanes, states] = [gramLanes(), statesOf(models)]
    const { values } = lanes
    lanes.load([...Array<undefined>(numLanes - 1), rarity], rarity.length)
    for (const order of orders)
      for (const text of order) {
        const grams = gramsAt(rows, text)
        lanes.sum(grams)
        for (let lane = 0, at = 3 * text * models.length; lane < models.length; lane++, at += 3) {
          const count = states[at]
          const slack = alpha / count
          const residual = states[at + 1] - values[lane] * rows.scales[text] - slack * states[at + 2]
          const step = count === 0 ? 0 : residual / (squares[text] + slack)
          states[at + 2] += step
          values[lane] = step * rows.scales[text]
        }
        values[numLanes - 1] = 0
        lanes.add(grams)
      }
    return models.map((_, lane) => lanes.weightsOf(lane, rarity.length))
  }

  return (y: Float64Array): { readonly weights: Float64Array; readonly scores: Float32Array; readonly ofFolds: Float64Array[] } => {
    const all = momentsOf(y, target, numFolds)
    const deviation = Math.sqrt(all.squares[0] / all.counts[0]) || 1
    const standard = y.map((value) => (value - all.means[0]) / deviation)
    const [weights, scores] = [new Float64Array(own.length), new Float32Array(y.length)]
    const ofFolds = [...cutRange({ start: 0, end: numFolds }, numLanes - 1)].flatMap(({ start, end }) =>
      solve(upTo(end - start).map((lane) => momentsOf(standard, target, start + lane, texts, squares.length))),
    )
    for (const [fold, own] of ofFolds.entries()) {
      for (let at = 0; at < own.length; at++) weights[at] += own[at] / numFolds
      for (let row = 0; row < y.length; row++) if (folds[row] === fold) scores[row] = project(rows, texts[row], own)
    }
    for (let row = 0; row < y.length; row++) if (folds[row] === numFolds) scores[row] = project(rows, texts[row], weights)
    // A model would give noise a weight of any sign, and that weight would multiply the much larger scores of the training texts.
    if (isNoise(scores, standard, target)) for (const numbers of [weights, scores, ...ofFolds]) numbers.fill(0)
    return { weights, scores, ofFolds: target.counts ? ofFolds : [] }
  }
}

/** The count, the mean and the dual variable of each text in each model. Texts are visited at random, so their numbers lie together. */
function statesOf(models: readonly Moments[]): Float64Array {
  const numTexts = models[0].counts.length
  const states = new Float64Array(3 * models.length * numTexts)
  for (let text = 0, at = 0; text < numTexts; text++)
    for (const { counts, means } of models) {
      states[at] = counts[text]
      states[at + 1] = means[text]
      at += 3
    }
  return states
}

/** Whether the correlation of the scores with the standardised target may be chance. */
function isNoise(scores: Float32Array, standard: Float64Array, target: FoldedTarget): boolean {
  const { folds, numFolds, counts: sizes } = target
  const { counts, squares } = momentsOf(new Float64Array(scores), { ...target, squares: undefined }, numFolds)
  const product = scores.reduce((sum, score, row) => (folds[row] < numFolds ? sum + score * standard[row] * (sizes?.[row] ?? 1) : sum), 0)
  return counts[0] >= fewestJudged && product < leastErrors * Math.sqrt(squares[0])
}

/** Approximates the first singular vectors by power iteration. Vectors beyond the rank of the texts are zero. */
export function singularWeights(rows: Grams, rarity: Float64Array, count: number, seed: number): Float64Array[] {
  if (count === 0) return []
  const random = rng(seed, 1)
  const sample = permutation(seed, 3, rows.scales.length).slice(0, mostSampled).sort()
  const found: Float64Array[] = []
  return Array.from({ length: count }, () => {
    const weights = new Float64Array(rarity.length)
    const vector = new Float64Array(sample.length).map(() => random.uniform() - 0.5)
    for (let iteration = 0; ; iteration++) {
      orthonormalise(vector, found)
      weights.fill(0)
      for (let at = 0; at < sample.length; at++) addText(rows, sample[at], vector[at], rarity, weights)
      if (iteration === powerIterations) break
      for (let at = 0; at < sample.length; at++) vector[at] = project(rows, sample[at], weights)
    }
    found.push(vector)
    let squares = 0
    for (let at = 1; at < weights.length; at++) squares += weights[at] ** 2 / rarity[at]
    for (let at = 1, length = Math.sqrt(squares) || 1; at < weights.length; at++) weights[at] /= length
    return weights
  })
}

function orthonormalise(vector: Float64Array, others: readonly Float64Array[]): void {
  for (const other of others) {
    const shared = dot(vector, other)
    for (let at = 0; at < vector.length; at++) vector[at] -= shared * other[at]
  }
  const length = Math.sqrt(dot(vector, vector))
  for (let at = 0; at < vector.length; at++) vector[at] = length > 1e-6 ? vector[at] / length : 0
}
