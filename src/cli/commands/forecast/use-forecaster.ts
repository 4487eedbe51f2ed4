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
import type { Forecaster } from '../../../estimators/forecast/forecaster.ts'
import { usualLevel } from '../../../estimators/forecast/intervals.ts'
import { forecastImage } from '../../../estimators/forecast/report.ts'
import { readUserFile } from '../../files/load-data.ts'
import { commonType, typeOfField } from '../../tables/cell-types.ts'
import { type Column, distinctColumns } from '../../tables/columns.ts'
import { openTableFile } from '../../tables/table-file.ts'
import { csvEncoder } from '../../tables/text-encoders.ts'
import type { CommandContext } from '../../terminal/context.ts'
import type { Output } from '../../terminal/output.ts'
import type { ReadingFlags } from '../predict/reading-flags.ts'
import { refuseTyped } from './refuse-typed.ts'

const accepted = ['output', 'out', 'exact', 'json', 'horizon', 'level', 'chart', 'target', 'decimal', 'missingValues']

async function readHistory(model: Forecaster, file: string, flags: ReadingFlags, output: Output): Promise<Dataset> {
  const { dates, textKeys } = model.setup
  const { target = model.setup.target, decimal, missingValues } = flags
  const { options } = await findReader(file)
  const asInTraining = {
    dtype: 'float64' as const,
    ...('dates' in options && (dates === 'day' || dates === 'month') && { dates }),
    ...('categorical' in options && textKeys.length > 0 && { categorical: [[...textKeys]] }),
  }
  const given = present({ decimal, missingValues: missingValues && [[...missingValues]] })
  model.onNote = (text) => output.note(shownText(text))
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
  const flags = command.opts<ReadingFlags & { output?: string; exact?: boolean; horizon?: number; level?: number; chart?: string }>()
  const { horizon, level = usualLevel, chart, exact } = flags
  if (files.length > 1) throw new ConfigError("predict: a forecast reads one table — expected one file, or a pattern such as 'new/*.csv'")
  if (chart !== undefined && !/\.svg$/i.test(chart)) throw new ConfigError(`--chart: unknown format — expected an .svg file, got ${chart}`)
  const history = files.length > 0 ? await readHistory(model, files[0]!, flags, output) : undefined
  const future = await model.continued({ history, horizon, level })
  if (chart !== undefined) replaceFile(chart, new TextEncoder().encode(forecastImage(future, model.setup, level)))
  const [predictions, { by, time, timeline }] = [model.rowsOf(future), model.setup]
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
  const result = { model: 'Forecaster', rows: rows.length, level, chart }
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
  const { report: page, ...scores } = await model.evaluate(await readHistory(model, file, command.opts(), output))
  replaceFile(report, new TextEncoder().encode(page))
  const text = `${scores.verdict.headline}\n${scores.verdict.text.replaceAll('. ', '.\n')}\n\nreport    ${report}`
  output.result({ model: 'Forecaster', task: 'forecast', target: model.setup.target, ...scores, report }, () => text)
}
