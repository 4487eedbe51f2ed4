import type { RowRules } from '../row-rules.ts'
import { ignoresCase, type Table } from './table.ts'
import { countBelow } from '../../base/count-below.ts'
import { sortedFinite } from '../../base/sorted-finite.ts'
import { personalValues } from './persons.ts'

/** Sites have withheld their rare values already, and the rows that stand in for theirs have no true counts. */
export const hidesRowsOf = ({ columns }: Table, { hidesRows }: RowRules): boolean => hidesRows && !ignoresCase(columns)

/** The fewest rows of a value that may be saved. Two rows may be one that the table has twice, so many values need three. */
export const fewestRowsOf = (numValues: number): number => (numValues > 50 ? fewestShown : 2)

export const fewestShown = 3

/** It stands for a hidden text. @param key - Makes it unique in its column */
export const hiddenMark = (key: number | string): string => `(hidden ${key})`

export const isHiddenMark = (word: unknown): boolean => typeof word === 'string' && word.startsWith('(hidden ')

/** Rounds a number to one or two digits of the span of its column, so that it is no row's exact value. */
export function coarse(value: number, span: number, round = Math.round): number {
  const exponent = Math.floor(Math.log10(span / 10))
  const step = 10 ** exponent
  if (!(step > 0 && Number.isFinite(step))) return value
  const steps = round(value / step) + 0
  // Powers of ten are exact up to 10²², so the result then has no stray digits, and needs no slow detour through a text.
  if (Math.abs(exponent) > 22 || Math.abs(steps) >= 1e15) return Number((steps * step).toPrecision(15))
  return exponent < 0 ? steps / 10 ** -exponent : steps * step
}

/** Rounds the ends of a range outwards. */
export const coarseRange = (low: number, high: number): [low: number, high: number] => [
  coarse(low, high - low, Math.floor),
  coarse(high, high - low, Math.ceil),
]

/** Turns the values of a column into those that may be saved. */
export interface Blurrer {
  /** Whether several rows and persons have this text. */
  shows(word: string): boolean
  /** The number itself if several rows and persons have it. Otherwise it is rounded to about the distance of its neighbours. */
  number(value: number): number
}

/** @param table - Rows in memory @param sorted - The finite values of the column, if the caller has sorted them already */
export function blurrerOf(table: Table, at: number, sorted = sortedFinite(table.read(at, 0, table.rows))): Blurrer {
  const { words } = table.columns[at]
  const personal = personalValues(table, [at]).get(at)!
  const isShared = (value: number, first = countBelow(sorted, value)): boolean =>
    sorted[first + fewestShown - 1] === value && !personal.has(words?.[value] ?? value)
  const shown = new Set(words?.filter((_, code) => isShared(code)))
  const reach = Math.max(2 * fewestShown, sorted.length >> 8)
  return {
    shows: (word) => shown.has(word),
    number(value) {
      const place = countBelow(sorted, value)
      if (isShared(value, place)) return value
      const low = Math.min(value, sorted[Math.max(0, place - reach)] ?? value)
      const high = Math.max(value, sorted[Math.min(sorted.length - 1, place + reach)] ?? value)
      return coarse(value, 10 * (high - low || Math.abs(value)))
    },
  }
}

/** Replaces all other words of a column with marks. The shown ones keep their codes, which the members of an ensemble share. */
export function withOnly(words: readonly string[], shown: ReadonlySet<unknown>): readonly string[] {
  if (words.every((word) => shown.has(word))) return words
  return words
    .slice(0, words.findLastIndex((word) => shown.has(word)) + 1)
    .map((word, code) => (shown.has(word) ? word : hiddenMark(`code ${code}`)))
}
