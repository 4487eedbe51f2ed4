/** The exported readers of tables. Unlike those that the package calls itself, they let workers read a large table. */
import { kinds, type KnownOptions, oneOf, requireOptions } from '../../../base/option-checks.ts'
import type { Dataset } from '../../dataset.ts'
import type { ReadContext } from '../../read-context.ts'
import type { CsvOptions } from '../csv-options.ts'
import type { ReaderId } from '../index.ts'
import * as files from '../read-file.ts'
import { textList } from '../reader.ts'
import { tableWorkers } from './table-workers.ts'
import type { WorkerOptionName } from '../../../base/worker-option-names.ts'

/** The workers that read a large table and keep its rows. The options mean the same as those of `fit`. */
export interface WorkerOptions {
  /** Number of workers (default: one for each core or slot). */
  readonly workers?: number | 'auto'
  /** Where workers run (default: `threads`). */
  readonly fabric?: 'virtual' | 'threads' | 'mpi' | 'hybrid'
  readonly threadsPerProcess?: number
  /** Hosts and their numbers of slots, such as `['a:8', 'b:8']`. */
  readonly hosts?: readonly string[]
  readonly hostsFrom?: string
  readonly minWorkers?: number
  readonly restarts?: number
  readonly mpirunArgs?: readonly string[]
  readonly ports?: string
  readonly kit?: boolean
  readonly trustedNetwork?: boolean
  readonly memory?: number | string
  readonly timeoutMs?: number
}

const known: Record<WorkerOptionName | 'memory', KnownOptions[string]> = {
  workers: { expected: "an integer of at least 1, or 'auto'", fits: (value) => value === 'auto' || kinds.count.fits(value) },
  fabric: oneOf('virtual', 'threads', 'mpi', 'hybrid'),
  threadsPerProcess: kinds.count,
  hosts: { ...textList, expected: "an array of hosts, such as ['a:8', 'b:8']" },
  hostsFrom: kinds.text,
  minWorkers: kinds.count,
  restarts: kinds.wholeNumber,
  mpirunArgs: kinds.array,
  ports: kinds.text,
  kit: kinds.flag,
  trustedNetwork: kinds.flag,
  memory: true,
  timeoutMs: kinds.positive,
}

/** Those of some options that choose the workers. */
export const workerOptionsOf = (options: object): WorkerOptions =>
  Object.fromEntries(Object.entries(options).filter(([name, value]) => Object.hasOwn(known, name) && value !== undefined))

/**
 * Reads a file of any known format, or a folder of images. A pattern or a folder of parts is read like one joined file.
 * @param path - May also be `-` for standard input, or an address: `https://…`, `s3://…`, or `postgres://…` with `query`
 * @throws {DataError} if the format is unknown or the content is invalid
 */
export async function readFile<R extends ReaderId = ReaderId>(
  path: string,
  options?: files.ReadFileOptions<R> & WorkerOptions & ReadContext,
  outer: ReadContext = {},
): Promise<Dataset> {
  const [own, spread] = separate('readFile', options)
  return await files.readFile<R>(path, own, { ...outer, isForUser: true, tableWorkers: tableWorkers(spread) })
}

/** Reads delimited text, with or without a header; see {@link CsvOptions}. */
export async function readCsv(
  path: string,
  options?: CsvOptions & WorkerOptions & ReadContext,
  context: ReadContext = {},
): Promise<Dataset> {
  const [own, spread] = separate('csv', options)
  return await files.readCsv(path, own, { ...context, isForUser: true, tableWorkers: tableWorkers(spread) })
}

function separate<Options>(where: string, options: Options): [Options, WorkerOptions] {
  // The reader reports both mistakes.
  if (!kinds.object.fits(options) || options instanceof AbortSignal) return [options, {}]
  const spread = workerOptionsOf(options as object)
  requireOptions(where, spread, known)
  return [Object.fromEntries(Object.entries(options as object).filter(([name]) => !Object.hasOwn(known, name))) as Options, spread]
}
