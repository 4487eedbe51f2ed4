/** Keeps compiled programs in the user's cache. Of the workers of a host, one compiles a program, and the others wait and load it. */
import { createHash } from 'node:crypto'
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { MemoryError } from '../../../base/errors.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { cacheFolder } from '../../../base/files/search-path.ts'
import { packageVersion } from '../../../base/files/versions.ts'
import { koffi } from '../../../base/memory/koffi.ts'
import { xlaFlags } from './compile-options.ts'
import type { Device, Loaded } from './device.ts'
import { nvidiaVersions } from './nvidia.ts'

/** The programs that were unused for the longest time are deleted above this size. */
const mostBytes = 2 ** 30
const exclusiveLock = 2

export interface Compiled {
  readonly loaded: Loaded
  /** The file for facts about exactly this machine code, such as the result of its check. Undefined without a cache. */
  readonly notes: string | undefined
}

/** @param onCompile - Called if the program is not in the cache */
export function compileOnce(device: Device, code: string, onCompile: () => void): Compiled {
  const folder = join(cacheFolder(), 'xla')
  const file = join(folder, hashOf(JSON.stringify(machineOf(device)), code))
  const notesOf = (bytes: Uint8Array): string => join(folder, `${hashOf(packageVersion() + file, bytes)}.json`)
  using _lock = optional(() => locked(folder, `${file}.lock`))
  const known = optional(() => {
    const bytes = readUsed(file)
    return { loaded: device.load(bytes), notes: notesOf(bytes) }
  })
  if (known !== undefined) return known
  onCompile()
  const loaded = device.compile(code)
  const notes = optional(() => {
    const bytes = device.serialise(loaded)
    replaceFile(file, bytes)
    removeOldest(folder)
    return notesOf(bytes)
  })
  return { loaded, notes }
}

/** Finds a fact about a program only once. A failure is not kept. */
export async function notedOnce<Fact>({ notes }: Compiled, find: () => Promise<Fact>, isLasting: (fact: Fact) => boolean): Promise<Fact> {
  if (notes === undefined) return find()
  const known = optional(() => JSON.parse(readUsed(notes).toString()) as Fact)
  if (known !== undefined) return known
  const fact = await find()
  if (isLasting(fact)) optional(() => replaceFile(notes, Buffer.from(JSON.stringify(fact))))
  return fact
}

function readUsed(file: string): Buffer {
  utimesSync(file, new Date(), new Date())
  return readFileSync(file)
}

/** A cache that cannot be read or written only costs time. */
function optional<Result>(work: () => Result): Result | undefined {
  try {
    return work()
  } catch (error) {
    if (error instanceof MemoryError) throw error
    return undefined
  }
}

/** Everything besides the program that decides its machine code. */
function machineOf({ plugin, name, isShared }: Device): unknown[] {
  const { size, mtimeMs } = statSync(plugin.file)
  const processor = plugin.isCuda ? [name, nvidiaVersions(plugin.file)] : cpus()[0]?.model
  return [plugin.file, size, mtimeMs, processor, xlaFlags(plugin.isCuda, isShared), process.env['XLA_FLAGS']]
}

const hashOf = (head: string, body: string | Uint8Array): string =>
  createHash('sha256').update(head).update(body).digest('hex').slice(0, 32)

/** The system releases the lock if its process ends. */
function locked(folder: string, file: string): Disposable {
  mkdirSync(folder, { recursive: true })
  const descriptor = openSync(file, 'w')
  koffi.load(null).func('int flock(int descriptor, int operation)')(descriptor, exclusiveLock)
  return { [Symbol.dispose]: () => closeSync(descriptor) }
}

function removeOldest(folder: string): void {
  const names = readdirSync(folder).filter((name) => /^[\da-f]{32}(\.json)?$/.test(name))
  const files = names.map((name) => ({ path: join(folder, name), stats: statSync(join(folder, name)) }))
  let bytes = 0
  for (const { path, stats } of files.sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)) {
    bytes += stats.size
    if (bytes > mostBytes) for (const each of [path, `${path}.lock`]) rmSync(each, { force: true })
  }
}
