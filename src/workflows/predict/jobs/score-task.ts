/** The task of `evaluate`. It returns a tally, and those of its rows that belong to two samples. */
import { DataError } from '../../../base/errors.ts'
import { isDataset } from '../../../data/dataset.ts'
import { isTable } from '../../../data/is-table.ts'
import { tableOf } from '../../../data/preprocessing/table.ts'
import { addRows, type SketchLayout } from '../../../estimators/trust/seen-rows.ts'
import { isColumnBlock, tableOfBlock } from '../../../data/preprocessing/column-block.ts'
import { take } from '../../../data/rows/take.ts'
import type { Block } from '../../../nn/inference/answerer.ts'
import { type Answers, probabilitiesAt, probabilitiesOfAll, shortest, valuesAt } from '../../../nn/inference/prediction.ts'
import { classTally, type Tally, valueTally } from '../../../estimators/trust/tally.ts'
import { bestClasses } from '../answer-table.ts'
import { type AnswerTask, startAnswering } from './answer-task.ts'
import { type SentBlock, sentBlock } from './sent-block.ts'
import { type BlockTruth, TruthReader, type TruthRules } from './truth-task.ts'

interface Scoring {
  readonly rules: TruthRules
  readonly mean: number
  /** The rows whose predictions the charts show, and those whose columns are shuffled. Only rows with a target are numbered. */
  readonly charted: Int32Array
  readonly shuffled: Int32Array
  /** The form of the sketch of the training rows, if the model has one. */
  readonly sketch: SketchLayout | undefined
}

export interface SampledRow {
  readonly target: number
  readonly weight: number
  /** The probabilities, or the predicted value. */
  readonly values: readonly number[]
}

export interface Scored {
  readonly sums: unknown
  readonly charted: SampledRow[]
  readonly shuffled: SampledRow[]
  /** The features of `shuffled`, if they are a table. */
  readonly features: SentBlock[]
  /** The sketch of all rows. */
  readonly sketched: Int32Array
}

/** The baseline is the best constant for the scored rows. */
export const tallyFor = ({ known, newClasses }: TruthRules, mean: number): Tally =>
  known.length > 0 ? classTally([...known, ...newClasses]) : valueTally(mean, mean)

export const scoreAnswers: AnswerTask<Scoring, Scored> = {
  module: import.meta.url,
  name: 'scoreAnswers',
  start(input) {
    const reader = new TruthReader(input.rules)
    return startAnswering(input, async (blocks, item, { answerer }) => {
      const tally = tallyFor(input.rules, input.mean)
      const found: Scored = { sums: tally.sums, charted: [], shuffled: [], features: [], sketched: new Int32Array(input.sketch?.size ?? 0) }
      let [first, before] = [item.before?.inTable ?? 0, item.scoredBefore!]
      for await (const { block, side, answers } of blocks) {
        const truth = reader.read(side!, first)
        const scored = addAnswers(tally, answers, truth, first)
        const [charted, shuffled] = [input.charted, input.shuffled].map((sample) => sampledOf(scored, sample, before))
        found.charted.push(...sampledRows(answers, truth, charted))
        found.shuffled.push(...sampledRows(answers, truth, shuffled))
        const features = shuffled.length > 0 && takeRows(block, shuffled)
        if (features) found.features.push(sentBlock(features, answerer.inputs))
        const table = isColumnBlock(block) ? tableOfBlock(block) : isDataset(block) && tableOf(block)
        if (input.sketch && table) addRows(found.sketched, table, input.sketch)
        first += block.rows
        before += scored.length
      }
      return found
    })
  },
}

/** @returns the rows that have a target @throws {DataError} if such a row has no single prediction */
export function addAnswers(tally: Tally, answers: Answers, { targets, weights }: BlockTruth, first = 0): Int32Array {
  const predicted = predictedOf(answers)
  const scored = new Int32Array(answers.rows)
  let count = 0
  for (let row = 0; row < answers.rows; row++) {
    if (Number.isNaN(targets[row])) continue
    if (!Number.isFinite(predicted[row]))
      throw new DataError(
        `evaluate: the prediction for row ${first + row}, counted from 0, cannot be scored — expected one class or one finite number`,
      )
    tally.add(predicted[row], targets[row], weights?.[row] ?? 1)
    scored[count++] = row
  }
  return scored.subarray(0, count)
}

function predictedOf(answers: Answers): ArrayLike<number> {
  const { rows, values, scores } = answers
  if (scores) return bestClasses(probabilitiesOfAll(answers), answers, 1)[0].codes
  return values.length !== rows ? [] : values instanceof Float32Array ? Float64Array.from(values, shortest) : values
}

/** Those of some scored rows that belong to a sample. @param before - The number of scored rows before them */
function sampledOf(scored: Int32Array, sample: Int32Array, before: number): Int32Array {
  let start = 0
  while (sample[start] < before) start++
  let end = start
  while (sample[end] < before + scored.length) end++
  return sample.subarray(start, end).map((number) => scored[number - before])
}

export function sampledRows(answers: Answers, { targets, weights }: BlockTruth, rows: Int32Array): SampledRow[] {
  const valuesOf = answers.classes ? probabilitiesAt : valuesAt
  return Array.from(rows, (row) => ({ target: targets[row], weight: weights?.[row] ?? 1, values: valuesOf(answers, row) }))
}

function takeRows(block: Block, rows: Int32Array): Block | undefined {
  if (!isColumnBlock(block)) return isDataset(block) && isTable(block) ? take(block, rows) : undefined
  const byColumn = new Float64Array(block.columns.length * rows.length)
  for (let at = 0; at < byColumn.length; at++)
    byColumn[at] = block.byColumn[Math.floor(at / rows.length) * block.rows + rows[at % rows.length]]
  return { ...block, rows: rows.length, byColumn }
}
