/** Implements `workers: 'auto'`. The choice uses sizes and no clock, so a job always gets the same number on one machine. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError, MemoryError } from '../../base/errors.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { warn } from '../../base/warn.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import { namedSlots } from '../../fabric/mpi/named-hosts.ts'
import type { JobSize } from '../../systems/job-sizes.ts'
import { autoFolder } from '../options/auto-resume.ts'
import { automatic, type SpreadOptions } from '../options/spec.ts'
import { memoryOf } from './spread.ts'
import { isDataset } from '../../data/dataset.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { fabricOf, choosesOnHosts, hasOpenWorkers, type HostChoice } from '../../fabric/host-choice.ts'

/** The key of an upper limit for `auto` in the options of a run. */
export const mostWorkers = Symbol('mostWorkers')
/** Marks a number of workers that is lowered, with a warning, if they do not fit into memory. */
export const mayBeFewer = Symbol('mayBeFewer')
/** The key of the number of workers that a job keeps busy. It gets more if there are more hosts, or if the user has given their slots. */
export const usefulWorkers = Symbol('usefulWorkers')
export type AutoOptions = SpreadOptions & {
  readonly [usefulWorkers]?: number
  readonly [mostWorkers]?: number
  readonly [mayBeFewer]?: true
}

/** The time to start and warm up a further worker, in seconds, and the cost of communication relative to threads. */
const costs = { threads: { start: 0.1, sync: 1 }, processes: { start: 0.2, sync: 2 }, hosts: { start: 0.5, sync: 20 } } as const
/** The part of the option `memory` that each worker needs, so that most of it is left for the rows. */
const bytesPerWorker = 2 ** 29

/** On hosts, a worker should have at least this much to do, in seconds. */
const leastWorkSeconds = 0.1

/** Whether the options leave the number to `auto`. Simulations, partitions and `reproducible` keep the default. */
export function choosesWorkers(options: SpreadOptions & { readonly partition?: unknown }): boolean {
  const { workers, reproducible, fabric, faults, network, partition } = options
  return (
    workers === automatic && !reproducible && fabric !== 'virtual' && !faults?.length && !(network ?? partition) && !hasOpenWorkers(options)
  )
}

/** The number of workers with the shortest expected time. */
export function fastestWorkers(options: AutoOptions, job: JobSize, cores = availableCores()): number {
  const { fabric = 'threads', hosts, mpirunArgs = [], minWorkers = 1, threadsPerProcess = fabric === 'hybrid' ? 2 : 1 } = options
  const slots = fabric === 'threads' ? 0 : namedSlots(hosts, mpirunArgs, 1).reduce((sum, host) => sum + Number(host.slots), 0)
  const { start, sync } = costs[fabric === 'threads' ? fabric : slots > 0 ? 'hosts' : 'processes']
  const { seconds, syncSeconds = 0, parts = Infinity } = job
  const most = Math.min(slots || cores, parts, options[mostWorkers] ?? Infinity, (memoryOf(options) ?? Infinity) / bytesPerWorker)
  const timeOf = (workers: number): number => seconds / workers + Math.log2(workers) * (start + sync * syncSeconds)
  let best = fabric === 'threads' ? 1 : minWorkers
  for (let workers = best + 1; workers <= most; workers++) if (timeOf(workers) < timeOf(best)) best = workers
  return Math.max(options.threadsPerProcess ?? 1, best - (best % threadsPerProcess))
}

/** The number of workers that wrote the checkpoint from which a run resumes. */
export function savedWorkers(options: SpreadOptions): number | undefined {
  const dir = autoFolder(options) ?? options.resume
  const saved = typeof dir === 'string' && join(dir, 'checkpoint')
  return saved && existsSync(join(saved, 'latest.json')) ? readManifest(saved).worldSize : undefined
}

/** The number of task workers, if the rows of a run are on other hosts. */
function remoteHolders({ data, ...options }: SpreadOptions & { readonly data?: unknown }): number | undefined {
  const workers = usesMpi(fabricOf(options)) && isDataset(data) ? workersOfRows(data) : undefined
  return workers?.isLocal === false ? workers.count : undefined
}

/**
 * Replaces `auto` with a number. If it stays, the run treats it as a missing option.
 * @param sizeOf - Returns undefined if the result depends on the number of workers, or if the size is unknown
 */
export function withChosenWorkers<Options extends SpreadOptions>(
  options: Options,
  sizeOf: (options: Options) => JobSize | undefined,
): Options {
  if (options.workers !== automatic || hasOpenWorkers(options)) return options
  // Some systems resume only with the same number, and the cores may have changed.
  const saved = savedWorkers(options)
  if (saved) return { ...options, workers: saved }
  if (!choosesWorkers(options)) return options
  const [job, holders] = [sizeOf(options), remoteHolders(options)]
  // With fewer workers, hosts would have to read the rows of the others again.
  if (holders) return { ...options, workers: Math.max(1, Math.floor(Math.min(holders, job?.parts ?? Infinity))) }
  return job ? { ...options, workers: fastestWorkers(options, job) } : options
}

function withUsefulWorkers<Options extends AutoOptions>(options: Options, job: JobSize | undefined): Options {
  // The size of a job is its time on the CPU, and GPUs that the user has named should not idle.
  const bySize = job && !remoteHolders(options) && (options as HostChoice).device !== 'gpu' ? job.seconds / leastWorkSeconds : Infinity
  return { ...options, [usefulWorkers]: Math.min(bySize || 1, job?.parts ?? Infinity, options[usefulWorkers] ?? Infinity) }
}

/** Starts a run with the chosen workers. If its plan refuses that number, for example for lack of memory, it tries half of them. */
export async function onChosenWorkers<Options extends SpreadOptions, Result>(
  given: Options,
  sizeOf: (options: Options) => JobSize | undefined,
  run: (options: Options) => Promise<Result>,
): Promise<Result> {
  const options = given.workers === undefined && remoteHolders(given) ? { ...given, workers: automatic } : given
  if (choosesOnHosts(options)) return await run(withUsefulWorkers(options, sizeOf(options)))
  for (let chosen = withChosenWorkers(options, sizeOf); ; chosen = { ...chosen, workers: Number(chosen.workers) >> 1 })
    try {
      return await run(chosen)
    } catch (error) {
      const isRefusal = (error instanceof MemoryError || error instanceof ConfigError) && !('record' in error)
      const mayLower = options.workers === automatic || (error instanceof MemoryError && mayBeFewer in options)
      if (!(isRefusal && mayLower && Number(chosen.workers) > 1)) throw error
      if (options.workers !== automatic) warn(`workers: ${options.workers} workers do not fit into memory, so fewer are tried`)
    }
}
