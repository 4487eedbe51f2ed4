/** The made-up rows in a run folder, with which explanations compare. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { DataError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { readText } from '../../base/memory/machine.ts'
import { backgroundFormat } from '../../stored/fit-results.ts'
import { headOf, upgradedIfOwn } from '../../stored/format.ts'
import { alignRows, datasetOf, layoutOf, type RowLayout, sampleRows } from './aligned-rows.ts'
import { type Background, withRareRows } from './rare-rows.ts'
import { checkedRows, rowsAtHand } from '../trust/sample.ts'
import { blurred, recombined } from './made-up-rows.ts'
import { foldRuleOf, setFoldRule } from '../../data/rows/fold-rule.ts'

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
  /** Whether these are training rows. */
  readonly isReal?: true
  readonly rows: SavedRows
  readonly rare: readonly { readonly column: string; readonly share: number; readonly rows: SavedRows }[]
}

/**
 * Saves at most 100 usual and 100 rare rows that are made up after `data`. It saves nothing for more than 4096 columns.
 * @param data - The training rows, before any preprocessing
 * @param unused - The names of the columns that the model does not read. Their values are left out
 * @throws {ConfigError} {@link StorageError} if the file cannot be written
 */
export function saveBackground(dir: string, data: Dataset, unused: ReadonlySet<string> = new Set()): void {
  const width = widthOf(data)
  if (width > mostColumns) return
  const some = sampleRows(rowsAtHand(data), checkedRows(width))
  const pool = setFoldRule(alignRows('background', [some])[0], foldRuleOf(some))
  const found = withRareRows(recombined(pool, Math.min(backgroundSize, pool.rows)), data)
  writeBackground(dir, found, changeDataset(pool, { columnNumbers: data.columnNumbers }), unused)
}

/** Replaces the real rows that a version up to 0.5.0 has saved with made-up ones. @returns whether there were any */
export function cleanBackground(dir: string, unused: ReadonlySet<string>): boolean {
  const saved = readSaved(dir)
  if (!saved?.isReal) return false
  const { sample, rare } = saved.background
  writeBackground(dir, { sample: recombined(sample, sample.rows), rare }, sample, unused)
  return true
}

function writeBackground(dir: string, background: Background, pool: Dataset, unused: ReadonlySet<string>): void {
  const layout = { ...layoutOf(background.sample), columnNumbers: pool.columnNumbers }
  const json: BackgroundJSON = { ...headOf(backgroundFormat), ...layout, ...blurred(background, pool, unused) }
  replaceFile(join(dir, backgroundFile), new TextEncoder().encode(`${JSON.stringify(json)}\n`))
}

/**
 * Reads the made-up rows that `tutti fit` or `tutti run` saved in a run folder, for the option `background` of `explain`.
 * @returns undefined if the folder has none
 * @throws {DataError} if the file is damaged, or a newer tutti has written it
 */
export function readBackground(dir: string): Dataset | undefined {
  return readWithRareRows(dir)?.sample
}

/** Like {@link readBackground}, with the rare rows. */
export const readWithRareRows = (dir: string): Background | undefined => readSaved(dir)?.background

function readSaved(dir: string): { readonly background: Background; readonly isReal: boolean } | undefined {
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
    const rare = json.rare.map((group) => ({ ...group, rows: datasetFrom(group.rows) }))
    return { background: { sample: datasetFrom(json.rows), rare }, isReal: json.isReal === true }
  } catch (cause) {
    throw new DataError(`explain: cannot read ${path} — expected the rows that tutti saved (delete the file)`, { path }, cause)
  }
}
