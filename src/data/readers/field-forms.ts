/** The forms of fields from which the type of a column is detected. */
import { truthOf } from '../spellings.ts'
import { isAmount, numberOf } from './number-text.ts'

/** Whether a text is a negative number as accounting programs write it: `(12.50)` or `12.50-`. */
export const isBookedNegative = (text: string): boolean => /^(\(\d[\d.,]*\)|\d[\d.,]*-)$/.test(text)

export const percent = /\s*%$/

export const isPercent = (text: string): boolean => percent.test(text) && isAmount(text) && !/[\p{Sc}(]/u.test(text)

/** A text that is no number, amount or number with a unit. */
export const ordinaryText = /^(?:[^\d\p{Sc}%]*|[A-Z]?[a-z][^\p{Sc}%]*)$/u

export const isWord = (text: string): boolean => !/\d/.test(text)

export const isFlag = (text: string): boolean =>
  text === '0' || text === '1' || text === '0.0' || text === '1.0' || truthOf(text) !== undefined

/** An example, if most of these texts are numbers or amounts without leading zeros. */
export function measureAmong(texts: readonly string[]): string | undefined {
  const distinct = [...new Set(texts)]
  const measures = distinct.filter((text) => !/^0\d/.test(text) && (!Number.isNaN(numberOf(text)) || isAmount(text)))
  return 2 * measures.length > distinct.length ? measures[0] : undefined
}

/** The columns at the end that have no name and no field, as a final delimiter leaves them. */
export function emptyLastColumns(columns: readonly (readonly string[])[], names: readonly string[] | undefined): number[] {
  if (!columns[0]?.length) return []
  const last = columns.findLastIndex((texts, column) => column === 0 || Boolean(names?.[column]) || texts.some((text) => text !== ''))
  return [...columns.keys()].slice(last + 1)
}
