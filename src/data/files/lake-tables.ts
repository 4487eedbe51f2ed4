/** Delta, Hudi and Iceberg keep overwritten and deleted Parquet files in the folder of a table, so a list of that folder is not the table. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { fileFault } from './file-fault.ts'

interface LakeFormat {
  readonly name: string
  readonly isRoot: (folder: string) => boolean
  /** In a store without folders, a file with such a name in this folder marks a table. */
  readonly logFolder: string
  readonly logName: RegExp
  /** Whether `currentFiles` looks at the names of all files of the table. */
  readonly needsAllNames: boolean
  /** The files whose content `currentFiles` reads. */
  readonly logFiles: (root: string) => Promise<readonly string[]> | readonly string[]
  /** The files of the current version. @throws {Error} whose message says why they are not known */
  readonly currentFiles: (root: string) => Promise<readonly string[]> | readonly string[]
  /** Python code that writes the current version as plain Parquet. */
  readonly exportCode: string
}

const icebergVersion = /^(v\d+|\d+-.*)(\.gz)?\.metadata\.json(\.gz)?$/

export const lakeFormats: readonly LakeFormat[] = [
  {
    name: 'Delta',
    isRoot: (folder) => existsSync(join(folder, '_delta_log')),
    logFolder: '_delta_log',
    logName: /./,
    needsAllNames: false,
    logFiles: async (root) => (await import('./delta-log.ts')).logFiles(join(root, '_delta_log')).catch(() => []),
    // The command line loads this module at its start, and the log needs the file readers.
    currentFiles: async (root) => (await import('./delta-log.ts')).deltaFiles(root),
    exportCode: "spark.read.format('delta').load(path).write.parquet('rows')",
  },
  {
    name: 'Hudi',
    isRoot: (folder) => existsSync(join(folder, '.hoodie')),
    logFolder: '.hoodie',
    logName: /./,
    needsAllNames: true,
    logFiles: () => [],
    currentFiles: hudiFiles,
    exportCode: "spark.read.format('hudi').load(path).write.parquet('rows')",
  },
  {
    name: 'Iceberg',
    isRoot: (folder) => icebergVersions(folder).length > 0,
    logFolder: 'metadata',
    logName: icebergVersion,
    needsAllNames: true,
    logFiles: (root) => icebergVersions(root).slice(-1),
    currentFiles: icebergFiles,
    exportCode: "table.scan().to_pandas().to_parquet('rows.parquet')",
  },
]

export const isParquet = (file: string): boolean => file.endsWith('.parquet')

/** The files of a table that {@link withoutOldParts} reads. That function also reports a damaged log. */
export async function lakeLogs(root: string): Promise<readonly string[]> {
  return (await lakeFormats.find(({ isRoot }) => isRoot(root))?.logFiles(root)) ?? []
}

/**
 * Leaves out the files that belong to such a table, but not to its current version.
 * @param path - The folder or pattern that has the files
 * @throws {DataError} if the current version cannot be found, or has none of the files
 */
export async function withoutOldParts(path: string, files: readonly string[]): Promise<readonly string[]> {
  const folders = new Map([...new Set(files.filter(isParquet).map(dirname))].map((folder) => [folder, realpathSync(folder)]))
  const roots = new Map(Array.from(folders, ([folder, real]) => [folder, rootAbove(real)]))
  const current = new Set<string>()
  for (const root of new Set(roots.values())) if (root) for (const file of await filesOfTable(root, path)) current.add(file)
  const kept = files.filter((file) => !roots.get(dirname(file)) || current.has(join(folders.get(dirname(file))!, basename(file))))
  if (kept.length > 0) return kept
  const [expected, got] = ['files of the current version of the Delta table', 'only deleted or unlisted files']
  throw fileFault({ area: 'data', path, what: 'there are no rows', expected, got, mend: 'check the path, or name a single file' })
}

/** Folders such as `_change_data` are not part of the table above them. */
function rootAbove(folder: string): string | undefined {
  if (lakeFormats.some(({ isRoot }) => isRoot(folder))) return folder
  return dirname(folder) === folder || /^_[^=]*$/.test(basename(folder)) ? undefined : rootAbove(dirname(folder))
}

async function filesOfTable(root: string, path: string): Promise<readonly string[]> {
  const { name, currentFiles, exportCode } = lakeFormats.find(({ isRoot }) => isRoot(root))!
  try {
    const files = await currentFiles(root)
    const wantsAll = existsSync(path) && `${root}${sep}`.startsWith(`${realpathSync(path)}${sep}`)
    const absent = wantsAll ? files.find((file) => !existsSync(file)) : undefined
    if (absent !== undefined) throw new Error(`no file ${absent}`)
    return files
  } catch (error) {
    const [what, expected] = [`the ${name} table cannot be read`, 'Parquet files with exactly its current rows']
    const mend = `export it first, for example with ${exportCode}`
    throw fileFault({ area: 'data', path: root, what, expected, got: (error as Error).message, mend }, error)
  }
}

function allBelow(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  return names.filter((name) => !name.startsWith('.hoodie')).map((name) => join(folder, name))
}

/** Accepts a table with one committed file in each file group. Hudi names its files `GROUP_TOKEN_COMMIT.parquet`. */
function hudiFiles(root: string): readonly string[] {
  const all = allBelow(root)
  const timeline = allBelow(join(root, '.hoodie')).filter((file) => /^(\.hoodie|timeline)$/.test(basename(dirname(file))))
  if (all.some((file) => basename(file).includes('.log.'))) throw new Error('log files with changes')
  if (timeline.some((file) => file.endsWith('.replacecommit'))) throw new Error('replaced files')
  const commits = new Set(timeline.flatMap((file) => /^(\d+)(_\d+)?\.(delta)?commit$/.exec(basename(file))?.[1] ?? []))
  const [oldest] = [...commits].sort()
  const files = all.filter(isParquet)
  const groups = new Set<string>()
  for (const file of files) {
    const [, group, commit] = /^(.*)_[\d-]+_(\d+)\.parquet$/.exec(file) ?? []
    // Hudi moves old commits from the timeline to an archive.
    if (!(commits.has(commit) || commit < oldest)) throw new Error(`${basename(file)}, which has no commit`)
    if (groups.has(group)) throw new Error('files of earlier versions')
    groups.add(group)
  }
  return files
}

/** The metadata files of an Iceberg table, starting with the oldest. Empty for any other folder. */
export function icebergVersions(root: string): readonly string[] {
  const folder = join(root, 'metadata')
  const versionOf = (name: string): number => Number(/\d+/.exec(name))
  try {
    const names = existsSync(folder) ? readdirSync(folder).filter((name) => icebergVersion.test(name)) : []
    return names.sort((a, b) => versionOf(a) - versionOf(b)).map((name) => join(folder, name))
  } catch {
    // Any folder above the data may have a file of this name, or a folder that the user cannot read.
    return []
  }
}

interface IcebergMetadata {
  readonly 'current-snapshot-id'?: number
  readonly snapshots?: readonly { readonly 'snapshot-id': number; readonly summary?: Readonly<Record<string, string>> }[]
}

/** Accepts a table whose current snapshot has all files of the folder. The lists of files are Avro, so this only compares their number. */
function icebergFiles(root: string): readonly string[] {
  const latest = icebergVersions(root).at(-1)!
  const bytes = readFileSync(latest)
  const metadata = JSON.parse(String(basename(latest).includes('.gz') ? gunzipSync(bytes) : bytes)) as IcebergMetadata
  const { summary = {} } = metadata.snapshots?.find((each) => each['snapshot-id'] === metadata['current-snapshot-id']) ?? {}
  if (Number(summary['total-delete-files']) > 0) throw new Error('files that list deleted rows')
  const files = allBelow(root).filter((file) => isParquet(file) && dirname(file) !== dirname(latest))
  const count = Number(summary['total-data-files'] ?? 0)
  if (count !== files.length) throw new Error(`${files.length} files, but ${count} in the current snapshot`)
  return files
}
