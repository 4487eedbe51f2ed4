/**
 * Knows whether the host or the device has the newest values of each array that a graph is bound to. A *kept* array stays on the device
 * between runs, until the host takes it back. All other inputs are uploaded before each run, and all other outputs are downloaded after it.
 */
import type { F32, NumericArray } from '../../../base/memory/dtype.ts'
import { closedWithRun } from '../../../base/memory/run-scope.ts'
import { cached } from '../../cached.ts'
import type { Device, DeviceArray, Loaded } from './device.ts'
import { DeviceLog } from './device-log.ts'
import { type Moved, Transfers } from './transfers.ts'

/** One view of the host's memory, and its array on the device. */
export interface Copy extends Moved {
  isKept: boolean
  isPadded: boolean
  /** The device has newer values than the host. */
  isAhead: boolean
  /** The other views that share some of its memory, such as the rows of one micro-batch. */
  readonly overlapping: Copy[]
}

interface Kept {
  readonly host: NumericArray
  readonly isPadded: boolean
}

const overlap = (a: NumericArray, b: NumericArray): boolean =>
  a.buffer === b.buffer && a.byteOffset < b.byteOffset + b.byteLength && b.byteOffset < a.byteOffset + a.byteLength

export class Mirror {
  readonly device: Device
  readonly log: DeviceLog
  /** The inputs that have made-up values during a warm-up. A comparison with the CPU would show nothing. */
  madeUp: 'edges' | 'all' | undefined
  readonly #transfers: Transfers
  readonly #copies = new Map<ArrayBufferLike, Copy[]>()
  readonly #kept = new Set<Kept>()
  /** Tests fill the host's copy with NaN while the device is ahead, so that a stale read spoils the result. */
  readonly #spoilsStale = process.env['TUTTI_XLA_SPOIL'] === '1'

  /** @param tell - Shows a line to the user */
  constructor(device: Device, tell?: (message: string) => void) {
    this.device = device
    this.log = new DeviceLog(device, tell)
    this.#transfers = new Transfers(device, this.log)
    closedWithRun(this)
  }

  /**
   * Keeps all views of an array on the device.
   * @param isPadded - The views are parameters, each of which begins on a new cache line
   * @returns the function that takes them back, and ends that
   */
  keep(host: NumericArray, isPadded = false): () => void {
    const kept = { host, isPadded }
    this.#kept.add(kept)
    for (const copy of this.#within(host)) Object.assign(copy, { isKept: true, isPadded })
    return () => {
      this.#kept.delete(kept)
      for (const copy of this.#within(host)) copy.isKept = false
      this.takeBack(host)
    }
  }

  /** Lets the host read and write an array until the next run. */
  takeBack<View extends NumericArray>(host: View): View {
    this.#release(this.#within(host))
    return host
  }

  /** Lets the host only read an array. */
  show(host: NumericArray): void {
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

  /** Copies an array without a transfer. */
  copy(from: F32, into: F32): void {
    this.run(this.#transfers.copying(from), [this.copyOf(from)], [this.copyOf(into)])
  }

  copyOf(host: NumericArray): Copy {
    const overlapping = this.#within(host)
    const known = overlapping.find((copy) => copy.host.byteOffset === host.byteOffset && copy.host.length === host.length)
    if (known) return known
    const kept = [...this.#kept].find((each) => overlap(each.host, host))
    const copy = { host, array: undefined, isKept: kept !== undefined, isPadded: kept?.isPadded === true, isAhead: false, overlapping }
    for (const other of overlapping) other.overlapping.push(copy)
    cached(this.#copies, host.buffer, () => []).push(copy)
    return copy
  }

  /** The newest values of some copies on the device. */
  arraysOf(copies: readonly Copy[]): DeviceArray[] {
    const missing = [...new Set(copies)].filter(({ array }) => array === undefined)
    this.#download(missing.flatMap(({ overlapping }) => overlapping))
    this.#transfers.upload(missing)
    return copies.map(({ array }) => array!)
  }

  run(program: Loaded, read: readonly Copy[], written: readonly Copy[]): void {
    const inputs = this.arraysOf(read)
    const outdated = written.flatMap(({ overlapping }) => overlapping)
    this.#download(outdated)
    // The old results are freed first, so that they and the new ones do not need memory at the same time.
    const needed = new Set(read)
    for (const copy of written) if (!needed.has(copy)) this.#drop(copy)
    const results = this.device.run(program, inputs, written.length)
    for (const copy of [...outdated, ...written]) this.#drop(copy)
    for (const [at, copy] of written.entries()) {
      Object.assign(copy, { array: results[at], isAhead: true })
      if (this.#spoilsStale) copy.host.fill(Number.NaN)
    }
    this.#release([...read, ...written].filter(({ isKept }) => !isKept))
  }

  /** Frees all arrays on the device, without a download. */
  async close(): Promise<void> {
    for (const copy of [...this.#copies.values()].flat()) this.#drop(copy)
    this.#transfers.close()
  }

  #within(host: NumericArray): Copy[] {
    return this.#copies.get(host.buffer)?.filter((copy) => overlap(copy.host, host)) ?? []
  }

  #download(copies: readonly Copy[]): void {
    const ahead = [...new Set(copies.filter(({ isAhead }) => isAhead))]
    this.#transfers.download(ahead)
    for (const copy of ahead) copy.isAhead = false
  }

  #release(copies: readonly Copy[]): void {
    this.#download(copies)
    for (const copy of copies) this.#drop(copy)
  }

  #drop(copy: Copy): void {
    if (copy.array !== undefined) this.device.free(copy.array)
    copy.array = undefined
    copy.isAhead = false
  }
}
