import { ConfigError, DataError } from '../../base/errors.ts'
import { readSaved } from '../../base/files/read-saved.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { buildFromSafetensors, decodeSafetensors, encodeSafetensors, type NamedTensor } from '../../base/files/safetensors.ts'
import { type Kind, kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import type { DateOrder } from '../../data/dates/date-text.ts'
import { regularSeries } from '../../data/series/regular-series.ts'
import { textAt } from '../../data/series/timeline.ts'
import { type ModelNotes, packModel, unpackModel } from '../registry.ts'
// This module registers the classes that `unpackModel` restores.
import '../pipeline.ts'
import { type Band, bandsOf, type Calibration, usualLevel } from './intervals.ts'
import { averaged, forecastWith, type Learner, type Member } from './members.ts'
import { endOf, type Frame, isKnown, latestEnd, type Past, pastOf, type Series } from './past.ts'
import { type Continued, forecastImage, reportOf } from './report.ts'
import { type Errors, type ForecastScores, judge } from './scores.ts'
import { type Window, windowAt } from './windows.ts'
import { type Answerer, answerer, type SeriesInputs } from '../../nn/inference/answerer.ts'
import { predictRowsOf } from '../../nn/inference/predict-rows.ts'
import type { PredictOptions, RowsToPredict } from '../../nn/inference/prediction.ts'
import { namedColumns } from '../../data/preprocessing/column-block.ts'
import { fromRecords } from '../../data/convert/from-records.ts'
import { present } from '../../base/present.ts'

/** The columns and the settings of a forecaster. */
export interface Setup extends Frame, Calibration {
  readonly target: string
  readonly time: string
  readonly by: readonly string[]
  /** The format of the dates in training, because a few new dates may be ambiguous. */
  readonly dates: DateOrder | undefined
  /** The columns of `by` that had text, because a few new keys such as 007 may look like numbers. */
  readonly textKeys: readonly string[]
  readonly duplicates: 'mean' | 'sum' | undefined
  readonly metric: keyof Errors
}

/** One future value of one series. */
export interface ForecastRow extends Band {
  /** The value of each column of `by`, if there are any. */
  readonly group?: Readonly<Record<string, string>>
  /** A date in the format of the table, or a number if the times are numbers. */
  readonly time: string | number
}

/** Options of {@link Forecaster.forecast}. */
export interface ContinueOptions {
  /** Newer rows. They extend or correct the saved series, and may start new ones. The model does not keep them (default: none). */
  readonly history?: Dataset | undefined
  /** The number of steps, at most that of the fit (default: that of the fit). */
  readonly horizon?: number | undefined
  /** The share of the true values that the intervals should contain, 0.5 to 0.99 (default: 0.8). */
  readonly level?: number | undefined
}

const table: Kind = { expected: 'a dataset from data.readFile or data.fromRecords', fits: isDataset }
const share: Kind = { expected: 'a number from 0.5 to 0.99', fits: (level) => typeof level === 'number' && level >= 0.5 && level <= 0.99 }
const idOf = ({ key }: Series): string => JSON.stringify(key)

/** Continues time series. `autofit` with `time` and `horizon` fits one, and `load` opens a saved one. It contains its series. */
export class Forecaster {
  readonly setup: Setup
  /** Receives the remarks about new rows, such as gaps. @internal */
  onNote = (text: string): void => process.emitWarning(text, 'TuttiWarning')
  readonly #members: readonly Member[]
  readonly #series: readonly Series[]
  #answerer: Answerer | undefined

  /** @internal */
  constructor(setup: Setup, members: readonly Member[], series: readonly Series[]) {
    this.setup = setup
    this.#members = members
    this.#series = series
  }

  /** Forecasts the steps after the last value of each series. The rows are ordered by series, and then by time. */
  async forecast(options: ContinueOptions = {}): Promise<ForecastRow[]> {
    return this.rowsOf(await this.continued(options))
  }

  /** @internal */
  rowsOf(future: readonly Continued[]): ForecastRow[] {
    const { by, timeline } = this.setup
    return future.flatMap(({ series, origin, bands }) => {
      const group = by.length > 0 && { group: Object.fromEntries(by.map((name, at) => [name, series.key[at]])) }
      return bands.map((band, step) => {
        const time = textAt(timeline, origin + step + 1)
        return { ...group, time: timeline.unit === 'number' ? Number(time) : time, ...band }
      })
    })
  }

  /** Draws the forecasts of the 12 largest series as an SVG image. */
  async chart(options: ContinueOptions = {}): Promise<string> {
    return forecastImage(await this.continued(options), this.setup, options.level ?? usualLevel)
  }

  /** The forecasts of each series. @internal */
  async continued(options: ContinueOptions = {}, onNote = this.onNote): Promise<Continued[]> {
    requireOptions('forecast', options, { history: table, horizon: kinds.count, level: share })
    const { history, horizon = this.setup.horizon, level } = options
    if (horizon > this.setup.horizon)
      throw new ConfigError(
        faultText('forecast: the horizon is too long', `at most ${this.setup.horizon}`, horizon, 'fit with a longer one'),
      )
    const all = history ? this.#extended(history, onNote) : this.#series
    const pasts = all.map((series) => pastOf(series, endOf(series)))
    const bands = (await this.#paths(pasts)).map((path, at) => bandsOf(pasts[at], path.slice(0, horizon), this.setup, level))
    return all.map((series, at) => ({ series, origin: endOf(series), bands: bands[at] }))
  }

  /** Scores the rows that are later than the saved series, one horizon after the other. `report` is an HTML page. */
  async evaluate(rows: Dataset): Promise<ForecastScores & { readonly report: string }> {
    requireKind('evaluate', 'rows', table, rows)
    const { horizon, timeline, metric } = this.setup
    const ends = new Map(this.#series.map((series) => [idOf(series), endOf(series)]))
    const end = latestEnd(this.#series)
    const windows: Window[] = []
    for (const series of this.#extended(rows, this.onNote))
      for (let origin = ends.get(idOf(series)) ?? end; origin < endOf(series); origin += isKnown(series, origin) ? horizon : 1)
        windows.push(...windowAt(series, origin, horizon))
    if (windows.length === 0)
      throw new DataError(`evaluate: no row can be scored — expected the times after ${textAt(timeline, end)}, where the fit ended`)
    const paths = await this.#paths(windows)
    const scores = judge(windows, paths, this.setup, metric)
    return { ...scores, report: reportOf(this.setup, scores, windows, paths) }
  }

  /** Like {@link forecast} with `history`, in the form in which all models answer. Without rows, it continues the saved series. */
  predictRows(history: RowsToPredict = [], options: PredictOptions = {}): Promise<(ForecastRow & { readonly prediction: number })[]> {
    return predictRowsOf(this, history, options) as Promise<(ForecastRow & { readonly prediction: number })[]>
  }

  /** @internal */
  [answerer](): Answerer {
    this.#answerer ??= {
      name: 'Forecaster',
      inputs: seriesInputs(this.setup),
      task: 'forecast',
      target: this.setup.target,
      answer: async (block, options, notes) => {
        const history = ('given' in block ? block.given : block.rows > 0 ? block : undefined) as Dataset | undefined
        const forecasts = this.rowsOf(await this.continued({ ...options.forecast, history }, (text) => notes.say(text)))
        return { rows: forecasts.length, values: forecasts.map(({ forecast }) => forecast), forecasts }
      },
    }
    return this.#answerer
  }

  /** Does nothing, because the model has no native memory. */
  async close(): Promise<void> {}

  async [Symbol.asyncDispose](): Promise<void> {}

  /** Saves the model and its series as a safetensors file. */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    if (/\.onnx$/i.test(path)) throw new ConfigError('save: a forecaster cannot be written as ONNX — expected a .safetensors file')
    const tensors: Record<string, NamedTensor> = {}
    for (const [at, { values }] of this.#series.entries()) tensors[`series.${at}`] = { shape: [values.length], values: values.slice() }
    const members = this.#members.map(({ name, learner }, at) => ({ name, notes: learner && packModel(learner, at, tensors) }))
    const content: Content = { setup: this.setup, members, series: this.#series.map(({ key, start }) => ({ key, start })) }
    replaceFile(path, encodeSafetensors(tensors, { estimator: 'Forecaster', content: JSON.stringify(content) }))
  }

  /** @internal */
  static read(path: string): Forecaster {
    const bytes = readSaved(path)
    return buildFromSafetensors(bytes, path, (metadata) => {
      const { tensors } = decodeSafetensors(bytes, path)
      const { setup, members, series } = JSON.parse(metadata['content']) as Content
      return new Forecaster(
        setup,
        members.map(({ name, notes }, at) => ({ name, learner: notes && (unpackModel(notes, at, tensors, path) as Learner) })),
        series.map((each, at) => ({ ...each, values: tensors[`series.${at}`].values as Float64Array })),
      )
    })
  }

  async #paths(pasts: readonly Past[]): Promise<number[][]> {
    return averaged(await Promise.all(this.#members.map((member) => forecastWith(member, pasts, this.setup))))
  }

  #extended(rows: Dataset, onNote: (text: string) => void): Series[] {
    const { target } = this.setup
    if ((rows.targetName ?? target) !== target)
      throw new DataError(faultText('forecast: the rows have another target', target, rows.targetName!, 'set target when you read them'))
    const { series, notes } = regularSeries(rows, this.setup)
    const all = new Map(this.#series.map((each) => [idOf(each), each]))
    const unseen = series.filter((each) => !all.has(idOf(each))).map(({ key }) => key.join(' '))
    const isLate = series.some((each) => each.start > endOf(all.get(idOf(each)) ?? each) + 1)
    for (const { kind, text } of rows.assumed ?? []) if (kind === 'unlabelled') onNote(text)
    for (const note of notes) onNote(note)
    if (unseen.length > 0) onNote(`these series are new to the model: ${listed(unseen)}`)
    if (isLate) onNote('there is a gap between the saved series and the new rows (pass all rows since the fit)')
    for (const each of series) all.set(idOf(each), joined(all.get(idOf(each)) ?? each, each))
    return [...all.values()]
  }
}

function seriesInputs({ by, time, target, textKeys, dates, timeline }: Setup): SeriesInputs {
  const isText = (name: string): boolean => textKeys.includes(name) || (name === time && timeline.unit !== 'number')
  const order = (dates === 'day' || dates === 'month') && { dates }
  return {
    kind: 'series',
    like: namedColumns([...by, time, target].map((name) => (isText(name) ? { name, words: [] } : { name }))),
    datasetOf(records, { decimal, missingValues }) {
      const given = present({ decimal, missingValues: missingValues && ['', ...missingValues] })
      return fromRecords(records, {
        target,
        task: 'regression',
        dtype: 'float64',
        detect: 'full',
        unlabelled: 'drop',
        categorical: [...textKeys],
        ...order,
        ...given,
      })
    },
  }
}

/** The metadata of a saved forecaster. */
interface Content {
  readonly setup: Setup
  readonly members: readonly { readonly name: string; readonly notes: ModelNotes | undefined }[]
  readonly series: readonly Omit<Series, 'values'>[]
}

/** Where both have a value, the newer one counts. */
function joined(older: Series, newer: Series): Series {
  const start = Math.min(older.start, newer.start)
  const length = Math.max(endOf(older), endOf(newer)) - start + 1
  if (length > older.values.length + newer.values.length + 1e6)
    throw new DataError('forecast: the new rows are over a million steps from the saved series — expected times that continue them')
  const valueAt = (at: number): number => (isKnown(newer, at) ? newer.values[at - newer.start] : older.values[at - older.start])
  return { key: older.key, start, values: Float64Array.from({ length }, (_, at) => valueAt(start + at) ?? Number.NaN) }
}
