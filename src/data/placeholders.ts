/** Finds numbers such as −999 that stand for a missing value. */
import { DataError } from '../base/errors.ts'
import { faultText } from '../base/text/fault-text.ts'
import { shellWord } from '../base/text/shell-word.ts'

/** A placeholder is further from the other values than this many widths of their range. */
const farWidths = 5
/** A range says little unless it has this many different values. */
const fewestValues = 10

const asWritten = (value: number): number => Number(value.toPrecision(7))

export const areNines = (value: number): boolean => /^(-99|-?9{3,})(\.9+)?$/.test(String(asWritten(value)))

/** A repeated number of nines that a wide gap separates from many other values. Without the gap, it may be a true limit, such as of an income. */
export function placeholderIn(values: Float64Array): number | undefined {
  let least = Number.POSITIVE_INFINITY
  let most = Number.NEGATIVE_INFINITY
  for (const value of values) {
    if (value < least) least = value
    if (value > most) most = value
  }
  for (const end of [least, most]) {
    if (!areNines(end)) continue
    const others = values.filter((value) => value !== end && !Number.isNaN(value)).sort()
    if (values.indexOf(end) === values.lastIndexOf(end) || new Set(others).size < fewestValues) continue
    const [low, high] = [others[0], others.at(-1)!]
    if (Math.max(low - end, end - high) > farWidths * (high - low)) return asWritten(end)
  }
  return undefined
}

export function placeholderFault(column: string, value: number, isTarget: boolean): DataError {
  const keeps = isTarget ? '--missing-values NA' : `--numeric ${shellWord(column)}`
  const fix = `--missing-values=${value},NA reads it as missing, and ${keeps} keeps it`
  return new DataError(faultText(`data: ${column} seems to have a placeholder`, 'values near the others', `${value} in several rows`, fix))
}
