import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { BackendError } from '../errors.ts'

/** The packages that `npm install --omit=optional` leaves out, and what needs them. Native code is in a second package. */
export const optionalPackages = {
  koffi: 'training and prediction',
  esbuild: 'TypeScript scripts and modules',
  sharp: 'image files',
  'lz4-napi': 'Feather and Parquet files with LZ4',
  amqplib: 'message queues',
} as const

/** The name of an optional package. */
export type OptionalPackage = keyof typeof optionalPackages

/** The command that installs a package together with its native code. */
export function installCommand(name: OptionalPackage): string {
  return `npm install --include=optional ${name}`
}

/** The error for a package that is missing, or whose native code is missing. */
export function missingPackage(name: OptionalPackage, cause: unknown): BackendError {
  const problem = `the package${name === 'amqplib' ? '' : ` or its ${process.platform}-${process.arch} binary`} cannot be loaded`
  return new BackendError(`${name}: ${problem} — ${optionalPackages[name]} need it (run ${installCommand(name)})`, { package: name }, cause)
}

/** @throws {BackendError} BACKEND with the command that installs sharp */
export async function loadSharp(): Promise<typeof import('sharp').default> {
  try {
    return (await import('sharp')).default
  } catch (cause) {
    throw missingPackage('sharp', cause)
  }
}

let lz4: typeof import('lz4-napi') | undefined

/** It uses `require`, because the readers of pages cannot wait. @throws {BackendError} BACKEND with the command that installs lz4-napi */
export function loadLz4(): typeof import('lz4-napi') {
  try {
    lz4 ??= createRequire(import.meta.url)('lz4-napi') as typeof import('lz4-napi')
    return lz4
  } catch (cause) {
    throw missingPackage('lz4-napi', cause)
  }
}

/** @throws {BackendError} BACKEND with the command that installs esbuild */
export async function loadEsbuild(): Promise<typeof import('esbuild')> {
  try {
    const esbuild = await import('esbuild')
    // esbuild looks for its binary only at the first call.
    await esbuild.transform('')
    return esbuild
  } catch (cause) {
    throw missingPackage('esbuild', cause)
  }
}

/** @throws {BackendError} BACKEND with the command that installs amqplib */
export async function loadAmqplib(): Promise<typeof import('amqplib')> {
  try {
    return await import('amqplib')
  } catch (cause) {
    throw missingPackage('amqplib', cause)
  }
}

/** The helpers of pgpass. Its main function cannot take the path of a file. */
interface Pgpass {
  getFileName(): string
  parseLine(line: string): { readonly password: string } | null
  match(login: object, entry: object): boolean
}

/** @throws {BackendError} BACKEND with the command that installs the client of PostgreSQL */
export async function loadPostgres() {
  try {
    const [pg, copy] = [(await import('pg')).default, (await import('pg-copy-streams')).default]
    const pgpass = (await import('pgpass/lib/helper.js')).default as Pgpass
    return { Client: pg.Client, copyTo: copy.to, pgpass }
  } catch (cause) {
    throw missingClient('postgres', 'pg pg-copy-streams pgpass@1.0.6', cause)
  }
}

/** @throws {BackendError} BACKEND with the command that installs the SDK */
export async function loadS3() {
  // Bundlers accept a missing package only if it is awaited within `try`.
  try {
    return { S3: (await import('@aws-sdk/client-s3')).S3, Upload: (await import('@aws-sdk/lib-storage')).Upload }
  } catch (cause) {
    throw missingClient('s3', '@aws-sdk/client-s3 @aws-sdk/lib-storage', cause)
  }
}

/** It is large, and its data has a share-alike licence, so users install it themselves. @throws {BackendError} BACKEND with that command */
export async function loadHolidays() {
  try {
    return (await import('date-holidays')).default
  } catch (cause) {
    const text = 'holidays: a package is missing — the calendars are in date-holidays (run npm install date-holidays)'
    throw new BackendError(text, { package: 'date-holidays' }, cause)
  }
}

function missingClient(scheme: string, packages: string, cause: unknown): BackendError {
  const text = `${scheme}: a package is missing — ${scheme}:// addresses need their client (run npm install ${packages})`
  return new BackendError(text, { package: packages.split(' ')[0] }, cause)
}

/** The packages of `tutti group` and `tutti site`. They are optional, too. */
const sitePackages = ['aedes', 'mqtt', 'noise-handshake', 'selfsigned', 'valibot', 'ws']

/** Call it before a module of `sites/` is imported. @throws {BackendError} with the command that installs the missing packages */
export function requireSitePackages(): void {
  const { resolve } = createRequire(import.meta.url)
  const missing = sitePackages.filter((name) => !resolve.paths(name)?.some((dir) => existsSync(join(dir, name))))
  if (missing.length === 0) return
  const fix = `npm install --include=optional ${missing.join(' ')}`
  throw new BackendError(`sites: a package is missing — groups and sites need ${missing.join(', ')} (run ${fix})`, { package: missing[0] })
}
