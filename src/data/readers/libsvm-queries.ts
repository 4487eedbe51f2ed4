/** The queries of LIBSVM rows. They are no column, so that the rows can stay sparse. */
import { existsSync, readFileSync } from 'node:fs'
import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../dataset.ts'
import { excerpt, faultAt } from '../files/file-fault.ts'
import type { Queries } from '../rows/queries.ts'

/** The `qid` of each row, by the features that the reader returned. If only some lines have one, it is the error for the first other line. */
export const readQids = new WeakMap<Dataset['features'], Queries | Error>()

export const unusedQids = 'the query ids (qid) were left out'

/** Undefined unless the rows have `qid`, or a file of query sizes beside them. @throws {DataError} if a row has no query */
export function libsvmQueries({ features, source, rows }: Dataset): Queries | undefined {
  const found = readQids.get(features)
  if (found instanceof Error) throw found
  if (found || source?.kind !== 'file' || source.reader !== 'libsvm') return found
  // LightGBM and XGBoost use these names.
  const path = [`${source.path}.query`, `${source.path}.group`].find((each) => existsSync(each))
  return path === undefined ? undefined : queriesOfSizes(path, rows)
}

function queriesOfSizes(path: string, rows: number): Queries {
  const place = { area: 'libsvm', path }
  const texts = readFileSync(path, 'utf8').trim().split(/\s+/)
  const wrong = texts.find((text) => !/^\d+$/.test(text))
  if (wrong !== undefined) throw faultAt(place, 'the size of a query is invalid', 'a whole number', excerpt(wrong), 'correct it')
  const sizes = texts.map(Number)
  if (sumOf(sizes) !== rows)
    throw faultAt(place, 'the queries do not match the rows', `${rows} rows`, `${sumOf(sizes)}`, 'correct the sizes, and read all rows')
  const codes = new Int32Array(rows)
  let start = 0
  for (const [query, size] of sizes.entries()) {
    codes.fill(query, start, start + size)
    start += size
  }
  return { values: sizes.map((_, query) => String(query + 1)), codes }
}
