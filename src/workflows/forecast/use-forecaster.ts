/** Predicts and evaluates with a saved forecaster. */
import { resolve } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { Forecaster, ForecastRow } from '../../estimators/forecast/forecaster.ts'
import { usualLevel } from '../../estimators/forecast/intervals.ts'
import { hasNumberTimes } from '../../estimators/forecast/new-rows.ts'
import { commonType, typeOfField } from '../../data/tables/cell-types.ts'
import { type Column, distinctColumns } from '../../data/tables/columns.ts'
import { openTableFile } from '../../data/tables/table-file.ts'
import { csvText } from '../../data/tables/text-encoders.ts'
import { type FileReading, layoutFlags } from '../predict/file-reading.ts'
import { answerBlock, answerer, notesFor, type SeriesInputs } from '../../nn/inference/answerer.ts'
import { printNotes } from '../predict/print-notes.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { readSeriesFiles } from '../predict/series-files.ts'
import { withTableFlagsIn } from '../read/table-flags.ts'
import type { EvaluateFlags, Evaluation } from '../evaluate/evaluation.ts'
import type { Predicted, PredictFlags } from '../predict/predict-files.ts'
import type { Reporter } from '../caller.ts'
import { refuseOthers } from '../flags.ts'

const ofReading = ['target', 'decimal', 'missingValues', 'delimiter', 'query', ...layoutFlags]
const accepted = ['output', 'out', 'exact', 'horizon', 'level', 'chart', ...ofReading]

function readHistory(model: Forecaster, files: readonly string[], flags: FileReading, notes: RowNotes): Promise<Dataset | undefined> {
  return readSeriesFiles(files, model[answerer]().inputs as SeriesInputs, model.setup.target, flags, notes).catch((error: unknown) =>
    Promise.reject(withTableFlagsIn(error)),
  )
}

/** Continues the series, after the newer rows of the files. */
export async function predictSeries(
  model: Forecaster,
  files: readonly string[],
  flags: PredictFlags,
  output: Reporter,
): Promise<Predicted> {
  refuseOthers('predict', flags, accepted, 'a forecast')
  const { horizon, level = usualLevel, chart, exact } = flags
  if (chart !== undefined && !/\.svg$/i.test(chart)) throw new ConfigError(`--chart: unknown format — expected an .svg file, got ${chart}`)
  const notes = notesFor(model[answerer]())
  const history = await readHistory(model, files, flags, notes)
  const { forecasts } = await answerBlock(model[answerer](), history ?? { rows: 0, values: [] }, { forecast: { horizon, level } }, notes)
  const predictions = forecasts as readonly ForecastRow[]
  model.onNote = (text) => notes.say(text)
  if (chart !== undefined) replaceFile(chart, new TextEncoder().encode(await model.chart({ history, horizon, level })))
  const { by, time, timeParts, timeline } = model.setup
  const dateType = predictions.length > 0 ? predictions.map((row) => typeOfField(String(row.time), '.')).reduce(commonType) : 'text'
  const columns = distinctColumns([
    ...by.map((name): Column => ({ name, type: 'text' })),
    { name: timeParts ? 'time' : time, type: hasNumberTimes(timeline) ? 'number' : dateType },
    ...['forecast', 'lower', 'upper'].map((name): Column => ({ name, type: 'number' })),
  ])
  const rounded = (value: number): number => Number(value.toPrecision(9))
  const rows = predictions.map((row) => [
    ...by.map((name) => row.group![name]),
    row.time,
    ...[row.forecast, row.lower, row.upper].map(rounded),
  ])
  const result = { model: 'Forecaster', rows: rows.length, level, chart, ...printNotes(notes, model[answerer](), output) }
  if (flags.output === undefined) {
    flags.print?.(csvText(columns, rows, { exact, isPrinted: true }).trimEnd())
    return { ...result, predictions }
  }
  await using file = await openTableFile(flags.output, output, { exact })
  await file.write(columns, rows)
  await file.finish()
  return { ...result, file: resolve(flags.output) }
}

/** Scores the later rows of a file, and writes the page `report`. */
export async function evaluateForecast(
  model: Forecaster,
  file: string,
  report: string,
  flags: EvaluateFlags,
  output: Reporter,
): Promise<Evaluation> {
  refuseOthers('evaluate', flags, accepted, 'a forecast')
  const notes = notesFor(model[answerer]())
  const history = await readHistory(model, [file], flags, notes)
  if (!history) throw new DataError(`evaluate: ${file} has no rows — expected the values since the fit`)
  model.onNote = (text) => notes.say(text)
  const { report: page, ...scores } = await model.evaluate(history)
  const said = printNotes(notes, model[answerer](), output)
  replaceFile(report, new TextEncoder().encode(page))
  const facts = { model: 'Forecaster', task: 'forecast', target: model.setup.target, ...scores, notes: said.notes, report }
  return {
    facts: () => facts,
    lead: `${scores.verdict.headline}\n${scores.verdict.text.replaceAll('. ', '.\n')}`,
    lines: [['report', report]],
  }
}
