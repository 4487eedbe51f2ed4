/** Scores a network whose outputs differ in form from its one column of targets: lists of labels, or two classes with one score. */
import { basename } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { mean } from '../../base/statistics.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { f1OfLabels, labelsIn } from '../../data/label-lists.ts'
import { rocAucScore } from '../../data/metrics/ranking.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { deviceOf, deviceOptions } from '../../nn/device-choice.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { Caller } from '../caller.ts'
import { refuseOthers } from '../flags.ts'
import { columnNames } from '../predict/kept-columns.ts'
import { type FileSettings, readUserFile } from '../read/load-data.ts'
import type { EvaluateFlags, Evaluation } from './evaluation.ts'

const applying = ['target', 'sheet', 'headerRow', 'encoding', 'decimal', 'dates', ...Object.keys(deviceOptions)]
const titles: Readonly<Record<string, string>> = { f1: 'F1', accuracy: 'accuracy', rocAuc: 'ROC AUC' }

/** Undefined if each label has its own column, or if the file has arrays. */
export async function evaluateColumn(
  trained: TrainedModel,
  file: string,
  flags: EvaluateFlags,
  { output }: Caller,
): Promise<Evaluation | undefined> {
  if ((await findReader(file)).id === 'numpy') return undefined
  const { sheet, headerRow, encoding, decimal, dates } = flags
  const { labels } = trained.table
  const names = await columnNames(file, present({ sheet, headerRow, encoding }))
  if (labels?.some((label) => names.includes(label)) && (flags.target === undefined || flags.target.includes(','))) return undefined
  refuseOthers('evaluate', flags, applying, labels ? 'a model with several labels' : 'a model with one score')
  const reading = { ...present({ sheet, headerRow, encoding, decimal, dates }), task: 'classes' } as FileSettings
  const known = (labels ?? trained.classes!).map((name) => String(name).toLowerCase())

  async function hasTargets(target: string): Promise<boolean> {
    const first = { ...reading, target, rows: 200, isRepeated: true }
    const { classes = [] } = await readUserFile(file, first, output).catch(() => ({ classes: [] }))
    const found = classes.flatMap(labelsIn)
    return 2 * found.filter((label) => known.includes(label.toLowerCase())).length > found.length
  }

  let { target } = flags
  for (const name of names.toReversed()) if (target === undefined && (await hasTargets(name))) target = name
  if (target === undefined)
    throw new ConfigError(faultText(`evaluate: ${basename(file)} has no targets`, listed(known), listed(names), 'name them with --target'))
  const rows = await readUserFile(file, { ...reading, target }, output)
  const { values, probabilities } = await trained.predict(rows, deviceOf(flags))
  const scores = labels ? scoreLists(rows, labels, probabilities!, output) : scoreClasses(rows, known, values)
  const { name: model } = trained.model
  return {
    facts: () => ({ model, target, rows: rows.rows, ...scores }),
    lead: shownText(`The model ${model} was scored on ${target} in ${counted(rows.rows, 'row')} of ${basename(file)}.`),
    lines: Object.entries(scores).map(([name, score]) => [titles[name]!, score.toPrecision(4)] as const),
  }
}

const classesOfRows = ({ target, classes }: Dataset): string[] =>
  [...storedValues(target!)].flatMap((codes) => Array.from(codes, (code) => classes![code]!))

function scoreLists(rows: Dataset, labels: readonly string[], probabilities: Float32Array, output: Caller['output']) {
  const lists = classesOfRows(rows).map(labelsIn)
  const unknown = lists.flat().filter((label) => !labels.includes(label))
  if (unknown.length > 0) output.note(shownText(`the model has not learned ${listed([...new Set(unknown)])}, so these count as missed`))
  const truth = lists.flatMap((list) => labels.map((label) => Number(list.includes(label))))
  return { f1: f1OfLabels(truth, probabilities, unknown.length) }
}

function scoreClasses(rows: Dataset, known: readonly string[], scores: Float32Array) {
  const unknown = rows.classes!.find((name) => !known.includes(name.toLowerCase()))
  if (unknown !== undefined) throw new DataError(faultText('evaluate: a class is unknown', known.join(' or '), unknown, 'check --target'))
  const truth = classesOfRows(rows).map((name) => known.indexOf(name.toLowerCase()))
  const accuracy = mean(truth.map((label, row) => Number(label === Number(scores[row]! > 0))))
  return { accuracy, ...(new Set(truth).size > 1 && { rocAuc: rocAucScore(truth, scores) }) }
}
