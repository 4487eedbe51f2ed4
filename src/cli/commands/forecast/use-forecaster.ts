/** `tutti predict` and `tutti evaluate` for a saved forecaster. */
import { resolve } from 'node:path'
import type { Command } from 'commander'
import { ConfigError } from '../../../base/errors.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { present } from '../../../base/present.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { findReader } from '../../../data/readers/find-reader.ts'
import type { Forecaster, ForecastRow } from '../../../estimators/forecast/forecaster.ts'
import { usualLevel } from '../../../estimators/forecast/intervals.ts'
import { readUserFile } from '../../files/load-data.ts'
import { commonType, typeOfField } from '../../tables/cell-types.ts'
import { type Column, distinctColumns } from '../../tables/columns.ts'
import { openTableFile } from '../../tables/table-file.ts'
import { csvEncoder } from '../../tables/text-encoders.ts'
import type { CommandContext } from '../../terminal/context.ts'
import type { Output } from '../../terminal/output.ts'
import { refuseTyped } from './refuse-typed.ts'
import type { FileReading } from '../../../estimators/predict/file-reading.ts'
import { answerBlock, answerer, notesFor, type SeriesInputs } from '../../../nn/inference/answerer.ts'
import { printNotes } from '../predict/print-notes.ts'
import type { RowNotes } from '../../../data/preprocessing/row-notes.ts'
import { columnPlaces } from '../../../data/preprocessing/column-places.ts'
import { headerOf } from '../../../estimators/predict/kept-columns.ts'
import { hasRecords, seriesRecords } from '../../../estimators/predict/record-blocks.ts'
import { withTableFlagsIn } from '../../options/table-flags.ts'

const accepted = ['output', 'out', 'exact', 'json', 'horizon', 'level', 'chart', 'target', 'decimal', 'missingValues']

async function readHistory(model: Forecaster, file: string, flags: FileReading, notes: RowNotes, output: Output): Promise<Dataset> {
  const { dates, textKeys } = model.setup
  const { decimal, missingValues } = flags
  if ((flags.target ?? model.setup.target) === model.setup.target && (await hasRecords(file)))
    return (await seriesRecords(file, model[answerer]().inputs as SeriesInputs, flags, notes).catch((error: unknown) =>
      Promise.reject(withTableFlagsIn(error)),
    )) as Dataset
  // If the header cannot be read, the reader below says why.
  const header = await headerOf(file, {}).catch(() => [])
  const inFile = (name: string): string => header[columnPlaces(header, [{ name }])[0]!]?.name ?? name
  const target = flags.target ?? inFile(model.setup.target)
  const { options } = await findReader(file)
  const asInTraining = {
    dtype: 'float64' as const,
    ...('dates' in options && (dates === 'day' || dates === 'month') && { dates }),
    ...('categorical' in options && textKeys.length > 0 && { categorical: [textKeys.map(inFile)] }),
  }
  const given = present({ decimal, missingValues: missingValues && [[...missingValues]] })
  const rows = await readUserFile(file, { target, task: 'values', ...asInTraining, ...given }, output).catch((error: unknown) => {
    if (error instanceof Error && /unknown column|no rows/.test(error.message))
      error.message += shownText(`; the file must have known values of ${target}, because future times need no file`)
    throw error
  })
  return { ...rows, targetName: model.setup.target }
}

/** Continues the series, after the newer rows of a file if there is one. */
export async function printForecast(
  model: Forecaster,
  files: readonly string[],
  command: Command,
  { output }: CommandContext,
): Promise<void> {
  refuseTyped(command, (name) => !accepted.includes(name))
  const flags = command.opts<FileReading & { output?: string; exact?: boolean; horizon?: number; level?: number; chart?: string }>()
  const { horizon, level = usualLevel, chart, exact } = flags
  if (files.length > 1) throw new ConfigError("predict: a forecast reads one table — expected one file, or a pattern such as 'new/*.csv'")
  if (chart !== undefined && !/\.svg$/i.test(chart)) throw new ConfigError(`--chart: unknown format — expected an .svg file, got ${chart}`)
  const notes = notesFor(model[answerer]())
  const history = files.length > 0 ? await readHistory(model, files[0]!, flags, notes, output) : undefined
  const { forecasts } = await answerBlock(model[answerer](), history ?? { rows: 0, values: [] }, { forecast: { horizon, level } }, notes)
  const predictions = forecasts as readonly ForecastRow[]
  model.onNote = (text) => notes.say(text)
  if (chart !== undefined) replaceFile(chart, new TextEncoder().encode(await model.chart({ history, horizon, level })))
  const { by, time, timeline } = model.setup
  const dateType = predictions.map((row) => typeOfField(String(row.time), '.')).reduce(commonType)
  const columns = distinctColumns([
    ...by.map((name): Column => ({ name, type: 'text' })),
    { name: time, type: timeline.unit === 'number' ? 'number' : dateType },
    ...['forecast', 'lower', 'upper'].map((name): Column => ({ name, type: 'number' })),
  ])
  const rounded = (value: number): number => Number(value.toPrecision(9))
  const rows = predictions.map((row) => [
    ...by.map((name) => row.group![name]),
    row.time,
    ...[row.forecast, row.lower, row.upper].map(rounded),
  ])
  const result = { model: 'Forecaster', rows: rows.length, level, chart, ...printNotes(notes, model[answerer](), output) }
  if (flags.output === undefined)
    return output.result({ ...result, predictions }, () => String(csvEncoder(columns, { exact, isPrinted: true }).add(rows)).trimEnd())
  await using file = await openTableFile(flags.output, output, { exact })
  await file.write(columns, rows)
  await file.finish()
  output.result({ ...result, file: resolve(file.path) }, () => `${file.path}: ${counted(rows.length, 'forecast')}`)
}

/** Scores the later rows of a file, and writes the page `report`. */
export async function evaluateForecast(model: Forecaster, file: string, report: string, command: Command, output: Output): Promise<void> {
  refuseTyped(command, (name) => !accepted.includes(name))
  const notes = notesFor(model[answerer]())
  const history = await readHistory(model, file, command.opts(), notes, output)
  model.onNote = (text) => notes.say(text)
  const { report: page, ...scores } = await model.evaluate(history)
  const said = printNotes(notes, model[answerer](), output)
  replaceFile(report, new TextEncoder().encode(page))
  const text = `${scores.verdict.headline}\n${scores.verdict.text.replaceAll('. ', '.\n')}\n\nreport    ${report}`
  output.result({ model: 'Forecaster', task: 'forecast', target: model.setup.target, ...scores, notes: said.notes, report }, () => text)
}
