/** Moves arrays between the host and a device. Neighbours in one flat array travel as one array, because each transfer has a fixed cost. */
import { compileOnce } from './compile-once.ts'
import type { Device, DeviceArray, HostArray, Loaded } from './device.ts'
import type { DeviceLog } from './device-log.ts'
import { HloBuilder } from './hlo/builder.ts'

export interface Moved {
  readonly host: HostArray
  /** The device holds it as bfloat16. Such an array is never downloaded. */
  readonly isNarrow: boolean
  /** It is a parameter in a flat array, so the gap to the next cache line holds only zeros. */
  readonly isPadded: boolean
  array: DeviceArray | undefined
}

const lineBytes = 64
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

/** The start and the length of each array within the span of its group. */
type Places = readonly (readonly [start: number, length: number])[]

const programs = {
  join(hlo: HloBuilder, places: Places): string[] {
    const parts = places.map(([start, length], at) => {
      const gap = (places[at + 1]?.[0] ?? start + length) - start - length
      return hlo.pad(hlo.argument({ shape: [length], element: 'f32' }), [0], [gap])
    })
    return [hlo.concat(parts, 0)]
  },
  split(hlo: HloBuilder, places: Places): string[] {
    const [start, length] = places.at(-1)!
    const whole = hlo.argument({ shape: [start + length], element: 'f32' })
    return places.map(([from, count]) => hlo.slice(whole, 0, from, from + count))
  },
  narrow: (hlo: HloBuilder, [[, length]]: Places): string[] => [hlo.narrow(hlo.argument({ shape: [length], element: 'f32' }))],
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
      for (const [at, part] of this.#run(isNarrow ? 'narrow' : 'split', group, [whole]).entries()) group[at].array = part
    }
  }

  download(all: readonly Moved[]): void {
    for (const group of groupsOf(all)) {
      const [span, parts] = [spanOf(group), group.map(({ array }) => array!)]
      const [whole] = group.length === 1 ? parts : this.#run('join', group, parts)
      using _whole = group.length === 1 ? undefined : this.#freed(whole)
      this.#device.download(whole, span)()
      this.#log.bytes.downloaded += span.byteLength
    }
  }

  close(): void {
    for (const loaded of this.#loaded.values()) this.#device.unload(loaded)
    this.#loaded.clear()
  }

  #freed(array: DeviceArray): Disposable {
    return { [Symbol.dispose]: () => this.#device.free(array) }
  }

  #run(kind: keyof typeof programs, group: readonly Moved[], inputs: readonly DeviceArray[]): DeviceArray[] {
    const places: Places = group.map(({ host }) => [(host.byteOffset - group[0].host.byteOffset) / 4, host.length])
    const loaded = this.#loaded.getOrInsertComputed(`${kind} ${places.join()}`, () => {
      const hlo = new HloBuilder()
      return compileOnce(this.#device, hlo.text(programs[kind](hlo, places)), () => this.#log.beginCompiling()).loaded
    })
    const results = new BigUint64Array(kind === 'split' ? group.length : 1)
    this.#device.run(loaded, BigUint64Array.from(inputs), results)
    return [...results]
  }
}
