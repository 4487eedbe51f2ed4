/**
 * Calls NCCL, NVIDIA's library for exchanges between GPUs. It works on streams beside those of XLA, and no call waits for the GPU.
 * @see NVIDIA, nccl.h and cuda.h
 */
import { BackendError } from '../../../base/errors.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import { keepLoaded } from '../../../base/memory/keep-loaded.ts'
import { koffi } from '../../../base/memory/koffi.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import type { Device, DeviceArray, HostArray, Watch } from './device.ts'
import { librariesBeside } from './find-plugin.ts'

/** The id of a communicator has this many words. */
export const idWords = 32

const array = 'uintptr_t from, uintptr_t into, size_t count, int type'
const link = 'uintptr_t comm, uintptr_t stream'

const ofNccl = {
  ncclGetUniqueId: 'void *id',
  ncclCommInitRankConfig: 'void *comm, int size, NcclId id, int rank, void *config',
  ncclCommGetAsyncError: 'uintptr_t comm, void *status',
  ncclCommAbort: 'uintptr_t comm',
  ncclGroupStart: '',
  ncclGroupEnd: '',
  ncclAllReduce: `${array}, int op, ${link}`,
  ncclReduce: `${array}, int op, int root, ${link}`,
  ncclReduceScatter: `${array}, int op, ${link}`,
  ncclBroadcast: `${array}, int root, ${link}`,
  ncclAllGather: `${array}, ${link}`,
  ncclSend: `uintptr_t from, size_t count, int type, int peer, ${link}`,
  ncclRecv: `uintptr_t into, size_t count, int type, int peer, ${link}`,
}

const ofCuda = {
  cuDeviceGet: 'void *device, int number',
  cuDeviceGetUuid_v2: 'void *uuid, int device',
  cuDevicePrimaryCtxRetain: 'void *context, int device',
  cuCtxSetCurrent: 'uintptr_t context',
  cuStreamCreate: 'void *stream, unsigned int flags',
  cuStreamWaitEvent: 'uintptr_t stream, uintptr_t event, unsigned int flags',
  cuStreamDestroy_v2: 'uintptr_t stream',
  cuEventCreate: 'void *event, unsigned int flags',
  cuEventRecord: 'uintptr_t event, uintptr_t stream',
  cuEventQuery: 'uintptr_t event',
  cuEventDestroy_v2: 'uintptr_t event',
}

type Name = keyof typeof ofNccl | keyof typeof ofCuda
type Argument = number | bigint | object

/** The statuses that only say that something has not finished. */
const unfinished = { nccl: 7, cuda: 600 }
const flags = { ownStream: 1, withoutTiming: 2 }
/** The size, the magic number, the version 2.14, and the wish that calls never block. NCCL fills in all later fields. */
const config = Int32Array.of(24, 0, 0xcafebeef, 21_400, 0, -(2 ** 31))

const wayOut = 'set NCCL_DEBUG=INFO for the cause, or use --exchange host'

let hasIdType = false

function functionsIn(file: string, declarations: Readonly<Record<string, string>>) {
  keepLoaded(file)
  const library = koffi.load(file)
  return Object.entries(declarations).map(([name, parameters]) => [name, library.func(`int ${name}(${parameters})`)] as const)
}

/** A communicator of NCCL, with a stream that no other one can block. */
export interface Link {
  readonly comm: bigint
  readonly stream: bigint
}

/** One call of NCCL, without its last two arguments. */
export type Call = readonly [name: keyof typeof ofNccl, ...args: (number | bigint)[]]

/** An array on which NCCL works. */
export interface Lent {
  readonly array: DeviceArray
  readonly address: bigint
  /** Follows that work on its stream. */
  readonly event: bigint
}

/** NCCL on the GPU of one worker. */
export class Nccl implements Watch {
  /** Differs between any two GPUs of the world. */
  readonly uuid = new Int32Array(4)
  readonly #device: Device
  readonly #wait: (isReady: () => boolean) => void
  readonly #functions: Readonly<Record<Name, (...args: Argument[]) => number>>
  readonly #context: bigint
  readonly #links: Link[] = []
  /** The arrays that are freed as soon as NCCL has read them. */
  readonly #unread = new Set<Lent>()
  #failure: unknown

  /** @param wait - Returns when its argument does, and throws if a worker is lost @throws if NCCL cannot be loaded */
  constructor(device: Device, wait: (isReady: () => boolean) => void) {
    const { file, isCuda } = device.plugin
    const library = isCuda ? (librariesBeside(file, 'nccl')[0] ?? 'libnccl.so.2') : file
    if (!hasIdType) koffi.struct('NcclId', { words: koffi.array('int32_t', idWords) })
    hasIdType = true
    this.#device = device
    this.#wait = wait
    this.#functions = Object.fromEntries([...functionsIn(library, ofNccl), ...functionsIn(isCuda ? 'libcuda.so.1' : file, ofCuda)]) as never
    const gpu = Number(this.#make('cuDeviceGet', device.hardwareId))
    this.#call('cuDeviceGetUuid_v2', this.uuid, gpu)
    this.#context = this.#make('cuDevicePrimaryCtxRetain', gpu)
  }

  /** One member of a new link calls it, and sends the result to the others. */
  newId(): I32 {
    const id = new Int32Array(idWords)
    this.#call('ncclGetUniqueId', id)
    return id
  }

  /** Waits for all members. */
  connect(id: Int32Array, size: number, rank: number): Link {
    this.#call('cuCtxSetCurrent', this.#context)
    const stream = this.#make('cuStreamCreate', flags.ownStream)
    const made = { comm: this.#make('ncclCommInitRankConfig', size, { words: id }, rank, config), stream }
    this.#links.push(made)
    this.until(() => !this.#isBusy(made))
    return made
  }

  /** Lets NCCL work on an array once the device has computed it. */
  start(on: Link, lent: DeviceArray, callsAt: (address: bigint) => readonly Call[]): Lent {
    this.#freeRead()
    this.#call('cuCtxSetCurrent', this.#context)
    const address = this.#device.lend(lent, on.stream)
    this.#call('ncclGroupStart')
    try {
      for (const [name, ...args] of callsAt(address)) this.#call(name, ...args, on.comm, on.stream)
    } finally {
      this.#call('ncclGroupEnd')
    }
    // NCCL may first have to connect, and puts the work on the stream only afterwards.
    this.until(() => !this.#isBusy(on))
    const event = this.#make('cuEventCreate', flags.withoutTiming)
    this.#call('cuEventRecord', event, on.stream)
    return { array: lent, address, event }
  }

  /** A view of the result, for which programs wait. Each lent array needs either this or {@link discard}. */
  viewOf({ address, event }: Lent, like: HostArray, length: number): DeviceArray {
    const stream = this.#device.readyStream()
    this.#call('cuCtxSetCurrent', this.#context)
    this.#call('cuStreamWaitEvent', stream, event, 0)
    this.#call('cuEventDestroy_v2', event)
    return this.#device.view(address, like, length, stream)
  }

  discard(lent: Lent): void {
    this.#unread.add(lent)
  }

  /** After a failure, the arrays hold garbage. So this throws even if the device is ready. */
  until(isReady: () => boolean): void {
    if (this.#failure !== undefined) throw this.#failure
    const isDone = (): boolean => {
      const wasReady = isReady()
      for (const each of this.#links) this.#isBusy(each)
      return wasReady
    }
    try {
      if (!isDone()) this.#wait(isDone)
    } catch (error) {
      this.#failure = error
      this.close()
      throw error
    }
  }

  /** Waits until all streams are empty. */
  finish(): void {
    for (const { stream } of this.#links) {
      const event = this.#make('cuEventCreate', flags.withoutTiming)
      this.#call('cuEventRecord', event, stream)
      this.until(() => this.#hasPassed(event))
      this.#call('cuEventDestroy_v2', event)
    }
  }

  /** Ends all work at once. Idempotent, and never throws a failure of NCCL. */
  close(): void {
    const { ncclGroupStart, ncclGroupEnd, ncclCommAbort, cuStreamDestroy_v2, cuEventDestroy_v2 } = this.#functions
    const links = this.#links.splice(0)
    // The abort of one link may wait for the work of another, so all are aborted together.
    ncclGroupStart()
    for (const { comm } of links) ncclCommAbort(comm)
    ncclGroupEnd()
    for (const { stream } of links) cuStreamDestroy_v2(stream)
    for (const each of this.#unread) {
      cuEventDestroy_v2(each.event)
      this.#device.free(each.array)
    }
    this.#unread.clear()
  }

  #freeRead(): void {
    for (const each of this.#unread) {
      if (!this.#hasPassed(each.event)) continue
      this.#unread.delete(each)
      this.#call('cuEventDestroy_v2', each.event)
      this.#device.free(each.array)
    }
  }

  #hasPassed(event: bigint): boolean {
    return this.#call('cuEventQuery', event) === 0
  }

  /** @throws {BackendError} if the link has failed */
  #isBusy({ comm }: Link): boolean {
    const status = new Int32Array(1)
    this.#call('ncclCommGetAsyncError', comm, status)
    return requireSuccess('nccl', 'an exchange', status[0]) !== 0
  }

  /** Calls a function that writes its result to its first argument. */
  #make(name: Name, ...args: Argument[]): bigint {
    const result = new BigUint64Array(1)
    this.#call(name, result, ...args)
    return result[0]
  }

  #call(name: Name, ...args: Argument[]): number {
    return requireSuccess(name in ofNccl ? 'nccl' : 'cuda', name, this.#functions[name](...args))
  }
}

function requireSuccess(library: keyof typeof unfinished, what: string, status: number): number {
  if (status === 0 || status === unfinished[library]) return status
  throw new BackendError(faultText(`gpu: ${what} has failed`, 'success', `error ${status} of ${library.toUpperCase()}`, wayOut))
}
