/** Moves arrays between the host and a device. Neighbours in one flat array travel as one array, because each transfer has a fixed cost. */
import { compileOnce } from './compile-once.ts'
import type { Device, DeviceArray, HostArray, Loaded } from './device.ts'
import type { DeviceLog } from './device-log.ts'
import { type Element, HloBuilder } from './hlo/builder.ts'

export interface Moved {
  readonly host: HostArray
  /** The device holds it as bfloat16. Such an array is never downloaded. */
  readonly isNarrow: boolean
  /** It is a parameter in a flat array, so the gap to the next cache line holds only zeros. */
  readonly isPadded: boolean
  array: DeviceArray | undefined
}

export const lineBytes = 64
/** A joined array exists twice on the device for a moment. Fewer arrays than `fewest` do not repay the program that joins them. */
const joined = { fewest: 4, mostBytes: 2 ** 26 }

const endOf = ({ host }: Moved): number => host.byteOffset + host.byteLength

function follows(next: Moved, group: readonly Moved[]): boolean {
  const last = group.at(-1)!
  const gap = next.host.byteOffset - endOf(last)
  const fits = endOf(next) - group[0].host.byteOffset <= joined.mostBytes
  const areAlike = next.isPadded && last.isPadded && !next.isNarrow && !last.isNarrow
  return areAlike && next.host.buffer === last.host.buffer && gap >= 0 && gap < lineBytes && fits
}

function groupsOf(all: readonly Moved[]): Moved[][] {
  const groups: Moved[][] = []
  for (const each of all.toSorted((a, b) => a.host.byteOffset - b.host.byteOffset)) {
    if (groups.length > 0 && follows(each, groups.at(-1)!)) groups.at(-1)!.push(each)
    else groups.push([each])
  }
  return groups.flatMap((group) => (group.length < joined.fewest ? group.map((each) => [each]) : [group]))
}

/** The part of the host's memory that a group covers. */
function spanOf(group: readonly Moved[]): HostArray {
  const { host } = group[0]
  return group.length === 1
    ? host
    : new Float32Array(host.buffer as ArrayBuffer, host.byteOffset, (endOf(group.at(-1)!) - host.byteOffset) / 4)
}

/** Some arrays as the parts of a longer one. The first and the last part may reach beyond it. */
interface Whole {
  readonly length: number
  readonly element: Element
  readonly places: readonly (readonly [start: number, length: number])[]
}

/** @param start - The position of `host` in the whole */
function wholeOf(parts: readonly Moved[], host: HostArray, length = host.length, start = 0): Whole {
  const places = parts.map((part) => [start + (part.host.byteOffset - host.byteOffset) / 4, part.host.length] as const)
  return { length, element: host instanceof Int32Array ? 'i32' : 'f32', places }
}

const programs = {
  join(hlo: HloBuilder, { length, element, places }: Whole): string[] {
    const zero = hlo.scalar(0, element)
    if (places.length === 0) return [hlo.spread(zero, [length])]
    const parts = places.map(([start, count], at) => {
      const gap = (places[at + 1]?.[0] ?? length) - start - count
      return hlo.pad(hlo.argument({ shape: [count], element }), [at === 0 ? start : 0], [gap], [0], zero)
    })
    return [hlo.concat(parts, 0)]
  },
  split(hlo: HloBuilder, { length, element, places }: Whole): string[] {
    const whole = hlo.argument({ shape: [length], element })
    return places.map(([start, count]) => hlo.slice(whole, 0, start, start + count))
  },
  /** The second argument owns the memory of the first. It is not read, but lives until the program has ended. */
  splitView(hlo: HloBuilder, whole: Whole): string[] {
    const parts = programs.split(hlo, whole)
    hlo.argument({ shape: [whole.length], element: whole.element })
    return parts
  },
  narrow: (hlo: HloBuilder, { length }: Whole): string[] => [hlo.narrow(hlo.argument({ shape: [length], element: 'f32' }))],
}

/** An array into which other code on the device still writes, and which replaces some of the host's memory from `start` on. */
export interface Incoming {
  readonly array: DeviceArray
  readonly length: number
  readonly start: number
  /** A view of the array for programs, which waits for that code. */
  view(): DeviceArray
}

export class Transfers {
  readonly #device: Device
  readonly #log: DeviceLog
  readonly #loaded = new Map<string, Loaded>()

  constructor(device: Device, log: DeviceLog) {
    this.#device = device
    this.#log = log
  }

  /** Sets the `array` of each. */
  upload(all: readonly Moved[]): void {
    for (const group of groupsOf(all)) {
      const span = spanOf(group)
      const whole = this.#device.upload(span)
      this.#log.bytes.uploaded += span.byteLength
      const [{ isNarrow }] = group
      if (group.length === 1 && !isNarrow) {
        group[0].array = whole
        continue
      }
      using _whole = this.#freed(whole)
      for (const [at, part] of this.#run(isNarrow ? 'narrow' : 'split', wholeOf(group, span), [whole]).entries()) group[at].array = part
    }
  }

  download(all: readonly Moved[]): void {
    for (const group of groupsOf(all)) {
      const span = spanOf(group)
      const whole = group.length === 1 ? group[0].array! : this.join(group, span)
      using _whole = group.length === 1 ? undefined : this.#freed(whole)
      this.#device.download(whole, span)()
      this.#log.bytes.downloaded += span.byteLength
    }
  }

  /** A new array of `length` elements, with the values of `host` from `start` on. Whatever the parts do not cover is 0. */
  join(parts: readonly Moved[], host: HostArray, length?: number, start?: number): DeviceArray {
    const arrays = parts.map(({ array }) => array!)
    return this.#run('join', wholeOf(parts, host, length, start), arrays)[0]
  }

  /** Sets the `array` of each part of `host`, and frees the incoming array. */
  receive(parts: readonly Moved[], host: HostArray, incoming: Incoming): void {
    using _owner = this.#freed(incoming.array)
    const view = incoming.view()
    using _view = this.#freed(view)
    const whole = wholeOf(parts, host, incoming.length, incoming.start)
    for (const [at, part] of this.#run('splitView', whole, [view, incoming.array]).entries()) parts[at].array = part
  }

  close(): void {
    for (const loaded of this.#loaded.values()) this.#device.unload(loaded)
    this.#loaded.clear()
  }

  #freed(array: DeviceArray): Disposable {
    return { [Symbol.dispose]: () => this.#device.free(array) }
  }

  #run(kind: keyof typeof programs, whole: Whole, inputs: readonly DeviceArray[]): DeviceArray[] {
    const loaded = this.#loaded.getOrInsertComputed(`${kind} ${whole.length} ${whole.element} ${whole.places.join()}`, () => {
      const hlo = new HloBuilder()
      return compileOnce(this.#device, hlo.text(programs[kind](hlo, whole)), () => this.#log.beginCompiling()).loaded
    })
    const results = new BigUint64Array(kind === 'join' ? 1 : whole.places.length)
    this.#device.run(loaded, BigUint64Array.from(inputs), results)
    return [...results]
  }
}
