import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { Command } from 'commander'
import { DataError } from '../../../base/errors.ts'
import { noteRowsRead } from '../../files/local-copies.ts'
import { formatCount } from '../../../base/text/format.ts'
import type { DataProgress } from '../../../data/read-context.ts'
import { type Column, distinctColumns, type Row, textOf } from '../../tables/columns.ts'
import { openTableFile, printedTable } from '../../tables/table-file.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { shownLines } from '../../terminal/output.ts'
import { createProgress } from '../../terminal/progress.ts'
import { type Answer, answerCells, answerColumns, answersOf } from './answers.ts'
import { needsExactText } from '../../../estimators/predict/column-needs.ts'
import { idColumn, keptRows, nextRows } from '../../../estimators/predict/kept-columns.ts'
import type { PredictOptions } from './predict.ts'
import { rowOptions } from '../../../estimators/predict/file-reading.ts'
import { answerOptionsOf, openWithFlags, withFlags } from './model-flags.ts'
import type { Opened } from '../../../estimators/predict/open-answerer.ts'
import { answerBlock, notesFor } from '../../../nn/inference/answerer.ts'
import { answerFile } from '../../../estimators/predict/file-blocks.ts'
import { printNotes } from './print-notes.ts'
import { withTableFlags } from '../../options/table-flags.ts'

/** Runs `tutti predict`. */
export async function runPredict(
  from: string,
  files: readonly string[],
  options: PredictOptions,
  command: Command,
  context: CommandContext,
): Promise<void> {
  const requireRows = (): void => {
    if (files.length === 0 && !options.input) command.error("missing required argument 'files'", { code: 'commander.missingArgument' })
  }
  // Only a forecaster needs no rows, so a model from the hub need not be downloaded to report this.
  if (!existsSync(from)) requireRows()
  try {
    await using opened = await openWithFlags(from, options, context.output)
    if (opened.kind === 'forecaster')
      return await (await import('../forecast/use-forecaster.ts')).printForecast(opened.model, files, command, context)
    requireRows()
    await printAnswers(opened, files, options, context)
  } catch (error) {
    throw withFlags(error)
  }
}

async function printAnswers(
  opened: Opened,
  files: readonly string[],
  options: PredictOptions,
  { output, interrupts }: CommandContext,
): Promise<void> {
  const model = opened.answerer
  const { kind } = model.inputs
  using stop = interrupts()
  // Ctrl-C must leave no incomplete file.
  if (options.output !== undefined) stop.listen()
  await using sink = options.output === undefined ? undefined : await openTableFile(options.output, output, options)
  const { keep, keepAll = false, input } = options
  const target = sink ?? (output.json ? undefined : printedTable(output, options, keepAll))
  const texts = model.inputs.kind === 'columns' ? model.inputs.like.columns.filter(needsExactText).map(({ name }) => name) : []
  const how = { isTyped: sink?.isTyped === true, texts, signal: stop.signal }
  const copies = kind !== 'images' && (keepAll || (keep && how.isTyped))
  await using inputs = copies
    ? await (await import('./input-columns.ts')).openInputColumns(files, kind === 'texts', options, how)
    : undefined
  const predictions: Answer[] = []
  const notes = notesFor(model)
  const asked = answerOptionsOf(opened, options, stop.signal)
  const unit = kind === 'texts' || kind === 'images' ? 'rows' : 'bytes'
  let columns: readonly Column[] | undefined
  let rows = 0
  let id: string | undefined
  const isPrinted = options.output?.startsWith('/dev/') ?? true
  // JSON and devices such as /dev/stdout would pass some control characters of generated text on to the terminal.
  const isShown = output.stdout.isTTY === true && isPrinted
  const harmless = (answer: Answer): Answer => (isShown && 'text' in answer ? { text: shownLines(answer.text) } : answer)
  for (const file of input ? ['--input'] : files) {
    let rowsBefore = 0
    using progress = input ? undefined : createProgress(output, { title: 'predict', total: 0, unit })
    const onProgress = ({ done, total }: DataProgress): void =>
      progress?.update(done, unit === 'rows' ? '' : `${formatCount(rows)} rows`, total)
    const context = { onProgress, signal: stop.signal, notes, onGuess: (line: string) => progress?.note(withTableFlags(line)) }
    const blocks = input
      ? [{ answers: await answerBlock(model, { rows: input.length, values: input }, asked, notes), kept: undefined }]
      : answerFile(file, model, { ...options, ...asked, batchSize: asked.network?.batchSize }, context)
    const kept = keep && !inputs ? keptRows(file, keep, rowOptions(options), {}) : undefined
    for await (const { answers: made, kept: own } of blocks) {
      const count = made.rows
      const plain = answersOf(made, opened, options).map(harmless)
      const inFront = own ?? (kept && (await nextRows(kept, count)))
      const answers = inFront?.map((row, i) => ({ kept: row, ...plain[i]! })) ?? plain
      const copied = await inputs?.take(count)
      // After the first write, the unfinished output may look like a part of the input.
      if (sink && rows === 0 && !keep && !keepAll && model.inputs.kind === 'columns')
        id = await idColumn(file, model.inputs.like, rowOptions(options))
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
  const said = printNotes(notes, model, output)
  if (sink !== undefined) {
    if (id !== undefined) output.note(`--keep ${id} would put that column in front, to identify the rows`)
    const result = { model: model.name, rows, file: resolve(options.output as string), ...said }
    output.result(result, () => `${options.output}: ${formatCount(rows)} predictions`)
  } else if (output.json) output.result({ model: model.name, rows, predictions, ...said }, () => '')
}

/** In `--json`, kept cells are texts. */
function withKept(answers: readonly Answer[], rows: readonly Row[], columns: readonly Column[]): Answer[] {
  const names = distinctColumns(columns).map(({ name }) => name)
  return answers.map((answer, i) => ({ ...answer, kept: Object.fromEntries(names.map((name, at) => [name, textOf(rows[i]![at])])) }))
}
