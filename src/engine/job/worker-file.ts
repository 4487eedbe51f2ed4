import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { pathToFileURL } from 'node:url'
import { ConfigError } from '../../base/errors.ts'
import type { CodeReference } from './job.ts'
import { sha256Of } from './sha256.ts'

/** An export of a user's file, as a job names it. */
export type WorkerExport = Exclude<CodeReference, { readonly id: string }>

/**
 * The URL from which a worker imports a user's file.
 * @param what - The start of the error message, such as `fit: the learner’s file`
 * @throws {ConfigError} if the file on this host differs from the driver's
 */
export function workerFile({ path, sha256 }: WorkerExport, what: string): URL {
  if (hashOfFile(path) === sha256) return pathToFileURL(path)
  throw new ConfigError(
    `${what} on ${hostname()} is not the driver’s — expected ${path} with SHA-256 ${sha256.slice(0, 12)}… (copy it to this host)`,
    { path },
  )
}

/** The hash of a file, or undefined if it cannot be read. */
function hashOfFile(path: string): string | undefined {
  try {
    return sha256Of(readFileSync(path))
  } catch {
    return undefined
  }
}
