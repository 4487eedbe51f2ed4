/** `tutti evaluate` for a network whose target is not one column: several labels or values, or the arrays of an archive. */
import { basename } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { scoresTwoClasses } from '../../nn/inference/network-answers.ts'
import { evaluateColumn } from './evaluate-column.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { usualLabels } from '../../data/readers/numpy-archive.ts'
import { arrayShapes } from '../../data/readers/numpy.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { ignoredTarget } from '../../data/rows/unlabelled.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { headerOf } from '../predict/kept-columns.ts'
import { arrayBlocks, labelledBlocks } from '../predict/labelled-blocks.ts'
import type { RowOptions } from '../predict/row-blocks.ts'
import { chooseObjective } from '../../experiments/workloads/choose-objective.ts'
import { hasOwnLoss } from '../../nn/forms.ts'
import { elementCount } from '../../nn/graph/graph.ts'
import { answerer, notesFor } from '../../nn/inference/answerer.ts'
import { scoreNetwork } from '../../nn/inference/score-network.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { LossName } from '../../nn/losses.ts'
import { defaultMetric } from '../../nn/metrics.ts'
import { checkLabels, checkRows } from '../../run/prepare/check-rows.ts'
import { readUserFile } from '../read/load-data.ts'
import { readingFor } from '../read/rows-for-model.ts'
import { withTableFlags } from '../read/table-flags.ts'
import { printNotes } from '../predict/print-notes.ts'
import { deviceOf, deviceOptions } from '../../nn/device-choice.ts'
import type { Caller } from '../caller.ts'
import type { EvaluateFlags, Evaluation } from './evaluation.ts'
import { refuseOthers } from '../flags.ts'

const accepted = ['target', 'sheet', 'headerRow', 'encoding', 'decimal', 'dates', ...Object.keys(deviceOptions)]

type Reading = Parameters<typeof readingFor>[2]

/** Whether the ordinary reader finds the features, and one label for each row. */
async function hasOneTarget({ model }: TrainedModel, file: string, { inputs, targets }: Reading): Promise<boolean> {
  if (!targets) return true
  if (targets.length !== 1 || (inputs?.length ?? 0) > 1 || hasOwnLoss(model)) return false
  const arrays = await arrayShapes(file)
  if (!arrays || targets[0] !== usualLabels([...arrays.keys()]) || elementCount(arrays.get(targets[0]!)!.slice(1)) > 1) return false
  const { target } = await readFile(file, { inputs: targets, targets })
  return target?.dtype !== 'int32' || !target.values.includes(ignoredTarget)
}

/** The reader of the targets needs one other column, and would refuse a later one that has lists. */
async function unneededColumns(file: string, targets: readonly string[], layout: RowOptions): Promise<string[]> {
  const others = (await headerOf(file, layout)).map(({ name }) => name).filter((name) => !targets.includes(name))
  return (await isSeparatedText(file)) ? [] : others.slice(1)
}

/** Computes the loss and the metric. @returns undefined if the target is one column, which gets the full report instead */
export async function evaluateTargets(
  trained: TrainedModel,
  file: string,
  given: EvaluateFlags,
  caller: Caller,
): Promise<Evaluation | undefined> {
  const { model, table } = trained
  const { target, sheet, headerRow, encoding, decimal, dates } = given
  const layout = present({ sheet, headerRow, encoding, decimal, dates })
  const flags = { ...present({ target }), ...layout } as Reading
  const names = table.labels?.some((label, at) => label !== String(at)) ? table.labels : undefined
  const ofColumn = (names ?? scoresTwoClasses(trained)) && (await evaluateColumn(trained, file, given, caller))
  if (ofColumn) return ofColumn
  const reading = await readingFor(trained, file, target === undefined ? { ...flags, targets: names } : flags)
  if (!table.labels && (await hasOneTarget(trained, file, reading))) return undefined
  refuseOthers('evaluate', given, accepted, 'a model with several targets')
  if (names && reading.targets?.some((name, at) => name !== names[at] && names.includes(name)))
    throw new ConfigError(faultText('--target: the labels have another order', listed(names), target, 'leave the flag out'))

  const { output } = caller
  const own = trained[answerer]()
  const isTable =
    reading.targets !== undefined &&
    (own.inputs.kind === 'columns' || table.text?.column !== undefined) &&
    (await findReader(file)).id !== 'numpy'
  const ignored = isTable && { ignore: [await unneededColumns(file, reading.targets!, layout)] }
  const rows = await readUserFile(file, { ...reading, ...ignored }, output)
  const chosen = chooseObjective(trained, rows)
  const loss = (table.isRegression && chosen.loss !== 'model' ? 'mean-squared-error' : chosen.loss) as LossName
  const metric = loss === 'binary-cross-entropy' ? 'f1' : defaultMetric(loss)
  const check = (table.preparation ?? table.columns ?? table.text) ? checkLabels : checkRows
  check(model, rows, loss)
  using stop = caller.interrupts()
  const said = notesFor(own)
  const blocks = isTable
    ? labelledBlocks(trained, file, rows, layout, { notes: said, onGuess: (line) => output.note(withTableFlags(line)) })
    : arrayBlocks(trained, rows)
  const found = await scoreNetwork(trained, blocks, { loss, metric, signal: stop.signal, ...deviceOf(given) })
  const { notes } = printNotes(said, own, output)
  const scores = { loss: found.loss, [metric]: found.metric }
  const lines = Object.entries(scores).map(([name, score]) => [name, score.toPrecision(4)] as const)
  const origin = shownText(
    `The model ${model.name} was scored on ${counted(rows.rows, 'row')} of ${basename(file)}, with the loss '${loss}'.`,
  )
  return { facts: () => ({ model: model.name, rows: rows.rows, ...scores, notes }), lead: origin, lines }
}
