import { type DateOrder, daysOf, isDate, readDates } from '../date-text.ts'
import { excerpt } from '../files/file-fault.ts'
import type { TableOptions } from './table-options.ts'

/** What all texts of a column say whose first ones are dates: its order and the number of each text, or that it stays one of words. */
export interface DateColumn {
  readonly order?: DateOrder
  readonly days?: Float64Array
  /** What is said of the column. */
  readonly note: string
}

/** Whether more than half of some texts are dates. */
export function areMostlyDates(texts: readonly string[]): boolean {
  return texts.filter(isDate).length * 2 > texts.length
}

/** Dates and times are numbers where every text is one, and the day of the dates can be distinguished from the month. */
export function dateColumn(texts: readonly string[], options: TableOptions): DateColumn {
  const { dates } = options
  const found = readDates(texts, typeof dates === 'string' ? dates : undefined)
  if (found?.order === 'time') {
    const [example, days] = [excerpt(texts[0]), Number(found.days[0].toPrecision(4))]
    return { ...found, note: `has times: they are read as days, so ${example} is ${days}` }
  }
  if (found) {
    const isOther = typeof dates === 'string' && found.order !== 'year' && found.order !== dates
    const order = isOther ? ` with the ${found.order} first, because the ${dates} cannot be` : ''
    return { ...found, note: `has dates${order}: they are read as days since 1970-01-01` }
  }
  const isTime = (text: string): boolean => !Number.isNaN(daysOf(text, 'time'))
  const other = texts.find((text) => !isDate(text) || isTime(text) !== isTime(texts[0]))
  if (other !== undefined)
    return { note: `has dates, but also ${excerpt(other)}: it is read as words, missingValues lists what is no date` }
  const example = excerpt(texts.find((text) => Number.isNaN(daysOf(text, 'year')))!)
  const way = "write 2024-12-31, or say what comes first with dates: 'day' or 'month'"
  return { note: `has dates such as ${example}, which can be read in several ways: it is read as words, ${way}` }
}
