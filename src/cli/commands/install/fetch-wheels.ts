/** Downloads and verifies wheels. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { throwIfAborted } from '../../../base/abort.ts'
import { DataError, messageOf } from '../../../base/errors.ts'
import { sumOf } from '../../../base/sums.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { tryDownload } from '../../../data/files/download.ts'
import { hashContent } from '../../../data/files/verify-file.ts'
import type { Wheel } from '../../../nn/runtime/device/cuda-release.ts'
import type { InstallWork } from './installation.ts'
import { fetchFault, findWheel, loginFor } from './package-index.ts'

const bytesOf = (wheels: readonly Wheel[]): number => sumOf(wheels.map(({ sizeBytes }) => sizeBytes))

/** @returns what is wrong with the file, or undefined if it is the wheel */
async function faultOf(path: string, { sha256 }: Wheel, signal: AbortSignal): Promise<string | undefined> {
  try {
    const found = await hashContent(path, { signal })
    return found === sha256 ? undefined : `different content with SHA-256 ${found}`
  } catch (error) {
    throwIfAborted(signal)
    return messageOf(error)
  }
}

/**
 * Fills a folder with the wheels. It keeps those that are there, and resumes a cut download.
 * @param movedBy - The flag or variable that chooses the folder
 * @throws {DataError} if a wheel cannot be fetched, or has another hash
 */
export async function fetchWheels(
  wheels: readonly Wheel[],
  folder: string,
  index: URL,
  { signal, onProgress, movedBy }: InstallWork & { readonly movedBy: string },
): Promise<void> {
  const absent = wheels.filter(({ name }) => !existsSync(join(folder, name)))
  const present = wheels.filter((wheel) => !absent.includes(wheel))
  await verifyWheels(present, folder, { signal, onProgress })
  // An index that lacks a wheel fails before the long downloads.
  const urls = await Promise.all(absent.map(({ name }) => findWheel(name, index, signal)))
  for (const [at, wheel] of absent.entries()) {
    const [url, before] = [urls[at]!, bytesOf(absent.slice(0, at))]
    const reasons = await tryDownload([url.href], join(folder, wheel.name), {
      name: wheel.name,
      sizeBytes: wheel.sizeBytes,
      headers: loginFor(url, index),
      movedBy,
      signal,
      faultOf: (part) => faultOf(part, wheel, signal),
      onProgress: ({ done }) => onProgress('download', before + done, bytesOf(absent)),
    })
    if (reasons) throw fetchFault(wheel.name, new URL(url.origin), reasons.join())
  }
}

/** @throws {DataError} if the folder lacks a wheel, or if one has another hash */
export async function verifyWheels(wheels: readonly Wheel[], folder: string, { signal, onProgress }: InstallWork): Promise<void> {
  const absent = wheels.map(({ name }) => name).filter((name) => !existsSync(join(folder, name)))
  if (absent.length > 0) {
    const fix = 'fill it with tutti install gpu --download FOLDER, on a machine with a network'
    throw new DataError(faultText(`install: ${folder} lacks wheels`, listed(absent), 'no such file', fix))
  }
  for (const [at, wheel] of wheels.entries()) {
    onProgress('verify', bytesOf(wheels.slice(0, at)), bytesOf(wheels))
    const path = join(folder, wheel.name)
    const fault = await faultOf(path, wheel, signal)
    if (fault)
      throw new DataError(faultText(`install: ${path} is damaged`, `SHA-256 ${wheel.sha256}`, fault, 'delete it, and fetch it again'))
  }
}
