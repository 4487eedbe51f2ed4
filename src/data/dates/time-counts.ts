/** Recognises numbers that may count time. */
import { isCodeName, isIdName } from '../row-id.ts'

/** For each unit: its counts from 2001 to 2033, and the wider range that is enough in a column with the name of a time. */
const counts = [
  { unit: 'seconds since 1970', usual: /^1\d{9}([.,]\d+)?$/, named: /^[12]?\d{9}([.,]\d+)?$/ },
  { unit: 'milliseconds since 1970', usual: /^1\d{12}([.,]\d+)?$/, named: /^[12]?\d{12}([.,]\d+)?$/ },
  { unit: 'microseconds since 1970', usual: /^1\d{15}$/, named: /^[12]?\d{15}$/ },
  { unit: 'nanoseconds since 1970', usual: /^1\d{18}$/, named: /^[12]?\d{18}$/ },
  { unit: 'days of a spreadsheet', usual: undefined, named: /^[1-5]\d{4}([.,]\d+)?$/ },
] as const

function isTimeName(name: string): boolean {
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
  return /^(day|time|week|month)$|timestamp|datetime|(^|[^a-z])(date|datum|dob|ts|epoch|unix)([^a-z]|$)|[^a-z]at$/i.test(words)
}

/** The unit of a column whose fields all look like points in time. A 0 often stands for an unknown one. */
export function timeCount(texts: readonly string[], name = ''): (typeof counts)[number]['unit'] | undefined {
  if (!texts.some((text) => text.length >= 5) || isIdName(name) || isCodeName(name)) return undefined
  const range = isTimeName(name) ? 'named' : 'usual'
  return counts.find((count) => texts.every((text) => text === '0' || count[range]?.test(text)))?.unit
}
