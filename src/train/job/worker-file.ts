import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { pathToFileURL } from 'node:url'
import { ConfigError } from '../../errors.ts'
import type { CodeReference } from './job.ts'

/** An export of a user's file, as a job names it. */
export type WorkerExport = Exclude<CodeReference, { readonly id: string }>

/**
 * The address under which a worker may import a user's file.
 * @param what - says whose file it is: `fit: the learner’s file`
 * @throws {ConfigError} when this host has another file than the driver
 */
export function workerFile({ path, sha256 }: WorkerExport, what: string): URL {
  if (sha256Of(path) === sha256) return pathToFileURL(path)
  throw new ConfigError(
    `${what} on ${hostname()} is not the driver’s — expected ${path} with SHA-256 ${sha256.slice(0, 12)}… (copy it to this host)`,
    { path },
  )
}

/** Hash of a file, or undefined where it is not. */
function sha256Of(path: string): string | undefined {
  try {
    return createHash('sha256').update(readFileSync(path)).digest('hex')
  } catch {
    return undefined
  }
}
