import { basename, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { DataError } from '../../../base/errors.ts'
import { noteRowsRead } from '../../files/local-copies.ts'
import { formatCount } from '../../../base/text/format.ts'
import { isDataset } from '../../../data/dataset.ts'
import type { DataProgress } from '../../../data/read-context.ts'
import { findModelToUse, isPretrained } from '../../../engine/records/find-model.ts'
import { type Column, distinctColumns, type Row, textOf } from '../../tables/columns.ts'
import { openTableFile, printedTable } from '../../tables/table-file.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { shownLines } from '../../terminal/output.ts'
import { createProgress } from '../../terminal/progress.ts'
import { refuseFlags } from './answering.ts'
import { type Answer, answerCells, answerColumns } from './answers.ts'
import { fileRows, inFile, rowOptions } from './file-rows.ts'
import { idColumn, keptRows, nextRows } from './kept-columns.ts'
import { openPredicting } from './open-model.ts'
import type { PredictOptions } from './predict.ts'
import type { AnyRows } from './row-blocks.ts'
import { RowWarnings } from './row-warnings.ts'
import { textFlags } from './text-flags.ts'

/** Runs `tutti predict`. */
export async function runPredict(
  from: string,
  files: readonly string[],
  options: PredictOptions,
  { output, interrupts }: CommandContext,
): Promise<void> {
  const source = isPretrained(from) ? undefined : findModelToUse('predict', from)
  await using model = await openPredicting(source ?? from, options, output)
  const { table } = model
  if (!table.text) refuseFlags(options, textFlags, model.name, 'a pretrained text model', 'another model')
  if (!table.image) refuseFlags(options, ['imageSize'], model.name, 'a pretrained image model', 'another model')
  using stop = interrupts()
  // Ctrl-C must leave no incomplete file.
  if (options.output !== undefined) stop.listen()
  await using sink = options.output === undefined ? undefined : await openTableFile(options.output, output, options)
  const { keep, keepAll = false, input } = options
  const target = sink ?? (output.json ? undefined : printedTable(output, options, keepAll))
  const how = { isTyped: sink?.isTyped === true, signal: stop.signal }
  const copies = !table.image && (keepAll || (keep && how.isTyped))
  await using inputs = copies ? await (await import('./input-columns.ts')).openInputColumns(files, model, options, how) : undefined
  const predictions: Answer[] = []
  const checks = new RowWarnings(source, model, output)
  let columns: readonly Column[] | undefined
  let rows = 0
  let id: string | undefined
  const isPrinted = options.output?.startsWith('/dev/') ?? true
  // JSON and devices such as /dev/stdout would pass some control characters of generated text on to the terminal.
  const isShown = output.stdout.isTTY === true && isPrinted
  const harmless = (answer: Answer): Answer => (isShown && 'text' in answer ? { text: shownLines(answer.text) } : answer)
  for (const file of input ? ['--input'] : files) {
    let rowsBefore = 0
    using progress = input ? undefined : createProgress(output, { title: 'predict', total: 0, unit: model.readRows ? 'rows' : 'bytes' })
    const onProgress = ({ done, total }: DataProgress): void =>
      progress?.update(done, model.readRows ? '' : `${formatCount(rows)} rows`, total)
    const context = { onProgress, signal: stop.signal }
    const blocks: AsyncIterable<AnyRows> | AnyRows[] = input
      ? [{ count: input.length, values: input }]
      : (model.readRows?.(file, options, context, (line) => progress?.note(line)) ?? fileRows(file, model, options, context))
    const kept = keep && !inputs ? keptRows(file, keep, rowOptions(options), {}) : undefined
    for await (const { count, values, kept: own } of blocks) {
      const made = await model.answer(values, count, stop.signal).catch((error: unknown) => {
        throw inFile(error, file, rowsBefore)
      })
      const plain = made.map(harmless)
      const inFront = own ?? (kept && (await nextRows(kept, count)))
      const answers = inFront?.map((row, i) => ({ kept: row, ...plain[i]! })) ?? plain
      if (isDataset(values)) checks.add(values, rowsBefore === 0 ? file : undefined)
      if (answers.some(({ probabilityOf }) => probabilityOf === undefined))
        refuseFlags(options, ['probabilityOf'], model.name, 'a classifier with a probability for each class', 'another model')
      const copied = await inputs?.take(count)
      // After the first write, the unfinished output may look like a part of the input.
      if (sink && rows === 0 && !keep && !keepAll && table.preparation)
        id = await idColumn(file, table.preparation.fitted, rowOptions(options))
      columns ??= answerColumns(answers[0]!, model, options, inputs?.columns)
      if (target)
        await target.write(
          columns,
          answers.map((answer, i) => answerCells(answer, copied?.[i])),
        )
      else for (const answer of copied ? withKept(answers, copied, inputs!.columns) : answers) predictions.push(answer)
      // Signals arrive only between turns of the event loop.
      if (sink) await setImmediate()
      stop.signal.throwIfAborted()
      rows += count
      rowsBefore += count
    }
    progress?.close()
    noteRowsRead(file, rowsBefore, output)
  }
  if (rows === 0)
    throw new DataError(`predict: there are no rows in ${files.map((file) => basename(file)).join(', ')} — expected at least one`)
  await inputs?.take(0)
  await target?.finish()
  const warnings = checks.report()
  if (sink !== undefined) {
    if (id !== undefined) output.note(`--keep ${id} would put that column in front, to identify the rows`)
    const result = { model: model.name, rows, file: resolve(options.output as string), warnings }
    output.result(result, () => `${options.output}: ${formatCount(rows)} predictions`)
  } else if (output.json) output.result({ model: model.name, rows, predictions, warnings }, () => '')
}

/** In `--json`, kept cells are texts. */
function withKept(answers: readonly Answer[], rows: readonly Row[], columns: readonly Column[]): Answer[] {
  const names = distinctColumns(columns).map(({ name }) => name)
  return answers.map((answer, i) => ({ ...answer, kept: Object.fromEntries(names.map((name, at) => [name, textOf(rows[i]![at])])) }))
}
