import { existsSync } from 'node:fs'
import { extname, resolve } from 'node:path'
import type { Command } from 'commander'
import { formatCount, formatSeconds } from '../../../base/text/format.ts'
import { fileInto } from '../../../data/tables/answer-file.ts'
import { TableFile } from '../../../data/tables/table-file.ts'
import { rowOptions } from '../../../estimators/predict/file-reading.ts'
import type { RowJob } from '../../../estimators/predict/jobs/row-job.ts'
import { encodedAnswers, openSink, writeAnswers, type Writing } from '../../../estimators/predict/jobs/write-answers.ts'
import { idColumn } from '../../../estimators/predict/kept-columns.ts'
import type { Opened } from '../../../estimators/predict/open-answerer.ts'
import { noteRowsRead } from '../../files/local-copies.ts'
import type { CommandContext } from '../../terminal/context.ts'
import type { Output } from '../../terminal/output.ts'
import { type Answer, answersOf } from './answers.ts'
import { answerOptionsOf, openWithFlags, withFlags } from './model-flags.ts'
import type { PredictOptions } from './predict.ts'
import { printNotes } from './print-notes.ts'
import { showJob } from './show-job.ts'
import { isAddress } from '../../../base/text/address.ts'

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
    await using opened = await openWithFlags(from, options, context.output, files[0])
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
  { output, interrupts, startedMs = performance.now() }: CommandContext,
): Promise<void> {
  const { answerer: model } = opened
  const path = options.output
  using stop = interrupts()
  // Ctrl-C must leave no incomplete file.
  if (path !== undefined) stop.listen()
  const id = await likelyId(opened, files, options)
  const draws = wantsPictures(opened, options)
  await using sink =
    path === undefined ? printedTable(output, options) : draws ? undefined : await openSink(path, files, output, options.exact)
  const asked = answerOptionsOf(opened, options)
  // JSON and devices such as /dev/stdout would pass some control characters of generated text on to the terminal.
  const isShown = output.stdout.isTTY === true && (path?.startsWith('/dev/') ?? true)
  const topLinks = options.typed.includes('top') ? options.top : undefined
  const how = { ...options, batchSize: asked.network?.batchSize, isShown, topLinks }
  let predictions: Answer[] | undefined
  const { rows, rowsOf, notes } = await showJob(opened, asked, { command: 'predict', flags: options, output, stop }, async (job) => {
    if (sink) await writeAnswers(job, files, how, sink)
    else if (draws) await (await import('../../../estimators/media/write-marked.ts')).writeMarked(job, files, how, path!)
    else predictions = await listAnswers(job, files, how)
    return job
  })
  for (const [file, count] of rowsOf) noteRowsRead(file, count, output)
  if (path !== undefined) stop.listen('the output', 'finishing')
  await sink?.finish()
  const result = { model: model.name, rows, predictions, ...printNotes(notes, model, output) }
  if (id !== undefined) output.note(`--keep ${id} would put that column in front, to identify the rows`)
  if (path !== undefined) {
    const seconds = (performance.now() - startedMs) / 1000
    const file = isAddress(path) ? path : resolve(path)
    output.result({ ...result, file, seconds }, () => `${path}: ${formatCount(rows)} predictions in ${formatSeconds(seconds)}`)
  } else if (output.json) output.result(result, () => '')
}

/** For boxes and masks, a folder gets pictures, unless its name has the ending of a table. */
function wantsPictures({ answerer: { inputs } }: Opened, { output = '', values }: PredictOptions): boolean {
  const findsPlaces = inputs.kind === 'files' && inputs.media.input.kind === 'image' && inputs.media.target !== undefined
  return findsPlaces && !values && output.endsWith('/') && extname(output) === ''
}

/** A column that would identify the rows of an output file. If the input cannot be read, the reader of its rows says why. */
async function likelyId({ answerer: { inputs } }: Opened, files: readonly string[], options: PredictOptions): Promise<string | undefined> {
  if (options.output === undefined || options.keep || options.keepAll || inputs.kind !== 'columns') return undefined
  return idColumn(files[0]!, inputs.like, rowOptions(options)).catch(() => undefined)
}

/** Prints the predictions as CSV, unless they belong into the document of `--json`. */
function printedTable(output: Output, { exact, keepAll = false }: PredictOptions): TableFile | undefined {
  const file = fileInto((lines) => lines.length > 0 && output.print(lines.toString().slice(0, -1)))
  return output.json ? undefined : new TableFile(file, { format: 'csv', exact, isPrinted: true, hasHeader: keepAll }, output)
}

async function listAnswers(job: RowJob, files: readonly string[], how: Writing): Promise<Answer[]> {
  const lists: Answer[][] = []
  for await (const { columns, numKept, pieces } of encodedAnswers(job, files, { ...how, keepsDigits: true }))
    for (const block of pieces.flatMap(({ blocks }) => blocks!)) {
      const table = block.map((cells, at) => ({ column: columns[at]!, cells }))
      lists.push(answersOf(table.slice(numKept), table.slice(0, numKept)))
    }
  return lists.flat()
}
