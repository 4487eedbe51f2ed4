/** Packs the kit into an archive. Equal files give equal bytes, so a kit is named by the hash of its archive. */
import { Buffer } from 'node:buffer'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { throwIfAborted } from '../../base/abort.ts'
import { beforeExitNow } from '../../base/before-exit.ts'
import { TransportError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { isTemporary, Replacement, replaceFile } from '../../base/files/replace-file.ts'
import { readText } from '../../base/memory/machine.ts'
import { note } from '../../base/warn.ts'
import { type Installation, mpiSettingsFiles } from './installation.ts'
import { type KitFiles, nativeFiles, packageFiles } from './kit-files.ts'
import { enterScript, ownKitsFolder } from './kit-scripts.ts'

export interface Kit {
  /** The name of its folder on a host. */
  readonly name: string
  readonly archive: string
  readonly sha256: string
  readonly archiveBytes: number
  readonly unpackedBytes: number
  /** The oldest GNU C library that can run it. */
  readonly glibc: string
}

/** Blocks of this size are compressed in parallel. gzip reads them as one file. */
const blockBytes = 2 ** 22
const blocksAtOnce = 4
const keptArchives = 2
const abandonedMs = 60_000
const unusedFiles = ['*.ts', '*.[cm]ts', '*.map', '*.flags', 'dist-types', './tutti/dist/commonjs']

/** Hosts that join at the same time wait for one archive. */
let lastCall: Promise<unknown> = Promise.resolve()

/** The kit of this installation. It is packed again only if a part has changed. */
export function ownKit(own: Installation, signal: AbortSignal): Promise<Kit> {
  const kit = lastCall.then(() => findOrBuild(own, signal))
  lastCall = kit.catch(() => {})
  return kit
}

async function findOrBuild(own: Installation, signal: AbortSignal): Promise<Kit> {
  const packages = packageFiles(own.root)
  const base = join(ownKitsFolder(), `archive-${stampOf(own, packages)}`)
  const archive = `${base}.tgz`
  const known = objectIn(readText(`${base}.json`) ?? '') as Kit | undefined
  if (known && existsSync(archive) && statSync(archive).size === known.archiveBytes) return { ...known, archive }
  note('packing this installation for the hosts, which is needed only once')
  const files = new Map([...packages, ...(await nativeFiles(own))])
  const links = mkdtempSync(join(tmpdir(), 'tutti-kit-'))
  const removeLinks = (): void => rmSync(links, { recursive: true, force: true })
  const forget = beforeExitNow(removeLinks)
  try {
    for (const [path, source] of files) {
      mkdirSync(dirname(join(links, path)), { recursive: true })
      if (existsSync(source)) symlinkSync(source, join(links, path))
    }
    writeFileSync(join(links, 'enter'), enterScript)
    const kit = await pack(links, archive, signal)
    replaceFile(`${base}.json`, Buffer.from(JSON.stringify(kit)))
    removeOldArchives(archive)
    return kit
  } finally {
    forget()
    removeLinks()
  }
}

/** A hash that changes with any part of the installation, and is quick to compute. */
function stampOf(own: Installation, packages: KitFiles): string {
  const hash = createHash('sha256').update(JSON.stringify(own))
  for (const source of packages.values()) if (source.endsWith('/package.json')) hash.update(readFileSync(source))
  for (const file of [process.execPath, own.mpirun, own.oneDnn ?? '', join(own.root, 'dist/index.js'), ...mpiSettingsFiles()]) {
    const stats = statSync(file, { throwIfNoEntry: false })
    hash.update(`${file} ${stats?.size} ${stats?.mtimeMs}`)
  }
  return hash.digest('hex').slice(0, 16)
}

async function pack(folder: string, archive: string, signal: AbortSignal): Promise<Kit> {
  using file = new Replacement(archive)
  const hash = createHash('sha256')
  const pending: Promise<Buffer>[] = []
  let [unpackedBytes, glibcMinor] = [0, 0]
  const writeOldest = async (): Promise<void> => {
    const bytes = await pending.shift()!
    hash.update(bytes)
    file.write(bytes)
  }
  for await (const block of tarBlocks(folder)) {
    throwIfAborted(signal)
    pending.push(promisify(gzip)(block, { level: 1, chunkSize: blockBytes }))
    unpackedBytes += block.length
    glibcMinor = Math.max(glibcMinor, newestGlibcIn(block))
    if (pending.length === blocksAtOnce) await writeOldest()
  }
  while (pending.length > 0) await writeOldest()
  file.finish()
  const sha256 = hash.digest('hex')
  return {
    name: `kit-${sha256.slice(0, 16)}`,
    archive,
    sha256,
    archiveBytes: statSync(archive).size,
    unpackedBytes,
    glibc: `2.${glibcMinor}`,
  }
}

async function* tarBlocks(folder: string): AsyncGenerator<Buffer> {
  const repeatable = [
    '--sort=name',
    '--mtime=2000-01-01 UTC',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    '--mode=u+rw,go=',
    '--format=gnu',
  ]
  const excluded = unusedFiles.map((pattern) => `--exclude=${pattern}`)
  // Ctrl-C must reach only the driver. tar ends when its output closes.
  const tar = spawn('tar', ['-chf', '-', '-b', '128', ...repeatable, ...excluded, '.'], {
    cwd: folder,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const ended = new Promise<unknown>((resolve) => tar.on('close', resolve).on('error', resolve))
  const errors = text(tar.stderr)
  let [chunks, size] = [[] as Buffer[], 0]
  for await (const chunk of tar.stdout as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    size += chunk.length
    if (size < blockBytes) continue
    const all = Buffer.concat(chunks)
    yield all.subarray(0, blockBytes)
    chunks = [all.subarray(blockBytes)]
    size -= blockBytes
  }
  yield Buffer.concat(chunks)
  const outcome = await ended
  if (outcome === 0) return
  const got = (await errors).split('\n')[0] || String(outcome)
  throw new TransportError(`hosts: cannot pack the kit — expected GNU tar to read this installation, got ${got}`)
}

/** A program lists the versions of the C library that it needs as strings, such as `GLIBC_2.28`. */
function newestGlibcIn(bytes: Buffer): number {
  const mark = 'GLIBC_2.'
  let newest = 0
  for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1)) {
    const minor = Number.parseInt(bytes.toString('latin1', at + mark.length, at + mark.length + 3), 10)
    if (bytes[at - 1] === 0 && minor > newest) newest = minor
  }
  return newest
}

function removeOldArchives(newest: string): void {
  const folder = dirname(newest)
  const paths = readdirSync(folder).flatMap((name) => (/^archive-\w{16}\.tgz$/.test(name) ? join(folder, name) : []))
  const timeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0
  // A killed driver leaves its temporary file. Another one may still write to a new file.
  for (const path of readdirSync(folder)
    .filter(isTemporary)
    .map((name) => join(folder, name)))
    if (timeOf(newest) - timeOf(path) > abandonedMs) rmSync(path, { force: true })
  for (const path of paths.sort((a, b) => timeOf(b) - timeOf(a)).slice(keptArchives))
    for (const file of [path.replace(/tgz$/, 'json'), path]) rmSync(file, { force: true })
}
