/** Describes and names a run for its record. */
import { join } from 'node:path'
import { unusedPath } from '../../base/files/unused-path.ts'
import { machineMemory } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import type { Job } from '../../engine/job/job.ts'
import { machineInfo } from '../../engine/records/machine-info.ts'
import { pick } from '../../engine/records/pick.ts'
import type { RunConfig } from '../../engine/records/record.ts'
import { withoutLogins } from '../../fabric/broker/broker-url.ts'
import { mpirunVersion } from '../../fabric/requirements.ts'
import type { MemoryPlan } from './plan-memory.ts'
import type { Spread } from './spread.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { recordFormat } from '../../stored/record.ts'

/** The names and settings of a run, for its record. */
export interface Described
  extends MemoryPlan,
    Pick<RunConfig, 'system' | 'workload' | 'systemOptions' | 'rows' | 'globalBatchSize' | 'metric'> {
  readonly spread: Spread
  /** Undefined if the steps differ in size. */
  readonly samplesPerStep: number | undefined
  readonly steps: number
  /** The bytes that one worker sends per step, as far as they are known before the start. */
  readonly bytesPerStep: number
  /** The estimated training time, in seconds. It is absent if the work of a step is unknown. */
  readonly expectedSeconds?: number
  readonly origin?: NonNullable<RunConfig['origin']>
  /** Further settings for the record, under the names of the library's options. */
  readonly options: Readonly<Record<string, unknown>>
}

let asked: Promise<Record<string, string>> | undefined
/** The MPI version of this machine, if it has MPI. The result is cached for the process. */
export function mpiVersion(): Promise<Record<string, string>> {
  asked ??= mpirunVersion().then(
    (version) => ({ mpi: version }),
    () => ({}),
  )
  return asked
}

type RecordedJob = Pick<Job, 'seed' | 'programHash' | 'version'> & {
  readonly rows: Pick<Job['rows'], 'windowRows'>
  readonly data: Pick<Job['data'], 'hash'>
}

/** The configuration of a job, as its record stores it. */
export function runConfig(job: RecordedJob, described: Described, startedAt: Date, versions: Readonly<Record<string, string>>): RunConfig {
  const { spread } = described
  const stamp = startedAt.toISOString().replace(/[:.]/g, '-').slice(0, 23)
  const memory = machineMemory()
  return {
    format: recordFormat.kind,
    recordVersion: recordFormat.version,
    id: `${stamp}-${described.system}-${slugOf(described.workload)}-${spread.fabric}-${spread.workers}-s${job.seed}`,
    ...pick(described, 'system', 'workload', 'origin'),
    ...pick(spread, 'fabric', 'paradigm', 'workers', 'processes', 'threadsPerProcess', 'hosts'),
    seed: job.seed,
    ...pick(described, 'rows', 'globalBatchSize'),
    systemOptions: withoutLogins(described.systemOptions),
    options: { ...described.options, ...(job.rows.windowRows !== undefined && { inPasses: true }) },
    programHash: job.programHash,
    dataHash: job.data.hash,
    metric: described.metric,
    preflight: {
      ranks: spread.workers,
      threads: spread.workers,
      memoryBytes: described.memoryBytes,
      ...present({ rowBytes: described.rowBytes, limitBytes: spread.memory, inMemoryBytes: described.inMemoryBytes }),
      freeBytes: described.fullestHost?.freeBytes ?? memory.freeBytes,
      ...(usesMpi(spread.fabric) &&
        present({ processes: spread.processes, numHosts: spread.shares?.length, host: described.fullestHost?.name })),
      ...pick(described, 'bytesPerStep', 'steps', 'expectedSeconds'),
    },
    machine: machineInfo(versions, memory),
    startedAt: startedAt.toISOString(),
    version: job.version,
  }
}

/** A name as part of a file name. The name of a workload may be the path or the id of an environment. */
export function slugOf(name: string): string {
  return name
    .replaceAll(/\.*[/\\:]/g, '-')
    .replaceAll(/-+/g, '-')
    .replace(/^-/, '')
}

/**
 * The default run folder, `runs/<stamp>-<name>` in the working directory. A number is appended if another run started in the same second.
 */
export function defaultRunFolder(name: string, now: Date): string {
  const stamp = now.toISOString().replace(/[:.]/g, '-').slice(0, 19)
  return unusedPath(join('runs', `${stamp}-${slugOf(name)}`))
}
