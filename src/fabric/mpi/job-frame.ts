import { buffer } from 'node:stream/consumers'
import { deserialize, serialize } from 'node:v8'
import type { LaunchOptions } from '../launch.ts'
import { frame } from '../launchers/frames.ts'
import type { RunSpec } from '../launchers/messages.ts'
import { pack, type Packed } from '../launchers/packed.ts'
import { runSpecOf } from '../launchers/run.ts'
import { connectToDriver } from './driver-link.ts'
import { seal, sealBytes, unseal } from './sealing.ts'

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
  /** Whether processes may run on other hosts. The job and the connections to the driver are then encrypted. */
  readonly hasHosts: boolean
}

/** The job, which the first process gets from the driver and broadcasts to the others. */
export interface JobFrame extends JobPlace {
  readonly run: RunSpec
  readonly warmUpJob: Packed | undefined
  readonly transport: 'mpi' | 'hybrid'
  /** Only used in a resident world. Processes that `launch` starts get the module on their command line. */
  readonly moduleUrl: string
}

/** Asks the driver for the key of the job and of the messages between ranks. */
export interface KeyRequest {
  readonly type: 'key'
  readonly token: string
}

/** The job for the processes of a run. Even on a trusted network it is encrypted, because it may contain the keys for S3. */
export function jobBytes(options: LaunchOptions<unknown>, place: JobPlace, key: Uint8Array): Uint8Array {
  const bytes = serialize({
    ...place,
    run: { ...runSpecOf(options), key: place.hasHosts && !options.trustedNetwork ? key : undefined },
    warmUpJob: options.warmUpJob ? pack(options.warmUpJob) : undefined,
    transport: options.fabric === 'hybrid' ? 'hybrid' : 'mpi',
    moduleUrl: options.module.href,
  } satisfies JobFrame)
  return place.hasHosts ? seal(key, 'job', bytes) : bytes
}

/** Reverses {@link jobBytes}. */
export async function openJob(bytes: Uint8Array, place: JobPlace): Promise<JobFrame> {
  if (!place.hasHosts) return deserialize(bytes)
  const socket = await connectToDriver(place)
  socket.write(frame({ type: 'key', token: place.token } satisfies KeyRequest))
  // The threads of the process share the arrays of the job.
  const plain = new Uint8Array(new SharedArrayBuffer(bytes.length - sealBytes))
  unseal(await buffer(socket), 'job', bytes, plain)
  return deserialize(plain)
}
