import type { LaunchOptions } from '../launch.ts'
import type { RunSpec } from '../launchers/messages.ts'
import { pack, type Packed } from '../launchers/packed.ts'
import { runSpecOf } from '../launchers/run.ts'

/** How ranks find their processes and the driver. */
export interface JobPlace {
  readonly ranksPerProcess: number
  /** The number of processes that take part. A resident world may have more. */
  readonly numProcesses: number
  /** Where the driver listens, in the order in which to try. */
  readonly addresses: readonly string[]
  readonly port: number
  /** Proves to the driver that a connection belongs to this run. */
  readonly token: string
}

/** The job, which the first process gets from the driver and broadcasts to the others. */
export interface JobFrame extends JobPlace {
  readonly run: RunSpec
  readonly warmUpJob: Packed | undefined
  readonly transport: 'mpi' | 'hybrid'
  /** Only used in a resident world. Processes that `launch` starts get the module on their command line. */
  readonly moduleUrl: string
}

/** Builds the job for the processes of a run. */
export function jobFrame(options: LaunchOptions<unknown>, place: JobPlace): JobFrame {
  return {
    ...place,
    run: runSpecOf(options),
    warmUpJob: options.warmUpJob ? pack(options.warmUpJob) : undefined,
    transport: options.fabric === 'hybrid' ? 'hybrid' : 'mpi',
    moduleUrl: options.module.href,
  }
}
