import { type SplitRule, splitText } from '../model-selection/split-rule.ts'
import { keepsCopies, periodOf } from '../model-selection/split-keys.ts'
import type { Column } from '../../data/preprocessing/table.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { word } from '../../base/rng.ts'
import type { SampledColumn } from './sample.ts'
import type { Warning } from './warning.ts'

const timeName =
  /(^|[^a-z])(date|datetime|time|timestamp|ts|year|yr|quarter|month|week|day|period|created|updated)($|[^a-z])|^(t|step|tick)$/
/** Of the pairs of rows with different times, at least this fraction must be in the same order. */
const orderedShare = 0.97
const fewestPairs = 15
const pairStream = 43

/** Whether all values are seconds or milliseconds since 1970, from 1995 to 2039. */
export const areTimestamps = (values: Float64Array): boolean =>
  [1, 1000].some((unit) => values.every((value) => Number.isNaN(value) || (value >= 8e8 * unit && value < 2.2e9 * unit)))

/** The values of a column as points in time, or undefined if neither its name nor its values suggest that it has any. */
export function timesOf({ name, words, date, values }: Column): Float64Array | undefined {
  if (words) {
    return words.every((text) => periodOf(text) > 0) ? values.map((code) => periodOf(words[code] ?? '')) : undefined
  }
  const areAll = (fits: (value: number) => boolean): boolean => values.every((value) => Number.isNaN(value) || fits(value))
  const isTime =
    date !== undefined ||
    timeName.test(name.replaceAll(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()) ||
    areAll((value) => Number.isInteger(value) && value >= 1900 && value < 2100) ||
    areTimestamps(values)
  return isTime ? values : undefined
}

/** 1 if the column has times that rise from row to row, −1 if they fall, and otherwise 0. A few rows may be out of order. */
export function timeDirection(column: Column): number {
  const times = timesOf(column)
  if (!times) return 0
  let [rises, falls] = [0, 0]
  for (let row = 0; row < times.length; row++) {
    const other = word(1, pairStream, row, 0) % times.length
    const slope = (times[row] - times[other]) * (row - other)
    if (slope > 0) rises++
    else if (slope < 0) falls++
  }
  if (Math.max(rises, falls) < Math.max(fewestPairs, orderedShare * (rises + falls))) return 0
  return Math.sign(rises - falls)
}

/** Warns if the rows are ordered by time, unless the latest rows are held out. */
export function timeOrderWarnings(columns: readonly SampledColumn[], rule: SplitRule): Warning[] {
  const { kind } = rule
  if (rule.kind === 'last' && rule.time !== undefined) return []
  const directions = columns.map(timeDirection)
  const [rising, falling] = [1, -1].map((direction) => columns.find((_, at) => directions[at] === direction))
  const ordered = rising ?? falling
  if (!ordered || (rising && kind === 'last')) return []
  const later: SplitRule = {
    kind: 'last',
    share: rule.share,
    time: ordered.key,
    column: rule.column,
    ...(keepsCopies(rule) && { isDistinct: true }),
  }
  const fix = `use --split ${shellWord(splitText(later))}`
  return [timeOrderWarning(ordered.label, rising !== undefined, kind, fix)]
}

export function timeOrderWarning(column: string, rises: boolean, split: SplitRule['kind'], fix: string): Warning {
  const effect = split === 'last' ? 'the oldest rows were held out' : 'the model was fitted on rows that are later than the held-out rows'
  const message = `The rows are ordered by time (${column} ${rises ? 'rises' : 'falls'}), and ${effect}. To score predictions of the future, ${fix}.`
  return { code: 'time-order', column, message }
}
