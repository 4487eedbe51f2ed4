import { existsSync } from 'node:fs'
import { extname, resolve } from 'node:path'
import { fileInto } from '../../data/tables/answer-file.ts'
import { TableFile } from '../../data/tables/table-file.ts'
import { type FileReading, rowOptions } from './file-reading.ts'
import type { RowJob } from './jobs/row-job.ts'
import { encodedAnswers, openSink, writeAnswers, type Writing } from './jobs/write-answers.ts'
import { idColumn } from './kept-columns.ts'
import type { Opened } from './open-answerer.ts'
import { noteRowsRead } from '../read/local-copies.ts'
import { type Answer, answersOf } from './answers.ts'
import { answerOptionsOf, type ModelFlags, openWithFlags } from './model-flags.ts'
import { type PrintedNotes, printNotes } from './print-notes.ts'
import { showJob } from './show-job.ts'
import { isAddress } from '../../base/text/address.ts'
import { withFlags } from '../flags.ts'
import type { Caller, Reporter } from '../caller.ts'
import { ConfigError } from '../../base/errors.ts'
import type { ForecastRow } from '../../estimators/forecast/forecaster.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'

/** The flags of `tutti predict`. */
export interface PredictFlags extends Omit<FileReading, 'text' | 'batchSize' | 'device'>, ModelFlags, WorkerOptions {
  readonly keepAll?: boolean
  readonly output?: string
  readonly exact?: boolean
  /** For a forecast: an SVG file to draw it into. */
  readonly chart?: string
  /** Without `output`, receives the predictions as lines of CSV. Otherwise the result lists them. */
  readonly print?: ((lines: string) => void) | undefined
  /** Whether standard output is a terminal. */
  readonly isTerminal?: boolean
}

/** The result of a prediction. `tutti predict --json` prints it. */
export interface Predicted extends PrintedNotes {
  readonly model: string
  readonly rows: number
  readonly predictions?: readonly (Answer | ForecastRow)[] | undefined
  /** The absolute path or the address of the output. */
  readonly file?: string
  readonly seconds?: number
}

/** The workflow of `tutti predict` and `predictFile`. */
export async function predictFiles(from: string, files: readonly string[], options: PredictFlags, caller: Caller): Promise<Predicted> {
  const requireRows = (): void => {
    if (files.length === 0 && !options.input)
      throw new ConfigError('predict: there are no rows to predict — expected a file after the model')
  }
  // Only a forecaster needs no rows, so a model from the hub need not be downloaded to report this.
  if (!existsSync(from)) requireRows()
  try {
    await using opened = await openWithFlags(from, options, caller.output, files[0])
    if (opened.kind === 'forecaster')
      return await (await import('../forecast/use-forecaster.ts')).predictSeries(opened.model, files, options, caller.output)
    requireRows()
    return await predictRows(opened, files, options, caller)
  } catch (error) {
    throw withFlags(error)
  }
}

async function predictRows(
  opened: Opened,
  files: readonly string[],
  options: PredictFlags,
  { output, interrupts, startedMs = performance.now() }: Caller,
): Promise<Predicted> {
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
  const isShown = options.isTerminal === true && (path?.startsWith('/dev/') ?? true)
  const topLinks = options.typed.includes('top') ? options.top : undefined
  const how = { ...options, batchSize: asked.network?.batchSize, isShown, topLinks }
  let predictions: Answer[] | undefined
  const { rows, rowsOf, notes } = await showJob(opened, asked, { command: 'predict', flags: options, output, stop }, async (job) => {
    if (sink) await writeAnswers(job, files, how, sink)
    else if (draws) await (await import('../media/write-marked.ts')).writeMarked(job, files, how, path!)
    else predictions = await listAnswers(job, files, how)
    return job
  })
  for (const [file, count] of rowsOf) noteRowsRead(file, count, output)
  if (path !== undefined) stop.listen('the output', 'finishing')
  await sink?.finish()
  const result = { model: model.name, rows, predictions, ...printNotes(notes, model, output) }
  if (id !== undefined) output.note(`--keep ${id} would put that column in front, to identify the rows`)
  if (path === undefined) return result
  return { ...result, file: isAddress(path) ? path : resolve(path), seconds: (performance.now() - startedMs) / 1000 }
}

/** For boxes and masks, a folder gets pictures, unless its name has the ending of a table. */
function wantsPictures({ answerer: { inputs } }: Opened, { output = '', values }: PredictFlags): boolean {
  const findsPlaces = inputs.kind === 'files' && inputs.media.input.kind === 'image' && inputs.media.target !== undefined
  return findsPlaces && !values && output.endsWith('/') && extname(output) === ''
}

/** A column that would identify the rows of an output file. If the input cannot be read, the reader of its rows says why. */
async function likelyId({ answerer: { inputs } }: Opened, files: readonly string[], options: PredictFlags): Promise<string | undefined> {
  if (options.output === undefined || options.keep || options.keepAll || inputs.kind !== 'columns') return undefined
  return idColumn(files[0]!, inputs.like, rowOptions(options)).catch(() => undefined)
}

function printedTable(output: Reporter, { print, exact, keepAll = false }: PredictFlags): TableFile | undefined {
  if (!print) return undefined
  const file = fileInto((lines) => lines.length > 0 && print(lines.toString().slice(0, -1)))
  return new TableFile(file, { format: 'csv', exact, isPrinted: true, hasHeader: keepAll }, output)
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
