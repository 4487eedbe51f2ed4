import type { DateOrder } from '../../data/dates/date-text.ts'
import type { ColumnInfo } from '../../data/preprocessing/table.ts'
import type { Extension } from '../../data/series/extend-series.ts'
import { filledChannel, type KnownColumn } from '../../data/series/known-columns.ts'
import type { Series as GivenSeries } from '../../data/series/points.ts'
import { seasonsOf } from '../../data/series/timeline.ts'
import type { Calibration } from './intervals.ts'
import type { Frame, Series } from './past.ts'
import type { Errors } from './scores.ts'

/** The rules by which a forecaster reads rows. */
export interface Reading extends Pick<Extension, 'keepsTimeline'> {
  readonly target: string
  readonly targetFormat: Pick<ColumnInfo, 'decimal' | 'missing'>
  readonly time: string
  /** The columns that `time` joins, if there are several. */
  readonly timeParts?: readonly string[]
  readonly by: readonly string[]
  /** The format of the dates in training, because a few new dates may be ambiguous. */
  readonly dates: DateOrder | undefined
  /** The columns of `by` that had more than plain integers, so that 007 and 7 are different keys. */
  readonly textKeys: readonly string[]
  /** Whether a key such as NA has kept its text. */
  readonly areKeysExact: boolean
  readonly knownColumns: readonly KnownColumn[]
  readonly duplicates: 'mean' | 'sum' | undefined
  readonly gaps: 'unknown' | 'zero'
}

/** The columns and the settings of a forecaster. */
export interface Setup extends Reading, Frame, Calibration {
  readonly metric: keyof Errors
}

/** Gives a series its seasons, and a value of each known column for every step up to the end of the horizon. */
export function forModels(series: GivenSeries, frame: Frame & Pick<Reading, 'knownColumns'>): Series {
  const usual = frame.knownColumns.flatMap((column) => column.usual)
  const own = seasonsOf(series.timeline)
  return {
    ...series,
    seasons: own.length > 0 || seasonsOf(frame.timeline).length > 0 ? own : frame.seasons,
    known: series.known.map((channel, at) => filledChannel(channel, series.values.length + frame.horizon, usual[at])),
  }
}
