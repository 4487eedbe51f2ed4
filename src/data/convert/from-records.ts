import { DataError } from '../../base/errors.ts'
import { kinds, requireOptions, shown } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import { daysOfDate } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type FileFault, fileFault } from '../files/file-fault.ts'
import { ColumnReader, sampledRows } from '../readers/column-table.ts'
import { usualLast } from '../readers/json.ts'
import { Parts } from '../readers/parts.ts'
import { checkOptions } from '../readers/read-file.ts'
import { type TableOptions, tableOptions } from '../readers/table-options.ts'
import { warnOfTargetOptions } from '../readers/unused-options.ts'

const area = 'fromRecords'
const path = 'records'

/**
 * Makes a dataset from an array of objects, with the same result as for a CSV file of the same table. Each key is a column. `null`,
 * `undefined`, NaN and absent keys are missing values.
 * @example
 * ```ts
 * const customers = data.fromRecords([{ age: 39, left: 'no' }, { age: 52, left: 'yes' }], { target: 'left' })
 * ```
 * @throws {DataError} for a value that does not suit its column; the message names the row, counted from 0
 * @throws {ConfigError} if an option names an unknown column
 */
export function fromRecords(records: readonly object[], options: TableOptions = {}): Dataset {
  requireOptions(area, options, tableOptions)
  checkOptions(area, options)
  const keys = keysOf(records)
  const names = keys.map((key) => key.normalize())
  const facts = () => ({ names, sample: keys.map((key) => firstValues(records, key)), rows: records.length })
  const reader = new ColumnReader({ area, path, parts: new Parts([path]), facts }, options)
  try {
    for (let start = 0; start < records.length; start += sampledRows) {
      const some = records.slice(start, start + sampledRows)
      const columns = keys.map((key) => some.map((record, i) => valueIn(record, key, start + i)))
      if (reader.add([{ path, columns, rows: some.length, line: start + 1 }])) break
    }
    const dataset = reader.finish()
    warnOfTargetOptions(area, options, dataset)
    return dataset
  } catch (error) {
    throw withRowNumber(error)
  }
}

/** The keys in order of appearance. The last one is the default target, so it is a key that most records have. */
function keysOf(records: readonly object[]): string[] {
  const fault = (what: string, got: string): DataError =>
    new DataError(faultText(`${area}: ${what}`, "objects such as { age: 39, job: 'clerk' }", got, 'use fromArrays for lists of numbers'))
  if (!Array.isArray(records)) throw fault('the rows are not an array', shown(records))
  const keys = new Set<string>()
  for (const [row, record] of (records as readonly object[]).entries()) {
    if (!kinds.object.fits(record) || ArrayBuffer.isView(record)) throw fault(`row ${row} is not an object`, shown(record))
    for (const key of Object.keys(record)) keys.add(key)
  }
  if (keys.size === 0) throw fault('there are no values', records.length === 0 ? 'an empty array' : 'objects without keys')
  const last = usualLast([...keys], records.slice(0, sampledRows))
  return [...[...keys].filter((key) => key !== last), last]
}

/** The first values that a key has. The type of its column is detected from these, because the first records may lack a rare key. */
function firstValues(records: readonly object[], key: string): unknown[] {
  const values: unknown[] = []
  for (let row = 0; row < records.length && values.length < sampledRows; row++) {
    const value = valueIn(records[row], key, row)
    if (value !== undefined && value !== null) values.push(value)
  }
  return values
}

/** A date becomes the text that a file would have. An inherited property, such as `constructor`, is a missing value. */
function valueIn(record: object, key: string, row: number): unknown {
  const value = Object.hasOwn(record, key) ? (record as Readonly<Record<string, unknown>>)[key] : undefined
  if (!(value instanceof Date)) return value
  if (!Number.isNaN(value.getTime())) return textOfDays(daysOfDate(value), false)
  const what = `${key} is an invalid Date`
  throw fileFault({ area, path, line: row + 1, what, expected: 'a valid one', got: 'Invalid Date', mend: 'use null for a missing value' })
}

/** The reader names a line, counted from 1. Users of an array need the index instead. */
function withRowNumber(error: unknown): unknown {
  if (!(error instanceof DataError)) return error
  const { line, ...fault } = error.details as unknown as FileFault
  return line === undefined ? error : fileFault({ ...fault, path: `row ${line - 1}` })
}
