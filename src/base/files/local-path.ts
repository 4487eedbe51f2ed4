import { existsSync, fstatSync, realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { ConfigError } from '../errors.ts'
import { isAddress, shownAddress } from '../text/address.ts'
import { faultText } from '../text/fault-text.ts'

/**
 * The file system would take `s3://bucket/key` for the local path `s3:/bucket/key`.
 * @throws {ConfigError} if the path is an address
 */
export function requireLocalPath(where: string, path: string): void {
  if (isAddress(path)) throw new ConfigError(addressText(where, path))
}

/** The error message for an address in the place of a path. */
export function addressText(where: string, path: string): string {
  const fix = /^file:/i.test(path) ? 'leave out file://' : 'use a local copy, or mount the storage'
  return faultText(`${where}: this address is not supported here`, 'a local path', shownAddress(path), fix)
}

/** Whether two paths or file descriptors lead to one regular file, also through links. */
export function isSameFile(one: string | number, other: string | number): boolean {
  try {
    const [a, b] = [one, other].map((file) =>
      typeof file === 'number' ? fstatSync(file, { bigint: true }) : statSync(file, { bigint: true }),
    )
    return a!.isFile() && a!.ino === b!.ino && a!.dev === b!.dev
  } catch {
    return false
  }
}

/** Whether a path is a folder or lies below it, also through links. */
export function isWithin(path: string, folder: string): boolean {
  const own = resolve(path)
  if (existsSync(own) && existsSync(folder) && realpathSync(own) === realpathSync(folder)) return true
  return dirname(own) !== own && isWithin(dirname(own), folder)
}
