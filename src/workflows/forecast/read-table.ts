/** Prepares a table for the fit of a forecaster. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { sumOf } from '../../base/sums.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { looseName } from '../../data/preprocessing/column-places.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { endTime } from '../../data/series/extend-series.ts'
import { type Holidays, holidaysOf } from '../../data/series/holidays.ts'
import { channelNames, knownColumn } from '../../data/series/known-columns.ts'
import { nameOf, type Series } from '../../data/series/points.ts'
import { regularSeries } from '../../data/series/regular-series.ts'
import { namedColumn } from '../../data/series/series-columns.ts'
import { timeNames } from '../../data/series/time-column.ts'
import { lastPositionAt, seasonsOf, stepDays, stepText, type Timeline, timeAt } from '../../data/series/timeline.ts'
import type { ForecastOptions } from './forecast-options.ts'
import type { Frame } from '../../estimators/forecast/past.ts'
import type { Reading } from '../../estimators/forecast/setup.ts'
import { rulesOfFit } from '../fit/fit-state.ts'
import { endText, latestOf } from '../../estimators/forecast/future-steps.ts'

export interface SeriesTable {
  readonly series: readonly Series[]
  /** It has only the seasons that follow from the calendar. */
  readonly frame: Frame & Reading
  readonly notes: readonly string[]
}

export async function readTable(table: Dataset, options: ForecastOptions): Promise<SeriesTable> {
  const { horizon, holidays, min, max } = options
  const ofColumns: string[] = []
  const reading = readingOf(table, options, ofColumns)
  const { knownColumns, gaps } = reading
  const onDoubt = rulesOfFit(options.resume).isLenient ? () => {} : undefined
  const { timeline, series, notes } = regularSeries(table, { ...options, gaps, onDoubt }, knownColumns)
  const frame = {
    ...reading,
    timeline,
    horizon,
    seasons: seasonsOf(timeline),
    ...(knownColumns.length > 0 && { known: knownColumns.flatMap(channelNames) }),
    ...(holidays !== undefined && { holidays: await holidaysFor(holidays, series, timeline) }),
    ...((min ?? max) !== undefined && { bounds: present({ min, max }) }),
  }
  return { series, frame, notes: [...notes.map(withAdvice), ...ofColumns, ...notesOf(series, timeline, options)] }
}

function readingOf(dataset: Dataset, options: ForecastOptions, notes: string[]): Reading {
  const { time, duplicates, gaps = duplicates === 'sum' ? 'zero' : 'unknown' } = options
  const { targetName: target = 'target', decimal, missingTexts: missing } = dataset
  const table = tableOf(dataset)
  const [by, known, timeParts] = [[options.by ?? []].flat(), [options.known ?? []].flat(), timeNames(table, time)]
  const used = [...timeParts, ...by, target, ...known].map(looseName)
  const twice = known.find((name) => used.indexOf(looseName(name)) !== used.lastIndexOf(looseName(name)))
  if (twice !== undefined) throw new ConfigError(`known: column ${twice} is already used — expected another column, such as a price`)
  const unused = listed(dataset.featureNames?.filter((name) => !used.includes(looseName(name))) ?? [])
  if (unused) notes.push(`these columns are not used: ${unused} (name those whose future values you know with --known)`)
  const keys = by.map((name) => namedColumn(table, 'by', name))
  return {
    target,
    targetFormat: present({ decimal, missing }),
    time,
    ...(timeParts.length > 1 && { timeParts }),
    by,
    dates: namedColumn(table, 'time', timeParts[0]).date,
    textKeys: by.filter((_, at) => keys[at].words?.some((word) => !/^(0|[1-9]\d{0,14})$/.test(word))),
    areKeysExact: keys.every(({ words, values }) => words?.includes('NA') || !values.includes(Number.NaN)),
    knownColumns: known.map((name) => knownColumn(table, name, notes)),
    duplicates,
    gaps,
  }
}

/** A model contains the holidays of this many days after its rows, so it needs no package to predict. */
const holidaysAhead = 3653

function holidaysFor(place: string, all: readonly Series[], timeline: Timeline): Promise<Holidays> {
  if (timeline.isTime || stepDays(timeline) > 31)
    throw new ConfigError('holidays: the times have no holidays — expected dates, with steps of at most a month (leave out the option)')
  const first = all.reduce((least, each) => Math.min(least, timeAt(each.timeline, each.start)), Infinity)
  return holidaysOf(place, first - 31, endTime(latestOf(all)) + holidaysAhead)
}

const advice = {
  averaged: 'separate several series with --by COLUMN, or add the rows with --duplicates sum',
  moved: '--step sets another step',
  'found no value': 'if no row means 0, add --gaps zero',
  'filled in 0': 'if these values are unknown, add --gaps unknown',
}

function withAdvice(note: string): string {
  const [, text] = Object.entries(advice).find(([start]) => note.startsWith(start)) ?? []
  return text ? `${note} (${text})` : note
}

function notesOf(
  all: readonly Series[],
  timeline: Timeline,
  { step, duplicates, min = -Infinity, max = Infinity }: ForecastOptions,
): string[] {
  const latest = latestOf(all)
  const ended = all.filter((each) => lastPositionAt(each.timeline, endTime(latest)) >= each.start + each.values.length).map(nameOf)
  const outside = sumOf(all.map(({ values }) => values.filter((value) => value < min || value > max).length))
  const unknown = sumOf(
    all.map(({ values, known }) => values.filter((value, at) => value && known.some((each) => Number.isNaN(each[at]))).length),
  )
  const mayBeEvents = step === undefined && duplicates === 'sum' && stepDays(timeline) < 1
  return [
    mayBeEvents && `the sums have steps of ${stepText(timeline).replace(/^\D/, 'one $&')} (for daily sums, add --step day)`,
    ended.length > 0 && `these series end before ${endText(latest)}, so their forecasts start earlier: ${listed(ended)}`,
    outside > 0 && `the series have ${counted(outside, 'value')} outside the bounds, but all forecasts stay within them`,
    unknown > 0 && `a known column is missing for ${counted(unknown, 'value')}, so the median of its latest values is assumed`,
  ].filter((note) => typeof note === 'string')
}
