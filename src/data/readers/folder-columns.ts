/** Spark and Hive move a partition column from the files to the names of folders, such as `year=2024`. The readers put it back. */
import { dirname, resolve, sep } from 'node:path'
import { unescape as unescaped } from 'node:querystring'
import { ConfigError } from '../../base/errors.ts'
import { faultText, shownText } from '../../base/text/fault-text.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import { partFiles } from '../files/part-files.ts'
import type { ColumnFile } from './column-parts.ts'
import { firstValues, type Wanted } from './column-table.ts'
import type { SelectingOptions, TableOptions } from './table-options.ts'

/** The keys and values of the folders above a file. A missing value is null. */
export function folderValues(file: string): Map<string, string | null> {
  const values = new Map<string, string | null>()
  for (const name of dirname(resolve(file)).split(sep)) {
    const [, key, value] = /^([^=]+)=(.*)$/s.exec(name) ?? []
    if (key !== undefined) values.set(unescaped(key), value === '__HIVE_DEFAULT_PARTITION__' ? null : unescaped(value))
  }
  return values
}

/** Those of the wanted columns that are not among the `names` of a table, but are keys of its folders. */
export function onlyInFolders(path: string, names: readonly string[], wanted: readonly (string | undefined)[]): string[] {
  return [...folderValues(partFiles(path)?.[0] ?? path).keys()].filter((key) => wanted.includes(key) && !names.includes(key))
}

const namedColumns = ({ categorical, text, keys, target, numeric, ignore }: TableOptions) =>
  [categorical, text, keys, target, numeric, ignore].flat()

/** The keys and values above a file that an option names, and that are not among its columns. */
export function addedColumns(path: string, names: readonly string[] | undefined, options: TableOptions): [string, string | null][] {
  const named = [...namedColumns(options), ...(options.folderColumns ?? [])]
  return [...folderValues(path)].filter(([key]) => named.includes(key) && names?.includes(key) === false)
}

/** The keys that all files have, with different values. */
function differingKeys(files: readonly string[]): string[] {
  const all = files.map(folderValues)
  return [...(all[0]?.keys() ?? [])].filter(
    (key) => all.every((each) => each.has(key)) && all.some((each) => each.get(key) !== all[0].get(key)),
  )
}

/** The keys that become columns by default. @throws {ConfigError} if that would shift the columns that the options name by their position */
export function varyingKeys(reader: string, files: readonly string[], options: TableOptions): string[] {
  const named = namedColumns(options)
  const keys = differingKeys(files).filter((key) => !named.includes(key))
  if (keys.length === 0 || !hasFolderColumns(reader)) return keys
  const position = named.find((column) => column === 'first' || /^\d+$/.test(String(column)))
  if (position === undefined) return keys
  throw new ConfigError(
    faultText(`${reader}: the folders add the column ${keys[0]}, so positions are unclear`, 'a name', position, 'name the column'),
  )
}

/** The keys that are numbers in some folders and words in others. The first files alone would make them columns of numbers. */
export function mixedKeys(reader: string, files: readonly string[], keys: readonly string[]): string[] {
  const all = keys.length > 0 && hasFolderColumns(reader) ? files.map(folderValues) : []
  return keys.filter((key) => new Set(all.flatMap((each) => each.get(key) ?? []).map((value) => Number.isNaN(Number(value)))).size > 1)
}

/** Puts the named keys in front of the columns of a file, so that the default target stays the same. */
export function withFolderColumns(file: ColumnFile, path: string, options: SelectingOptions): ColumnFile {
  const texts = [options.categorical, options.text, options.keys].flat()
  const added = addedColumns(path, file.names, options)
  if (added.length === 0) return file
  return {
    ...file,
    width: added.length + file.width,
    names: [...added.map(([key]) => key), ...file.names!],
    days: [...added.map(() => undefined), ...file.days],
    types: [
      ...added.map(([key, value]) => (texts.includes(key) || /^\D+$/.test(value ?? '') ? ('text' as const) : undefined)),
      ...(file.types ?? []),
    ],
    async *blocks(order, wanted) {
      const stored = [...order.keys()].filter((column) => order[column] >= added.length)
      const places = stored.map((column) => order[column] - added.length)
      for await (const block of file.blocks(places, wantedOf(stored, wanted))) {
        const { rows, line } = block
        const columnAt = (place: number, column: number): unknown[] => {
          if (wanted.ignored?.has(column)) return []
          return place < added.length ? new Array(rows).fill(added[place][1]) : firstValues(block, stored.indexOf(column), rows)
        }
        yield { rows, line, columns: order.map(columnAt) }
      }
    },
  }
}

/** A view for some of the columns. It follows `wanted`, which changes while the rows are read. */
function wantedOf(columns: readonly number[], wanted: Wanted): Wanted {
  const get = () => wanted.ignored && new Set([...columns.keys()].filter((at) => wanted.ignored!.has(columns[at])))
  return Object.create(wanted, { ignored: { get } }) as Wanted
}

/** Says which keys have become columns, and which have not. @throws {ConfigError} if one of `folderColumns` could not be added */
export function folderNotes(
  reader: string,
  files: readonly string[],
  { featureNames = [], targetName }: Dataset,
  options: TableOptions,
): Assumption[] {
  return differingKeys(files)
    .filter((key) => key !== targetName && !namedColumns(options).includes(key))
    .map((key) => {
      if (options.folderColumns?.includes(key) && !featureNames.includes(key)) throw new ConfigError(unreadFolderText(reader, key))
      const use = featureNames.includes(key) ? `is a column (ignore: ['${key}'] leaves it out)` : 'is not a column'
      return { kind: 'header', text: shownText(`${key} differs between the folders, and ${use}`) }
    })
}

/** Explains the error for an unknown column, if that is the key of a folder. Returns other errors unchanged. */
export function folderFault(reader: string, file: string, error: unknown): unknown {
  const key = [...folderValues(file).keys()].find((each) => error instanceof ConfigError && error.message.includes(`column '${each}'`))
  return key === undefined || hasFolderColumns(reader) ? error : new ConfigError(unreadFolderText(reader, key))
}

/** Says that a reader cannot take a column from the names of folders. */
function unreadFolderText(reader: string, key: string): string {
  const what = `${reader}: ${key} is only in the names of folders`
  return faultText(
    what,
    'Parquet, Arrow, or CSV with a header',
    reader,
    `save the table in such a format, or ignore: ['${key}'] leaves it out`,
  )
}

/** Other formats get no such columns, so they cannot ignore them either. */
export function withoutKeys(reader: string, files: readonly string[], ignore: NonNullable<TableOptions['ignore']>): typeof ignore {
  const keys = hasFolderColumns(reader) ? [] : differingKeys(files)
  return ignore.filter((column) => !keys.includes(String(column)))
}

const hasFolderColumns = (reader: string): boolean => ['csv', 'tsv', 'parquet', 'arrow'].includes(reader)
