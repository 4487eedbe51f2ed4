import { createHash } from 'node:crypto'
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { ReadContext } from '../read-context.ts'
import { openByteStream } from './byte-stream.ts'

interface Verified {
  readonly sizeBytes: number
  readonly mtimeMs: number
  readonly sha256: string
}

const known = new Map<string, Verified>()

/**
 * {@link hashContent} with a cache. Results are keyed by path, size and modification time. They are kept in this process and, if the folder
 * is writable, in `<cache>/verified.json`.
 */
export async function contentSha256(path: string, cache: string | undefined, context: ReadContext = {}): Promise<string> {
  const absolute = resolve(path)
  const { size: sizeBytes, mtimeMs } = await stat(absolute)
  const isCurrent = (entry: Verified | undefined): entry is Verified => entry?.sizeBytes === sizeBytes && entry.mtimeMs === mtimeMs
  const remembered = known.get(absolute)
  if (isCurrent(remembered)) return remembered.sha256
  const stored = cache === undefined ? {} : await readStore(cache)
  const entry = stored[absolute]
  if (isCurrent(entry)) {
    known.set(absolute, entry)
    return entry.sha256
  }
  const sha256 = await hashContent(absolute, context)
  const verified = { sizeBytes, mtimeMs, sha256 }
  known.set(absolute, verified)
  if (cache !== undefined) await writeStore(cache, { ...(await readStore(cache)), [absolute]: verified })
  return sha256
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

function storePath(cache: string): string {
  return join(cache, 'verified.json')
}

async function readStore(cache: string): Promise<Record<string, Verified>> {
  try {
    const stored: unknown = JSON.parse(await readFile(storePath(cache), 'utf8'))
    return typeof stored === 'object' && stored !== null ? (stored as Record<string, Verified>) : {}
  } catch {
    return {}
  }
}

// Errors are ignored, because the store only saves time. Without it, each process hashes the file once.
async function writeStore(cache: string, store: Record<string, Verified>): Promise<void> {
  const path = storePath(cache)
  const temporary = `${path}.${process.pid}.tmp`
  try {
    await mkdir(dirname(path), { recursive: true })
    await writeFile(temporary, JSON.stringify(store))
    await rename(temporary, path)
  } catch {
    return
  }
}
