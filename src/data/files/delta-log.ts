/** @see Delta Transaction Log Protocol, PROTOCOL.md of delta-io/delta */
import { readdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { openFileBytes } from './file-bytes.ts'

interface FileAction {
  readonly path: string
  readonly deletionVector?: { readonly storageType?: string } | null
}

/** One line of a commit, or one row of a checkpoint. */
interface Action {
  readonly add?: FileAction | null
  readonly remove?: FileAction | null
  readonly sidecar?: FileAction | null
  readonly protocol?: { readonly minReaderVersion: number; readonly readerFeatures?: readonly string[] | null } | null
  readonly metaData?: { readonly configuration?: Readonly<Record<string, string>> | null } | null
}

/** These features do not change the meaning of the files, or {@link deltaFiles} checks whether the table uses them. */
const knownFeature = /^(columnMapping|deletionVectors|timestampNtz|typeWidening|v2Checkpoint|vacuumProtocolCheck|variantType)(-preview)?$/

/** Replays the log of a Delta table, and returns its current files. @throws {Error} whose message names the obstacle */
export async function deltaFiles(root: string): Promise<readonly string[]> {
  const current = new Map<string, FileAction>()
  let protocol: Action['protocol']
  let metaData: Action['metaData']
  for (const file of await logFiles(join(root, '_delta_log'))) {
    const actions = await actionsOf(file).catch((cause: unknown) => {
      throw new Error(`the damaged log file ${basename(file)}`, { cause })
    })
    // A commit may remove a file and add it again, in any order. A checkpoint removes only files that it does not list.
    if (file.endsWith('.json')) for (const { remove } of actions) if (remove) current.delete(decodeURIComponent(remove.path))
    for (const action of actions) {
      if (action.sidecar?.path) throw new Error('a checkpoint with sidecar files')
      if (action.add?.path) current.set(decodeURIComponent(action.add.path), action.add)
      protocol = action.protocol ?? protocol
      metaData = action.metaData ?? metaData
    }
  }
  const unknown = protocol?.readerFeatures?.find((feature) => !knownFeature.test(feature))
  if (unknown !== undefined) throw new Error(`the feature ${unknown}`)
  if (protocol && protocol.minReaderVersion > 3) throw new Error(`reader version ${protocol.minReaderVersion}`)
  if ((metaData?.configuration?.['delta.columnMapping.mode'] ?? 'none') !== 'none') throw new Error('column mapping')
  return Array.from(current, ([name, { path, deletionVector }]) => {
    if (deletionVector?.storageType) throw new Error('deletion vectors')
    if (/^(\w+:)?\//.test(path)) throw new Error('files with absolute paths')
    return join(root, name)
  })
}

/** All commits if the log still has them, and otherwise the last complete checkpoint and the commits after it. */
export async function logFiles(folder: string): Promise<readonly string[]> {
  const names = (await readdir(folder)).filter((name) => /^\d+\..*(json|parquet)$/.test(name)).sort()
  const versionOf = (name: string): number => Number.parseInt(name, 10)
  const commits = names.filter((name) => /^\d+\.json$/.test(name))
  const checkpoints = new Map<string, string[]>()
  let start: readonly string[] = []
  const last = versionOf(names.at(-1) ?? '0')
  for (const name of commits.length > last ? [] : names) {
    const [, version, count = '1'] = /^(\d+)\.checkpoint(?:\.\d+\.(\d+))?\.parquet$/.exec(name) ?? []
    if (version === undefined) continue
    const parts = [...(checkpoints.get(`${version} ${count}`) ?? []), name]
    checkpoints.set(`${version} ${count}`, parts)
    if (parts.length === Number(count)) start = parts
  }
  const first = start.length > 0 ? versionOf(start[0]) + 1 : 0
  const later = commits.filter((name) => versionOf(name) >= first)
  if (first + later.length !== last + 1) throw new Error('a log with missing commits')
  return [...start, ...later].map((name) => join(folder, name))
}

async function actionsOf(path: string): Promise<readonly Action[]> {
  if (path.endsWith('.json')) {
    const lines = (await readFile(path, 'utf8')).trim().split(/[\r\n]+/)
    return lines.map((line) => ({ ...(JSON.parse(line) as Action) }))
  }
  const [{ parquetReadObjects }, { pageCodecs }] = await Promise.all([import('hyparquet'), import('./page-codecs.ts')])
  await using file = await openFileBytes(path)
  return (await parquetReadObjects({ file, compressors: pageCodecs })) as Action[]
}
