/**
 * Runs a script with the bytecode that the build has saved next to it, because parsing took most of the time to load the package. Node
 * takes a shipped cache only for scripts, so scripts/cached-chunks.mjs turns the large modules of dist/ into functions.
 *
 * Only the build and the tests write caches. A cache that is missing, damaged, or made for other code or another Node is ignored.
 *
 * `module.enableCompileCache()` starts empty on each new machine or container. There, a fit takes 0.6 more CPU seconds with one worker and
 * 1.3 more with two; with a filled cache, it takes up to 0.2 more.
 */
import { Buffer } from 'node:buffer'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cachedDataVersionTag } from 'node:v8'
import { runInThisContext, Script } from 'node:vm'
import { crc32 } from 'node:zlib'
import { bundledFault } from './base/bundled.ts'

/** A cache starts with the checksum of the source and the bytecode. V8 itself compares only their lengths. */
const checksumBytes = 4
/** The scripts that this thread has compiled, by their files. */
const loaded = new Map<string, Script>()

/**
 * Runs a script, and returns its value. Some test runners load modules into a separate context, whose `Float32Array` and `Date` are
 * other classes than Node's. The script must then run in that context, which the cache cannot do.
 * @param context - The global object of the caller
 */
export function runScript(url: URL, context: typeof globalThis = globalThis): unknown {
  if (runInThisContext('Object') === context.Object) return loadScript(url).runInThisContext()
  return context.eval(sourceOf(fileURLToPath(url)).toString())
}

function sourceOf(file: string): Buffer {
  if (!existsSync(file)) throw bundledFault(file)
  return readFileSync(file)
}

/** Compiles a script, with its cache if that is valid. `cachedDataRejected` is false if the cache was used. */
export function loadScript(url: URL): Script {
  const file = fileURLToPath(url)
  const source = sourceOf(file)
  const cachedData = bytecodeOf(file, source)
  const script = new Script(source.toString(), { filename: nameOf(file), ...(cachedData && { cachedData }) })
  loaded.set(file, script)
  return script
}

/** Saves the bytecode of a script for this version of Node. @returns the path of the cache */
export function writeCodeCache(file: string, cache = cacheOf(file)): string {
  const source = readFileSync(file)
  saveBytecode(new Script(source.toString(), { filename: nameOf(file) }), source, cache)
  return cache
}

/** Adds the functions that this thread has called to the caches of its scripts. */
export function extendCodeCaches(): void {
  for (const [file, script] of loaded) saveBytecode(script, readFileSync(file), usedCacheOf(file))
}

function saveBytecode(script: Script, source: Buffer, cache: string): void {
  const bytecode = script.createCachedData()
  const head = Buffer.alloc(checksumBytes)
  head.writeUInt32LE(checksumOf(source, bytecode))
  writeFileSync(cache, Buffer.concat([head, bytecode]))
}

function bytecodeOf(file: string, source: Buffer): Buffer | undefined {
  try {
    const cache = readFileSync(usedCacheOf(file))
    const bytecode = cache.subarray(checksumBytes)
    return cache.readUInt32LE() === checksumOf(source, bytecode) ? bytecode : undefined
  } catch {
    return undefined
  }
}

/** The name in stack traces. It is part of the cache, so it must not depend on the folder of the build. */
function nameOf(file: string): string {
  return `tutti/${basename(file)}`
}

function usedCacheOf(file: string): string {
  const own = cacheForFlags(file)
  return existsSync(own) ? own : cacheOf(file)
}

function cacheOf(file: string): string {
  return `${file}.${process.version}-${process.platform}-${process.arch}.cache`
}

/** V8 rejects bytecode that was saved under other flags. A cache at this path serves the processes that have the flags of this one. */
export function cacheForFlags(file: string): string {
  return `${file}.${cachedDataVersionTag()}.flags`
}

function checksumOf(source: Buffer, bytecode: Buffer): number {
  return crc32(bytecode, crc32(source))
}
