/**
 * Knows whether the host or the device has the newest values of each array that a graph is bound to. A *kept* array stays on the device
 * between runs, until the host takes it back. All other inputs are uploaded before each run, and all other outputs are downloaded after it.
 */
import type { F32 } from '../../../base/memory/dtype.ts'
import { closedWithRun } from '../../../base/memory/run-scope.ts'
import type { Device, DeviceArray, HostArray, Loaded } from './device.ts'
import { DeviceLog } from './device-log.ts'
import { isInside, overlap, tilesOf } from './tiles.ts'
import { type Incoming, type Moved, Transfers } from './transfers.ts'

/** One view of the host's memory, and its array on the device. */
export interface Copy extends Moved {
  isKept: boolean
  isPadded: boolean
  /** It belongs to a kept array of the kind `value`. */
  isValue: boolean
  /** The exchange whose result it still needs. It has no array until then. */
  expected: Expected | undefined
  /** The device has newer values than the host. */
  isAhead: boolean
  /** The other views that share some of its memory, such as the rows of one micro-batch. */
  readonly overlapping: Copy[]
}

/**
 * `parameters`: each view begins on a new cache line. `value`: the array has room for the largest of several tensors, and the rest of an
 * older one does not matter once a shorter one has replaced its start.
 */
type Kind = 'parameters' | 'value'

interface Kept {
  readonly host: HostArray
  readonly kind: Kind | undefined
}

const traitsOf = (kept: Kept | undefined) => ({
  isKept: kept !== undefined,
  isPadded: kept?.kind === 'parameters',
  isValue: kept?.kind === 'value',
})

interface Expected {
  readonly host: HostArray
  readonly copies: readonly Copy[]
  readonly incoming: Incoming
  /** The programs that have started since the exchange. */
  runs: number
}

const isOnDevice = ({ array, isAhead }: Copy): boolean => array !== undefined || isAhead

/** An exchange runs beside this many programs. More would keep the whole gradients of many layers of a sharded model. */
const mostRunsBeside = 2

export class Mirror {
  readonly device: Device
  readonly log: DeviceLog
  /** The inputs that have made-up values during a warm-up. A comparison with the CPU would show nothing. */
  madeUp: 'edges' | 'all' | undefined
  readonly #transfers: Transfers
  readonly #copies = new Map<ArrayBufferLike, Copy[]>()
  readonly #kept = new Set<Kept>()
  /** The arrays that two copies share. */
  readonly #shared = new Set<DeviceArray>()
  readonly #expected = new Set<Expected>()
  /** The late downloads that nothing has waited for yet, and the arrays into which the device still writes. */
  readonly #downloads = new Map<() => void, HostArray>()
  /** The tests of the programs that have run since the host last read a result. */
  readonly #unverified = new Set<() => void>()
  /** Tests fill the host's copy with NaN while the device is ahead, so that a stale read spoils the result. */
  readonly #spoilsStale = process.env['TUTTI_XLA_SPOIL'] === '1'

  /** @param tell - Shows a line to the user */
  constructor(device: Device, tell?: (message: string) => void) {
    this.device = device
    this.log = new DeviceLog(device, tell)
    this.#transfers = new Transfers(device, this.log)
    closedWithRun(this)
  }

  /** Keeps all views of an array on the device. @returns the function that takes them back, and ends that */
  keep(host: HostArray, kind?: Kind): () => void {
    const kept = { host, kind }
    this.#kept.add(kept)
    for (const copy of this.#within(host)) Object.assign(copy, traitsOf(kept))
    return () => {
      this.#kept.delete(kept)
      for (const copy of this.#within(host)) copy.isKept = false
      this.takeBack(host)
    }
  }

  keeps(host: HostArray): boolean {
    return this.#keptAt(host) !== undefined
  }

  /** A new array of `length` elements, with the newest values of a kept view from `start` on. The caller frees it. */
  assemble(host: HostArray, length = host.length, start = 0): DeviceArray {
    const tiles = host.length === 0 ? [] : (tilesOf(host, this.#within(host).filter(isOnDevice)) ?? this.#partsOf(host))
    this.#arraysOf(tiles)
    return this.#transfers.join(tiles, host, length, start)
  }

  /**
   * Replaces a kept view by the result of an exchange. The device waits for that only when it needs it, and the host never does.
   * @param isWhole - The view is a whole tensor
   */
  expect(host: HostArray, incoming: Incoming, isWhole: boolean): void {
    const copies = this.#partsOf(host)
    const expected = { host, copies, incoming, runs: 0 }
    for (const copy of copies) this.#saveRests(copy, isWhole)
    for (const copy of copies) {
      this.#setNewer(copy, undefined)
      copy.expected = expected
    }
    this.#expected.add(expected)
  }

  /** Lets the host read and write an array until the next run. */
  takeBack<View extends HostArray>(host: View): View {
    this.#release(this.#within(host))
    return host
  }

  /** Lets the host only read an array. */
  show(host: HostArray): void {
    this.#download(this.#within(host))
  }

  /** Sets `madeUp` until the result is disposed. */
  rehearse(madeUp: 'edges' | 'all'): Disposable {
    this.madeUp = madeUp
    return {
      [Symbol.dispose]: () => {
        this.madeUp = undefined
      },
    }
  }

  /** Starts to download the present value of a kept number. @returns the function that waits for it, which may be called once */
  readLater(copy: Copy): () => number {
    const value = new Float32Array(1)
    const wait = this.device.download(this.#arraysOf([copy])[0], value)
    this.log.bytes.downloaded += value.byteLength
    this.#downloads.set(wait, value)
    return () => {
      this.#downloads.delete(wait)
      wait()
      if (!Number.isFinite(value[0])) this.#verify()
      return value[0]
    }
  }

  /** Copies a kept array to another one. They share their memory on the device, so no program may take it over. */
  copy(from: F32, into: F32): void {
    const target = this.copyOf(into)
    this.#release(target.overlapping)
    // The target may still share the array of the source.
    this.#drop(target)
    const [array] = this.#arraysOf([this.copyOf(from)])
    this.#shared.add(array)
    this.#setNewer(target, array)
  }

  /** Forgets the views of arrays that are not bound any more, without a download. */
  forget(hosts: readonly HostArray[]): void {
    for (const host of hosts) {
      for (const copy of this.#within(host)) this.#drop(copy)
      this.#copies.delete(host.buffer)
    }
  }

  /** @param isNarrow - The device holds it as bfloat16, so it cannot be downloaded */
  copyOf(host: HostArray, isNarrow = false): Copy {
    const overlapping = this.#within(host)
    const isSame = ({ byteOffset, length }: HostArray): boolean => byteOffset === host.byteOffset && length === host.length
    const known = overlapping.find((copy) => isSame(copy.host) && copy.isNarrow === isNarrow)
    if (known) return known
    const copy = { host, isNarrow, overlapping, array: undefined, expected: undefined, isAhead: false, ...traitsOf(this.#keptAt(host)) }
    for (const other of overlapping) other.overlapping.push(copy)
    this.#copies.getOrInsertComputed(host.buffer, () => []).push(copy)
    return copy
  }

  /**
   * Prepares the runs of a program on some copies.
   * @param verify - Throws if the results of the runs so far are not valid. It is called before the host reads any result
   */
  bind(program: Loaded, read: readonly Copy[], written: readonly Copy[], verify?: () => void): () => void {
    const [inputs, results] = [new BigUint64Array(read.length), new BigUint64Array(written.length)]
    const needed = new Set(read)
    const replaced = written.filter((copy) => !needed.has(copy))
    const all = [...read, ...replaced]
    return () => {
      for (const expected of this.#expected) if (expected.runs++ === mostRunsBeside) this.#receive(expected)
      inputs.set(this.#arraysOf(read))
      for (const copy of written) this.#saveRests(copy, true)
      // The old results are freed first, so that they and the new ones do not need memory at the same time.
      for (const copy of replaced) this.#drop(copy)
      this.device.run(program, inputs, results)
      for (const [at, copy] of written.entries()) this.#setNewer(copy, results[at])
      if (verify) this.#unverified.add(verify)
      this.#release(all.filter(({ isKept }) => !isKept))
    }
  }

  /** Uploads the copies that the device lacks, and waits until it has the newest values of all. */
  finish(copies: readonly Copy[]): void {
    for (const array of this.#arraysOf(copies)) this.device.finish(array)
  }

  /** Frees all arrays on the device, without a download. */
  async close(): Promise<void> {
    this.device.endWatch()
    // Only a run that has failed leaves downloads behind, and it has already reported why.
    const waits = Array.from(this.#downloads.keys(), (wait) => Promise.try(wait))
    this.#downloads.clear()
    for (const { incoming } of this.#expected) this.device.free(incoming.array)
    this.#expected.clear()
    for (const copy of [...this.#copies.values()].flat()) this.#drop(copy)
    this.#transfers.close()
    await Promise.allSettled(waits)
  }

  #within(host: HostArray): Copy[] {
    return this.#copies.get(host.buffer)?.filter((copy) => overlap(copy.host, host)) ?? []
  }

  #keptAt(host: HostArray): Kept | undefined {
    return this.#kept.values().find((each) => overlap(each.host, host))
  }

  /** The copies of the parameters that make up a view, or else its own copy. */
  #partsOf(host: HostArray): Copy[] {
    const inside = this.#within(host).filter((copy) => !copy.isValue && isInside(copy.host, host))
    return tilesOf(host, inside) ?? [this.copyOf(host)]
  }

  #arraysOf(copies: readonly Copy[]): DeviceArray[] {
    const missing = [...new Set(copies.filter(({ array }) => array === undefined))]
    for (const copy of missing) this.#receive(copy.expected)
    for (const copy of missing) copy.array ??= this.#fromOthers(copy)
    const uploaded = missing.filter(({ array }) => array === undefined)
    this.#download(uploaded.flatMap(({ overlapping }) => overlapping))
    this.#transfers.upload(uploaded)
    return copies.map(({ array }) => array!)
  }

  /** Cuts or joins the newer values of other views on the device. Undefined if they do not cover the copy. */
  #fromOthers({ host, overlapping, isNarrow }: Copy): DeviceArray | undefined {
    const newer = isNarrow ? [] : overlapping.filter(({ isAhead }) => isAhead)
    const tiles = tilesOf(host, newer)
    if (tiles === undefined) return undefined
    for (const tile of tiles) this.#receive(tile.expected)
    return this.#transfers.join(tiles, host)
  }

  #receive(expected: Expected | undefined): void {
    if (expected === undefined) return
    for (const copy of expected.copies) copy.expected = undefined
    if (this.#expected.delete(expected)) this.#transfers.receive(expected.copies, expected.host, expected.incoming)
  }

  /** Downloads the views that are about to be overwritten only in part. */
  #saveRests({ host, overlapping, isValue }: Copy, isWhole: boolean): void {
    const isReplaced = (other: Copy): boolean =>
      isInside(other.host, host) || (isValue && isWhole && other.host.byteOffset === host.byteOffset)
    if (overlapping.length > 0) this.#download(overlapping.filter((other) => !isReplaced(other)))
  }

  #setNewer(copy: Copy, array: DeviceArray | undefined): void {
    for (const other of copy.overlapping) this.#drop(other)
    this.#drop(copy)
    copy.array = array
    copy.isAhead = true
    if (this.#spoilsStale) copy.host.fill(Number.NaN)
  }

  #verify(): void {
    const tests = [...this.#unverified]
    this.#unverified.clear()
    for (const test of tests) test()
  }

  #download(copies: readonly Copy[]): void {
    if (!copies.some(({ isAhead }) => isAhead)) return
    const ahead = [...new Set(copies.filter(({ isAhead }) => isAhead))]
    for (const copy of ahead) this.#receive(copy.expected)
    this.#transfers.download(ahead)
    for (const copy of ahead) copy.isAhead = false
    this.#verify()
  }

  #release(copies: readonly Copy[]): void {
    try {
      this.#download(copies)
    } finally {
      // After a failure, the next run must upload its own inputs.
      for (const copy of copies) if (!copy.isAhead) this.#drop(copy)
    }
  }

  #drop(copy: Copy): void {
    this.#receive(copy.expected)
    if (copy.array !== undefined && !this.#shared.delete(copy.array)) this.device.free(copy.array)
    copy.array = undefined
    copy.isAhead = false
  }
}
