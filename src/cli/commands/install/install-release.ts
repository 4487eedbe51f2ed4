/**
 * Installs a release on this machine. The installation gets its name only when it is complete.
 *
 *     FOLDER/            the installation
 *     FOLDER.lock        held by the process that installs
 *     FOLDER.wheels/     the downloads; they stay after a failure, so that the next call continues
 *     FOLDER.part-ID/    the files that are being unpacked
 */
import { randomUUID } from 'node:crypto'
import { accessSync, constants, mkdirSync, readdirSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { beforeExitNow } from '../../../base/before-exit.ts'
import { DataError } from '../../../base/errors.ts'
import { sumOf } from '../../../base/sums.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { note } from '../../../base/warn.ts'
import { withFileLock } from '../../../data/files/file-lock.ts'
import { bytesIn, isDiskError } from '../../../data/files/receive-file.ts'
import { cacheVariable, unwritable } from '../../../data/files/unwritable.ts'
import type { CudaRelease } from '../../../nn/runtime/device/cuda-release.ts'
import { fetchWheels, verifyWheels } from './fetch-wheels.ts'
import { type InstallWork, isInstalled, unpackedBytes } from './installation.ts'
import { unpackWheel } from './unpack-wheel.ts'

const remove = (path: string): void => rmSync(path, { recursive: true, force: true })

/** @param source - A package index, or a folder of wheels @throws {DataError} if a wheel or the disk fails */
export async function installRelease(release: CudaRelease, folder: string, source: URL | string, work: InstallWork): Promise<void> {
  let isWaiting = false
  const onWait = (): void => {
    if (!isWaiting) note(`waiting for another installation into ${folder}`)
    isWaiting = true
  }
  const install = async (): Promise<void> => {
    if (!isInstalled(release, folder)) await installAlone(release, folder, source, work)
  }
  try {
    mkdirSync(dirname(folder), { recursive: true })
    await withFileLock(`${folder}.lock`, work.signal, install, onWait)
  } catch (error) {
    throw isDiskError(error) ? unwritable(folder, 'written', error, cacheVariable) : error
  }
}

async function installAlone(release: CudaRelease, folder: string, source: URL | string, work: InstallWork): Promise<void> {
  // A process that was killed has left its part. A damaged installation is of no use either.
  for (const name of readdirSync(dirname(folder))) if (name.startsWith(`${basename(folder)}.part-`)) remove(join(dirname(folder), name))
  remove(folder)
  const [part, downloads] = [`${folder}.part-${randomUUID()}`, `${folder}.wheels`]
  const forget = beforeExitNow(() => remove(part))
  try {
    mkdirSync(part)
    requirePrograms(part)
    requireSpace(dirname(folder), unpackedBytes(release) + (source instanceof URL ? bytesToFetch(release, downloads) : 0))
    if (source instanceof URL) await fetchWheels(release.wheels, downloads, source, { ...work, movedBy: cacheVariable })
    else await verifyWheels(release.wheels, source, work)
    await unpackAll(release, source instanceof URL ? downloads : source, part, work)
    // Another host that shares this cache may have been faster.
    if (!isInstalled(release, folder)) renameSync(part, folder)
    remove(downloads)
  } finally {
    forget()
    remove(part)
  }
}

async function unpackAll(release: CudaRelease, wheels: string, part: string, { signal, onProgress }: InstallWork): Promise<void> {
  const totalBytes = unpackedBytes(release)
  let doneBytes = 0
  const onBytes = (count: number): void => {
    doneBytes += count
    onProgress('unpack', doneBytes, totalBytes)
  }
  for (const wheel of release.wheels) await unpackWheel(join(wheels, wheel.name), wheel, part, onBytes, signal)
  if (!isInstalled(release, part))
    throw new DataError(faultText(`install: ${part} is incomplete`, 'all files of the wheels', 'fewer', 'run the command again'))
}

function bytesToFetch({ wheels }: CudaRelease, downloads: string): number {
  return sumOf(wheels.map(({ name, sizeBytes }) => sizeBytes - bytesIn(join(downloads, name)) - bytesIn(join(downloads, `${name}.part`))))
}

function requireSpace(folder: string, needBytes: number): void {
  const { blocks, bavail, bsize } = statfsSync(folder)
  // Some network file systems report no size.
  if (blocks === 0 || bavail * bsize >= needBytes) return
  const [expected, fix] = [`${formatBytes(needBytes)} free in ${folder}`, `free some space, or set ${cacheVariable}`]
  throw new DataError(faultText('install: the disk is too full', expected, formatBytes(bavail * bsize), fix))
}

/** A disk that is mounted with `noexec` can load no library. */
function requirePrograms(part: string): void {
  const probe = join(part, 'probe')
  writeFileSync(probe, '', { mode: 0o700 })
  try {
    accessSync(probe, constants.X_OK)
  } catch {
    const fix = `set ${cacheVariable} to a folder on another disk`
    throw new DataError(faultText(`install: ${dirname(part)} may hold no programs`, 'a disk that allows them', 'one with noexec', fix))
  }
  rmSync(probe)
}
