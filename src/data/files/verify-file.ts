import { createHash } from 'node:crypto'
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { objectIn } from '../../base/files/object-in.ts'
import type { ReadContext } from '../read-context.ts'
import { openByteStream } from './byte-stream.ts'

interface Verified {
  readonly sizeBytes: number
  readonly mtimeMs: number
  readonly sha256: string
}

type Store = Readonly<Record<string, Verified>>

const known = new Map<string, Verified>()

/**
 * {@link hashContent} with a cache. Results are keyed by path, size and modification time. They are kept in this process and, if the folder
 * is writable, in `<cache>/verified.json`.
 */
export async function contentSha256(path: string, cache: string, context: ReadContext): Promise<string> {
  const absolute = resolve(path)
  const { size: sizeBytes, mtimeMs } = await stat(absolute)
  const isCurrent = (entry: Verified | undefined): entry is Verified => entry?.sizeBytes === sizeBytes && entry.mtimeMs === mtimeMs
  const store = join(cache, 'verified.json')
  let entry = known.get(absolute)
  if (!isCurrent(entry)) entry = (await readStore(store))[absolute]
  if (!isCurrent(entry)) {
    entry = { sizeBytes, mtimeMs, sha256: await hashContent(absolute, context) }
    // Errors are ignored, because the store only saves time. Without it, each process hashes the file once.
    await writeStore(store, { ...(await readStore(store)), [absolute]: entry }).catch(() => undefined)
  }
  known.set(absolute, entry)
  return entry.sha256
}

/** Computes the SHA-256 (hex) of the unpacked content of a file, so the hash does not depend on the compression. */
export async function hashContent(path: string, context: ReadContext): Promise<string> {
  const hash = createHash('sha256')
  const { onProgress } = context
  const verifying: ReadContext = {
    ...context,
    ...(onProgress && { onProgress: (progress) => onProgress({ ...progress, phase: 'verify', name: basename(path) }) }),
  }
  for await (const piece of await openByteStream(path, verifying)) hash.update(piece)
  return hash.digest('hex')
}

async function readStore(path: string): Promise<Store> {
  return (objectIn(await readFile(path, 'utf8').catch(() => '')) ?? {}) as Store
}

async function writeStore(path: string, store: Store): Promise<void> {
  const temporary = `${path}.${process.pid}.tmp`
  await mkdir(dirname(path), { recursive: true })
  await writeFile(temporary, JSON.stringify(store))
  await rename(temporary, path)
}
