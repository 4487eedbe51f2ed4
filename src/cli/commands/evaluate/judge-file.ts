import { basename } from 'node:path'
import { DataError } from '../../../base/errors.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { listed } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { isTable } from '../../../data/is-table.ts'
import { take } from '../../../data/rows/take.ts'
import { alignRows, joinAligned } from '../../../estimators/explain/aligned-rows.ts'
import { knownColumns } from '../../../estimators/explain/model-inputs.ts'
import { permutationImportance } from '../../../estimators/explain/permutation-importance.ts'
import { driversOf } from '../../../estimators/trust/drivers.ts'
import { fewRowsWarnings } from '../../../estimators/trust/fit-warnings.ts'
import { mainScore, type Scores, usualTarget } from '../../../estimators/trust/held-out-scores.ts'
import { type PredictedSample, sampleSize } from '../../../estimators/trust/predicted-sample.ts'
import { readProfile } from '../../../estimators/trust/profile.ts'
import type { Findings } from '../../../estimators/trust/report/findings.ts'
import { evenValues } from '../../../estimators/trust/sample.ts'
import { classTally, valueTally } from '../../../estimators/trust/tally.ts'
import { rankingOf, verdictOf } from '../../../estimators/trust/verdict.ts'
import { type Warning, warningText } from '../../../estimators/trust/warning.ts'
import type { Output } from '../../terminal/output.ts'
import { lateProgress, showLongWork } from '../../terminal/progress.ts'
import type { EvaluateFlags } from './evaluate.ts'
import type { Truth } from './read-truth.ts'
import type { Opened } from '../../../estimators/predict/open-answerer.ts'
import { notesFor } from '../../../nn/inference/answerer.ts'
import { answerFile } from '../../../estimators/predict/file-blocks.ts'
import { type PrintedNotes, printNotes } from '../predict/print-notes.ts'
import { withTableFlags } from '../../options/table-flags.ts'
import { estimatorRows } from '../../../estimators/estimator-answers.ts'
import { type Answers, mostLikely, probabilitiesAt, valuesAt } from '../../../nn/inference/prediction.ts'

interface Evaluating {
  /** The file of the model. */
  readonly source: string
  readonly opened: Opened
  readonly flags: EvaluateFlags
  readonly output: Output
}

/** The limits for the importances, which need a prediction for each shuffle of each column. */
const [mostRows, mostColumns] = [1000, 200]

/** Scores a model on the rows of a file, ranks the columns, and prints the warnings. */
export async function judgeFile(
  file: string,
  truth: Truth,
  { source, opened, flags, output }: Evaluating,
): Promise<Findings & Pick<PrintedNotes, 'notes'> & { scores: Scores }> {
  const { answerer } = opened
  const { inputs } = answerer
  const model = opened.kind === 'stream' || opened.kind === 'forecaster' ? undefined : opened.model
  const classNames = answerer.classes?.map(String) ?? []
  const notes = notesFor(answerer)
  const options = inputs.kind === 'texts' ? {} : { network: { batchSize: 256 } }
  const sampled = evenValues(scoredRows(truth), mostRows)
  const pieces: Dataset[] = []
  async function* predictions(): AsyncGenerator<Answers> {
    using progress = lateProgress(output, { title: 'evaluate', unit: 'rows' })
    const { target: _, ...reading } = flags
    const others = inputs.kind !== 'texts' && truth.columns.length > 0 && { target: 'none', keep: truth.columns }
    const context = { notes, onGuess: (line: string) => progress.note(withTableFlags(line)) }
    let done = 0
    for await (const { block, answers } of answerFile(file, answerer, { ...reading, ...others, ...options }, context)) {
      yield answers
      const places = Int32Array.from(sampled, (row) => row - done).filter((row) => row >= 0 && row < block.rows)
      done += block.rows
      progress.update(done, undefined, truth.targets.length)
      if (places.length === 0 || 'values' in block || !('width' in inputs) || inputs.width > mostColumns) continue
      const rows = estimatorRows(block, inputs) as Dataset
      if (isTable(rows)) pieces.push(take(rows, places))
    }
  }
  const { scores, sample } = await scoreAnswers(predictions(), truth, classNames)
  const own = [
    ...trainingFileWarnings(source, file, scores),
    ...newClassWarnings(truth, classNames),
    ...fewRowsWarnings(scores, 'add rows'),
  ]
  const said = printNotes(notes, answerer, output)
  const warnings = [...own, ...(said.warnings ?? [])]
  for (const warning of own) output.note(warningText(warning))
  const verdict = verdictOf(scores, sample, warnings)
  if (pieces.length === 0 || verdict.code === 'untested')
    return { scores, sample, notes: said.notes, warnings, verdict, importances: [], drivers: [] }

  const rows = joinAligned(alignRows('evaluate', pieces, model && knownColumns(model)))
  const score = async (x: Dataset): Promise<number> => {
    const found = await scoreAnswers([await answerer.answer(x, options, notes)], truthAt(truth, sampled), classNames)
    return scores.task === 'classes' && verdict.code === 'ranks-better' ? rankingOf(scores, found.sample).area : mainScore(found.scores)
  }
  const importances = await showLongWork(output, { title: 'feature importances', unit: 'columns' }, (onProgress) =>
    permutationImportance({ score }, rows, { onProgress }),
  )
  return { scores, sample, notes: said.notes, warnings, verdict, importances, drivers: await driversOf(model, rows, importances, verdict) }
}

function trainingFileWarnings(source: string, file: string, { rows }: Scores): Warning[] {
  const trained = readProfile(source)?.table
  if (trained?.name !== basename(file) || trained.rows !== rows) return []
  const message = `${trained.name} has the name and the number of rows of the training file. If the model has seen these rows, the score is too good.`
  return [{ code: 'duplicates', message }]
}

function newClassWarnings({ classes, targets }: Truth, known: readonly string[]): Warning[] {
  const names = classes.slice(known.length).map((name) => `'${name}'`)
  if (names.length === 0) return []
  const rows = counted(targets.filter((code) => code >= known.length).length, 'row')
  const message = `The model does not know ${listed(names)}, so it is wrong for ${rows}. Check the spelling, or fit it again with such rows.`
  return [{ code: 'new-class', message }]
}

/** The numbers of the rows that have a target. */
const scoredRows = ({ targets }: Truth): Float64Array => targets.map((_, row) => row).filter((row) => !Number.isNaN(targets[row]))

/** The truth about some rows. */
function truthAt(truth: Truth, rows: Float64Array): Truth {
  const { targets, weights } = truth
  return { ...truth, targets: rows.map((row) => targets[row]!), weights: weights && rows.map((row) => weights[row]!) }
}

/** Scores blocks of predictions. The baseline is the best constant for these rows. @param known - The classes of the model */
async function scoreAnswers(
  blocks: AsyncIterable<Answers> | Iterable<Answers>,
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
  const sampled = evenValues(rows, sampleSize(known.length))
  const values = new Float64Array(sampled.length * Math.max(1, known.length)).fill(Number.NaN)
  let [row, next] = [-1, 0]
  for await (const answers of blocks)
    for (let at = 0; at < answers.rows; at++) {
      if (Number.isNaN(truth.targets[++row] ?? Number.NaN)) continue
      const all = answers.classes ? probabilitiesAt(answers, at) : valuesAt(answers, at)
      const predicted = answers.scores ? mostLikely(all) : answers.classes ? answers.values[at] : all.length === 1 ? all[0] : undefined
      if (predicted === undefined || !Number.isFinite(predicted))
        throw new DataError(
          `evaluate: the prediction for row ${row}, counted from 0, cannot be scored — expected one class or one finite number`,
        )
      tally.add(predicted, truth.targets[row]!, truth.weights?.[row] ?? 1)
      if (row === sampled[next]) values.set(all, next++ * all.length)
    }
  if (row + 1 !== truth.targets.length)
    throw new DataError(`evaluate: the targets do not match the rows — expected ${row + 1} targets, got ${truth.targets.length}`)
  const some = truthAt(truth, sampled)
  const areProbabilities = values.every((value) => value >= 0 && value <= 1)
  return { scores: tally.scores(), sample: { truth: some.targets, weights: some.weights, values, classes: known, areProbabilities } }
}
