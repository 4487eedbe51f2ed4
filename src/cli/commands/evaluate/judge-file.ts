import { basename } from 'node:path'
import { listed } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import { type Dataset, isDataset } from '../../../data/dataset.ts'
import { isTable } from '../../../data/is-table.ts'
import { take } from '../../../data/rows/take.ts'
import { alignRows, joinAligned } from '../../../estimators/explain/aligned-rows.ts'
import { knownColumns } from '../../../estimators/explain/model-inputs.ts'
import { permutationImportance } from '../../../estimators/explain/permutation-importance.ts'
import { driversOf } from '../../../estimators/trust/drivers.ts'
import { fewRowsWarnings } from '../../../estimators/trust/fit-warnings.ts'
import { mainScore, type Scores } from '../../../estimators/trust/held-out-scores.ts'
import { readProfile } from '../../../estimators/trust/profile.ts'
import type { Findings } from '../../../estimators/trust/report/findings.ts'
import { evenValues } from '../../../estimators/trust/sample.ts'
import { rankingOf, verdictOf } from '../../../estimators/trust/verdict.ts'
import { type Warning, warningText } from '../../../estimators/trust/warning.ts'
import type { Output } from '../../terminal/output.ts'
import { lateProgress, showLongWork } from '../../terminal/progress.ts'
import type { Answer } from '../predict/answers.ts'
import { fileRows, inFile } from '../predict/file-rows.ts'
import { RowWarnings } from '../predict/row-warnings.ts'
import { scoreAnswers, scoredRows, truthAt } from './answer-scores.ts'
import type { EvaluateFlags } from './evaluate.ts'
import type { Evaluated } from './open-evaluated.ts'
import type { Truth } from './read-truth.ts'

interface Evaluating {
  /** The file of the model. */
  readonly source: string
  readonly opened: Evaluated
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
): Promise<Findings & { scores: Scores }> {
  const { model, classNames } = opened
  const checks = new RowWarnings(source, opened, output)
  const sampled = evenValues(scoredRows(truth), mostRows)
  const pieces: Dataset[] = []
  async function* predictions(): AsyncGenerator<readonly Answer[]> {
    using progress = lateProgress(output, { title: 'evaluate', unit: 'rows' })
    const { target: _, ...reading } = flags
    const blocks =
      opened.readRows?.(file, reading, {}, (line) => progress.note(line)) ??
      fileRows(file, opened, { ...reading, ...(truth.columns.length > 0 && { target: 'none', keep: truth.columns }), batchSize: 4096 }, {})
    let done = 0
    for await (const { count, values } of blocks) {
      const first = done
      yield await opened.answer(values, count).catch((error: unknown) => Promise.reject(inFile(error, file, first)))
      done += count
      progress.update(done, undefined, truth.targets.length)
      if (!isDataset(values)) continue
      checks.add(values, first === 0 ? file : undefined)
      const places = Int32Array.from(sampled, (row) => row - first).filter((row) => row >= 0 && row < count)
      if (places.length > 0 && isTable(values) && opened.input.width <= mostColumns) pieces.push(take(values, places))
    }
  }
  const { scores, sample } = await scoreAnswers(predictions(), truth, classNames)
  const own = [
    ...trainingFileWarnings(source, file, scores),
    ...newClassWarnings(truth, classNames),
    ...fewRowsWarnings(scores, 'add rows'),
  ]
  const warnings = [...own, ...(checks.report() ?? [])]
  for (const warning of own) output.note(warningText(warning))
  const verdict = verdictOf(scores, sample, warnings)
  if (pieces.length === 0 || verdict.code === 'untested') return { scores, sample, warnings, verdict, importances: [], drivers: [] }

  const rows = joinAligned(alignRows('evaluate', pieces, model && knownColumns(model)))
  const score = async (x: Dataset): Promise<number> => {
    const found = await scoreAnswers([await opened.answer(x, x.rows)], truthAt(truth, sampled), classNames)
    return scores.task === 'classes' && verdict.code === 'ranks-better' ? rankingOf(scores, found.sample).area : mainScore(found.scores)
  }
  const importances = await showLongWork(output, { title: 'feature importances', unit: 'columns' }, (onProgress) =>
    permutationImportance({ score }, rows, { onProgress }),
  )
  return { scores, sample, warnings, verdict, importances, drivers: await driversOf(model, rows, importances, verdict) }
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
