/** A sample of the training rows in a run folder. It is a separate file, so that users can share a model without any of their rows. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { DataError } from '../../base/errors.ts'
import type { ColumnInfo } from '../../data/preprocessing/table.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { readText } from '../../base/memory/machine.ts'
import { backgroundFormat } from '../../stored/fit-results.ts'
import { headOf, upgradedIfOwn } from '../../stored/format.ts'
import { datasetOf, layoutOf, type RowLayout, sampleRows } from './aligned-rows.ts'
import { type Background, withRareRows } from './rare-rows.ts'
import { rowsAtHand } from '../trust/sample.ts'

/** The name of the file in a run folder. */
export const backgroundFile = 'background.json'

/** The default number of background rows. */
export const backgroundSize = 100

/** Wider rows are not saved, because the file would be large and slow to write. */
const mostColumns = 4096

/** Numbers and category codes. Null is a missing value. */
type SavedRows = readonly (readonly (number | null)[])[]

interface BackgroundJSON extends RowLayout {
  readonly columnNumbers?: Dataset['columnNumbers']
  readonly rows: SavedRows
  readonly rare: readonly { readonly column: string; readonly share: number; readonly rows: SavedRows }[]
}

/**
 * Saves at most 100 random and 100 rare rows of `data` in a run folder, without their targets. It saves nothing for more than 4096 columns.
 * @param data - The training rows, before any preprocessing
 * @param unused - The names of the columns that the model does not read. Their values are left out
 * @throws {ConfigError} {@link StorageError} if the file cannot be written
 */
export function saveBackground(dir: string, data: Dataset, unused: ReadonlySet<string> = new Set()): void {
  const width = widthOf(data)
  if (width > mostColumns) return
  const found = withRareRows(sampleRows(rowsAtHand(data), backgroundSize), data)
  const listsOf = ({ rows, features }: Dataset): number[][] =>
    Array.from({ length: rows }, (_, row) => Array.from(features.values.subarray(row * width, (row + 1) * width)))
  const sample = listsOf(found.sample)
  const rare = found.rare.filter(({ column }) => !unused.has(column)).map((group) => ({ ...group, rows: listsOf(group.rows) }))
  const rows = [...sample, ...rare.flatMap((group) => group.rows)]
  const layout = layoutOf(found.sample)
  // The file must not name the categories of other rows, which may be ids or whole texts.
  const columns = layout.columns.map((column, at): ColumnInfo => {
    const { words } = column
    if (unused.has(column.name)) for (const row of rows) row[at] = Number.NaN
    if (!words) return column
    const codes = [...new Set(rows.map((row) => row[at]))].filter((code) => !Number.isNaN(code)).sort((a, b) => a - b)
    for (const row of rows) if (!Number.isNaN(row[at])) row[at] = codes.indexOf(row[at])
    return { ...column, words: codes.map((code) => words[code]) }
  })
  const json: BackgroundJSON = { ...headOf(backgroundFormat), ...layout, columns, columnNumbers: data.columnNumbers, rows: sample, rare }
  replaceFile(join(dir, backgroundFile), new TextEncoder().encode(`${JSON.stringify(json)}\n`))
}

/**
 * Reads the sample of training rows that `tutti fit` or `tutti run` saved in a run folder, for the option `background` of `explain`.
 * @returns undefined if the folder has no sample
 * @throws {DataError} if the file is damaged, or a newer tutti has written it
 */
export function readBackground(dir: string): Dataset | undefined {
  return readWithRareRows(dir)?.sample
}

/** Like {@link readBackground}, with the rare rows. */
export function readWithRareRows(dir: string): Background | undefined {
  const path = join(dir, backgroundFile)
  if (!existsSync(path)) return undefined
  const json = upgradedIfOwn<BackgroundJSON>(backgroundFormat, objectIn(readText(path) ?? ''), path)
  try {
    if (!json) throw new Error('wrong format')
    const datasetFrom = (rows: SavedRows): Dataset => {
      if (rows.length === 0 || rows.some((row) => row.length !== json.columns.length)) throw new Error('incomplete rows')
      const values = rows.flat().map((value) => value ?? Number.NaN)
      return changeDataset(datasetOf(json, values), { columnNumbers: json.columnNumbers })
    }
    return { sample: datasetFrom(json.rows), rare: json.rare.map((group) => ({ ...group, rows: datasetFrom(group.rows) })) }
  } catch (cause) {
    throw new DataError(`explain: cannot read ${path} — expected the sample of rows that tutti saved (delete the file)`, { path }, cause)
  }
}
