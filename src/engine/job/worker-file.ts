/**
 * Loads a user's file on a worker. A host with the driver's files imports them, so that native add-ons work. Any other host imports the
 * bundle of the job from memory.
 */
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { pathToFileURL } from 'node:url'
import { packageUrl } from '../../base/files/package-url.ts'
import { ConfigError, messageOf, ProtocolError, TuttiError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { CodeReference } from './job.ts'
import { sha256Of } from './sha256.ts'

/** An export of a user's file, as a job names it. */
export type WorkerExport = Exclude<CodeReference, { readonly id: string }>

/** A user's file with everything that it imports, except tutti. */
export interface CodeBundle {
  readonly name: string
  /** An ES module whose default export has the exports of the file. */
  readonly code: string
  readonly sha256: string
  /** The driver's {@link packageUrl}. */
  readonly packageUrl: string
  /** The SHA-256 of each file that a host needs to do without `code`. */
  readonly files: Readonly<Record<string, string | undefined>>
}

/** For each path in a job, its bundle or the reason why it has none. */
export type SentCode = Readonly<Record<string, CodeBundle | string>>

type Exports = Readonly<Record<string, unknown>>

/** Stands for the worker's {@link packageUrl} in a bundle. */
export const packageMark = 'tutti-of-this-worker:/'

const received = new Set<SentCode>()

/** Lets this thread import the bundles of a job until the result is disposed. */
export function useSentCode(code: SentCode = {}): Disposable {
  received.add(code)
  return { [Symbol.dispose]: () => void received.delete(code) }
}

/**
 * @param what - The start of the error message, such as `fit: the learner’s file`
 * @throws {ConfigError} if this host lacks something that the job does not contain
 */
export async function importWorkerFile({ path, sha256 }: WorkerExport, what: string): Promise<Exports> {
  const sent = [...received].findLast((code) => path in code)?.[path]
  const isHere = hashOfFile(path) === sha256
  if (typeof sent === 'object' && !(isHere && hasImports(sent))) return await importBundle(sent)
  if (isHere) return (await import(pathToFileURL(path).href)) as Exports
  const reason = typeof sent === 'string' ? `, and cannot be sent, because ${sent}` : ''
  throw new ConfigError(
    `${what} on ${hostname()} is not the driver’s${reason} — expected ${path} with SHA-256 ${sha256.slice(0, 12)}… (copy it to this host)`,
    { path },
  )
}

function hasImports(bundle: CodeBundle): boolean {
  return bundle.packageUrl === packageUrl() && Object.entries(bundle.files).every(([path, sha256]) => hashOfFile(path) === sha256)
}

async function importBundle({ name, code, sha256 }: CodeBundle): Promise<Exports> {
  if (sha256Of(code) !== sha256) {
    const what = `module: ${name} has arrived damaged`
    throw new ProtocolError(faultText(what, `SHA-256 ${sha256}`, sha256Of(code), 'start again'))
  }
  // Without a name, each line of a stack trace would contain the whole bundle.
  const own = `${code.replaceAll(packageMark, packageUrl)}\n//# sourceURL=${encodeURIComponent(name)}`
  const url = `data:text/javascript;base64,${Buffer.from(own).toString('base64')}`
  try {
    return ((await import(url)) as { default: Exports }).default
  } catch (error) {
    throw error instanceof TuttiError ? error : hostFault(name, error)
  }
}

const missingFile = /\b(ENOENT|EACCES):|Cannot find (module|package)|cannot open shared object|data:text\/javascript/

/** Explains the error of a job whose code needs a file that only the driver has. Other errors stay as they are. */
export function withHostAdvice(error: unknown, code: SentCode = {}): unknown {
  const names = Object.values(code).flatMap((sent) => (typeof sent === 'object' ? sent.name : []))
  const isMissing = names.length > 0 && !(error instanceof TuttiError) && missingFile.test(messageOf(error))
  return isMissing ? hostFault(names.join(' or '), error) : error
}

function hostFault(name: string, error: unknown): ConfigError {
  const [got] = messageOf(error)
    .replaceAll(/data:text\/javascript;base64,[\w+/=]+/g, () => name)
    .split('\n')
  const fix = 'tutti sends no data files or native add-ons: import data as JSON, or copy the files to the same path on this host'
  return new ConfigError(faultText(`module: ${name} cannot run`, 'all files that it opens', got, fix))
}

/** The hash of a file, or undefined if it cannot be read. */
export function hashOfFile(path: string): string | undefined {
  try {
    return sha256Of(readFileSync(path))
  } catch {
    return undefined
  }
}
