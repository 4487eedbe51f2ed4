/**
 * Spark and Hive move a partition column from the files to the names of folders, such as `year=2024`. It becomes a column only if an option
 * names it, because it is often just the day of an export, and a model that used it would need it in all new rows.
 */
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

/** Puts the named keys in front of the columns of a file, so that the default target stays the same. */
export function withFolderColumns(file: ColumnFile, path: string, options: SelectingOptions): ColumnFile {
  const texts = [options.categorical, options.text, options.keys].flat()
  const named = [texts, options.target, options.numeric, options.ignore, options.folderColumns].flat()
  const added = [...folderValues(path)].filter(([key]) => named.includes(key) && file.names?.includes(key) === false)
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

/** Names the keys that differ between the files, and are not columns. */
export function folderNotes(
  reader: string,
  files: readonly string[],
  { featureNames = [], targetName }: Dataset,
  { ignore = [] }: TableOptions,
): Assumption[] {
  const all = files.map(folderValues)
  const varies = (key: string): boolean => new Set(all.filter((each) => each.has(key)).map((each) => each.get(key))).size > 1
  const keys = [...new Set(all.flatMap((each) => [...each.keys()]))]
  return keys
    .filter((key) => varies(key) && ![targetName, ...featureNames, ...ignore].includes(key))
    .map((key) => {
      const fix = hasFolderColumns(reader) ? ` (to use it, add categorical: ['${key}'] or numeric: ['${key}'])` : ''
      return { kind: 'header', text: shownText(`${key} is only in the names of folders, so it is not a column${fix}`) }
    })
}

/** Explains the error for an unknown column, if that is the key of a folder. Returns other errors unchanged. */
export function folderFault(reader: string, file: string, error: unknown): unknown {
  const key = [...folderValues(file).keys()].find((each) => error instanceof ConfigError && error.message.includes(`column '${each}'`))
  return key === undefined || hasFolderColumns(reader) ? error : new ConfigError(unreadFolderText(reader, key))
}

/** Says that a reader cannot take a column from the names of folders. */
export function unreadFolderText(reader: string, key: string): string {
  const what = `${reader}: ${key} is only in the names of folders`
  return faultText(what, 'Parquet or Arrow files for such a column', reader, 'save the table as Parquet, or without partitions')
}

const hasFolderColumns = (reader: string): boolean => reader === 'parquet' || reader === 'arrow'
