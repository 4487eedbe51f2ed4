import { ConfigError, DataError } from '../../base/errors.ts'
import { readSaved } from '../../base/files/read-saved.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { buildFromSafetensors, decodeSafetensors, encodeSafetensors, type NamedTensor } from '../../base/files/safetensors.ts'
import { type Kind, kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { endTime } from '../../data/series/extend-series.ts'
import { idOf, type Series } from '../../data/series/points.ts'
import { lastPositionAt, textAt, type Timeline, timeAt } from '../../data/series/timeline.ts'
import { type ModelNotes, packModel, unpackModel } from '../registry.ts'
// This module registers the classes that `unpackModel` restores.
import '../pipeline.ts'
import { type Band, bandsOf, usualLevel } from './intervals.ts'
import { averaged, forecastWith, type Learner, type Member } from './members.ts'
import { endOf, isKnown, type Past, pastOf } from './past.ts'
import { type Continued, forecastImage, reportOf } from './report.ts'
import { type ForecastScores, judge } from './scores.ts'
import { type Window, windowAt } from './windows.ts'
import { type Answerer, answerer, type SeriesInputs } from '../../nn/inference/answerer.ts'
import { predictRowsOf } from '../../nn/inference/predict-rows.ts'
import type { PredictOptions, RowsToPredict } from '../../nn/inference/prediction.ts'
import { forecasterFormat } from '../../stored/forecaster.ts'
import { metadataHeadOf, upgraded } from '../../stored/format.ts'
import { endText, latestOf, nextSteps, noteWildPlans, requirePlans, type Steps } from './future-steps.ts'
import { hasNumberTimes, seriesInputs, withNewRows } from './new-rows.ts'
import { wildNotes } from './notes.ts'
import { forModels, type Setup } from './setup.ts'
import { warn } from '../../base/warn.ts'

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
  /** The values of the `known` columns for the next steps, with their times and series. A target in these rows is not used. */
  readonly future?: Dataset | readonly object[] | undefined
  /** The number of steps, at most that of the fit (default: that of the fit). */
  readonly horizon?: number | undefined
  /** The share of the true values that the intervals should contain, 0.5 to 0.99 (default: 0.8). */
  readonly level?: number | undefined
}

const table: Kind = { expected: 'a dataset from data.readFile or data.fromRecords', fits: isDataset }
const share: Kind = { expected: 'a number from 0.5 to 0.99', fits: (level) => typeof level === 'number' && level >= 0.5 && level <= 0.99 }
const anyRows: Kind = {
  expected: 'a dataset, or a list of rows',
  fits: (rows) => isDataset(rows) || (Array.isArray(rows) && rows.length > 0),
}

type Future = Required<Continued>

/** Continues time series. `autofit` with `time` and `horizon` fits one, and `load` opens a saved one. It contains its series. */
export class Forecaster {
  /** @internal */
  readonly keeps = 'the names and the history of the series'
  readonly setup: Setup
  /** Receives the remarks about new rows, such as gaps. @internal */
  onNote: (text: string) => void = warn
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
  rowsOf(future: readonly Future[]): ForecastRow[] {
    const { by, timeline } = this.setup
    return future.flatMap(({ series, origin, bands, open }) => {
      const group = by.length > 0 && { group: Object.fromEntries(by.map((name, at) => [name, series.key[at]])) }
      return open.map((step) => {
        const time = textAt(series.timeline, origin + step + 1)
        return { ...group, time: hasNumberTimes(timeline) ? Number(time) : time, ...bands[step] }
      })
    })
  }

  /** Draws the forecasts of the 12 largest series as an SVG image. */
  async chart(options: ContinueOptions = {}): Promise<string> {
    return forecastImage(await this.continued(options), this.setup, options.level ?? usualLevel)
  }

  /** The forecasts of each series. @internal */
  async continued(options: ContinueOptions = {}, onNote = this.onNote): Promise<Future[]> {
    requireOptions('forecast', options, { history: table, future: anyRows, horizon: kinds.count, level: share })
    const { history, future, horizon = this.setup.horizon, level } = options
    if (horizon > this.setup.horizon)
      throw new ConfigError(
        faultText('forecast: the horizon is too long', `at most ${this.setup.horizon}`, horizon, 'fit with a longer one'),
      )
    const known = history ? this.#extended(history, onNote) : this.#series
    const planned = future ? withNewRows(known, this.#planOf(future, onNote), this.setup, onNote, true) : known
    const { all, open } = nextSteps(planned, horizon, this.setup, onNote)
    requirePlans(all, open, this.setup, onNote)
    noteWildPlans(all, open, this.setup, onNote)
    return this.assumed(all, open, horizon, level)
  }

  /** The forecasts of the `open` steps. A known column has its usual value wherever it is not given. @internal */
  async assumed(given: readonly Series[], open: Steps, horizon = this.setup.horizon, level?: number): Promise<Future[]> {
    const all = given.map((series) => forModels(series, this.setup))
    const pasts = all.map((series) => pastOf(series, endOf(series)))
    const bands = (await this.#paths(pasts)).map((path, at) => bandsOf(pasts[at], path.slice(0, horizon), this.setup, level))
    const future = all.map((series, at) => ({ series, origin: endOf(series), bands: bands[at], open: open[at] }))
    return this.setup.gaps === 'zero' ? future.map((each) => withZeros(each, this.setup)) : future
  }

  /** Scores the rows that are later than the saved series, one horizon after the other. `report` is an HTML page. */
  async evaluate(rows: Dataset): Promise<ForecastScores & { readonly report: string }> {
    requireKind('evaluate', 'rows', table, rows)
    const { horizon, metric } = this.setup
    const saved = new Map(this.#series.map((series) => [idOf(series), series]))
    const latest = latestOf(this.#series)
    const windows: Window[] = []
    for (const series of this.#extended(rows, this.onNote).map((each) => forModels(each, this.setup))) {
      const end = lastPositionAt(series.timeline, endTime(saved.get(idOf(series)) ?? latest))
      for (let origin = end; origin < endOf(series); origin += isKnown(series, origin) ? horizon : 1)
        windows.push(...windowAt(series, origin, horizon))
    }
    if (windows.length === 0)
      throw new DataError(`evaluate: no row can be scored — expected the times right after ${endText(latest)}, where the fit ended`)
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
      inputs: seriesInputs(this.setup, latestOf(this.#series)),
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
    for (const [at, { values, known }] of this.#series.entries()) {
      tensors[`series.${at}`] = { shape: [values.length], values: values.slice() }
      for (const [channel, own] of known.entries()) tensors[`known.${at}.${channel}`] = { shape: [own.length], values: own.slice() }
    }
    const timelines = [...new Set(this.#series.map(({ timeline }) => timeline))]
    const series = this.#series.map(({ key, start, timeline }) => ({ key, start, timeline: timelines.indexOf(timeline) }))
    const members = this.#members.map(({ name, learner }, at) => ({ name, notes: learner && packModel(learner, at, tensors) }))
    const content: Content = { setup: this.setup, members, series, timelines }
    replaceFile(
      path,
      encodeSafetensors(tensors, { ...metadataHeadOf(forecasterFormat), estimator: 'Forecaster', forecaster: JSON.stringify(content) }),
    )
  }

  /** @internal */
  static read(path: string): Forecaster {
    const bytes = readSaved(path)
    return buildFromSafetensors(bytes, path, (metadata) => {
      const { forecaster } = upgraded(forecasterFormat, metadata, path)
      const { tensors } = decodeSafetensors(bytes, path)
      const { setup, members, series, timelines } = JSON.parse(forecaster) as Content
      return new Forecaster(
        setup,
        members.map(({ name, notes }, at) => ({ name, learner: notes && (unpackModel(notes, at, tensors, path) as Learner) })),
        series.map(({ key, start, timeline }, at) => ({
          key,
          start,
          timeline: timelines[timeline],
          values: tensors[`series.${at}`].values as Float64Array,
          known: (setup.known ?? []).map((_, channel) => tensors[`known.${at}.${channel}`].values as Float64Array),
        })),
      )
    })
  }

  async #paths(pasts: readonly Past[]): Promise<number[][]> {
    return averaged(await Promise.all(this.#members.map((member) => forecastWith(member, pasts, this.setup))))
  }

  #extended(rows: Dataset, onNote: (text: string) => void): Series[] {
    const all = withNewRows(this.#series, rows, this.setup, onNote)
    const ends = new Map(this.#series.map((series) => [idOf(series), endTime(series)]))
    const isNew = (series: Series, position: number): boolean => timeAt(series.timeline, position) > (ends.get(idOf(series)) ?? -Infinity)
    const longer = all.filter((series) => endTime(series) !== ends.get(idOf(series))).map((series) => forModels(series, this.setup))
    for (const note of wildNotes(longer, this.setup, isNew)) onNote(note)
    return all
  }

  #planOf(future: Dataset | readonly object[], onNote: (text: string) => void): Dataset {
    if (!this.setup.known)
      throw new ConfigError('forecast: future does not apply, because the model has no known columns (fit it with known)')
    if (isDataset(future)) return future
    const notes = new RowNotes()
    const plan = (this[answerer]().inputs as SeriesInputs).datasetOf(future, notes)
    for (const line of notes.lines()) onNote(line)
    return plan
  }
}

/** If no row means 0, so does a closed day. */
function withZeros(future: Future, { bounds: { min = 0, max = Infinity } = {} }: Setup): Future {
  const zero = Math.min(max, Math.max(min, 0))
  const bands = future.bands.map((band, step) => (future.open.includes(step) ? band : { forecast: zero, lower: zero, upper: zero }))
  return { ...future, bands, open: [...bands.keys()] }
}

/** The metadata of a saved forecaster. */
interface Content {
  readonly setup: Setup
  readonly members: readonly { readonly name: string; readonly notes: ModelNotes | undefined }[]
  /** `timeline` is a position in `timelines`. */
  readonly series: readonly (Pick<Series, 'key' | 'start'> & { readonly timeline: number })[]
  readonly timelines: readonly Timeline[]
}
