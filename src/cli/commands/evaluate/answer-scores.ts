import { DataError } from '../../../base/errors.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { type Scores, usualTarget } from '../../../estimators/trust/held-out-scores.ts'
import { type PredictedSample, sampleSize } from '../../../estimators/trust/predicted-sample.ts'
import { evenValues } from '../../../estimators/trust/sample.ts'
import { classTally, valueTally } from '../../../estimators/trust/tally.ts'
import type { Answer } from '../predict/answers.ts'
import type { Truth } from './read-truth.ts'

/** The numbers of the rows that have a target. */
export const scoredRows = ({ targets }: Truth): Float64Array => targets.map((_, row) => row).filter((row) => !Number.isNaN(targets[row]))

/** The truth about some rows. */
export function truthAt(truth: Truth, rows: Float64Array): Truth {
  const { targets, weights } = truth
  return { ...truth, targets: rows.map((row) => targets[row]!), weights: weights && rows.map((row) => weights[row]!) }
}

/** Scores blocks of predictions. The baseline is the best constant for these rows. @param known - The classes of the model */
export async function scoreAnswers(
  blocks: AsyncIterable<readonly Answer[]> | Iterable<readonly Answer[]>,
  truth: Truth,
  known: readonly string[],
): Promise<{ scores: Scores; sample: PredictedSample }> {
  const rows = scoredRows(truth)
  const { targets, weights, classes } = truthAt(truth, rows)
  const usual = usualTarget(
    { target: { dtype: 'float64', shape: [rows.length], values: targets as F64 }, ...(known.length > 0 && { classes }) },
    weights,
  )
  const tally = known.length > 0 ? classTally(classes, usual) : valueTally(usual, usual)
  const codes = new Map(known.map((name, at) => [name, at]))
  const sampled = evenValues(rows, sampleSize(known.length))
  const values = new Float64Array(sampled.length * Math.max(1, known.length)).fill(Number.NaN)
  let [row, next] = [-1, 0]
  for await (const answers of blocks)
    for (const answer of answers) {
      if (Number.isNaN(truth.targets[++row] ?? Number.NaN)) continue
      const ranked = 'classes' in answer ? answer.classes : []
      const predicted = 'values' in answer && answer.values.length === 1 ? answer.values[0] : codes.get(String(ranked[0]?.class))
      if (predicted === undefined || !Number.isFinite(predicted))
        throw new DataError(`evaluate: the prediction for row ${row + 1} cannot be scored — expected one class or one finite number`)
      tally.add(predicted, truth.targets[row]!, truth.weights?.[row] ?? 1)
      if (row !== sampled[next]) continue
      if (known.length === 0) values[next] = predicted
      // The model of a stream gives only the probability of its best class.
      if (known.length === 2) values[2 * next + 1 - predicted] = 1 - (ranked[0]!.probability ?? Number.NaN)
      for (const each of ranked) values[next * known.length + codes.get(String(each.class))!] = each.probability ?? Number.NaN
      next++
    }
  if (row + 1 !== truth.targets.length)
    throw new DataError(`evaluate: the targets do not match the rows — expected ${row + 1} targets, got ${truth.targets.length}`)
  const some = truthAt(truth, sampled)
  const areProbabilities = values.every((value) => value >= 0 && value <= 1)
  return { scores: tally.scores(), sample: { truth: some.targets, weights: some.weights, values, classes: known, areProbabilities } }
}
