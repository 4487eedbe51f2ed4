/** A program that is compiled for a device. */
import { DataError } from '../../../base/errors.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import type { Graph } from '../../graph/graph.ts'
import { bufferFor } from '../bind-buffers.ts'
import type { Buffers } from '../executable.ts'
import { type Compiled, compileOnce } from './compile-once.ts'
import type { HostArray } from './device.ts'
import { type HloOptions, lowerToHlo } from './hlo/lower-graph.ts'
import type { Argument, HloProgram } from './hlo/signature.ts'
import type { Copy, Mirror } from './mirror.ts'

export interface DeviceOptions extends Omit<HloOptions, 'capability'> {
  readonly mirror: Mirror
}

/** A program with its arrays. */
export interface BoundProgram {
  readonly read: readonly Copy[]
  readonly written: readonly Copy[]
  /** Starts a run. It waits only if an output is not kept on the device. */
  run(): void
}

export class DeviceProgram implements Disposable {
  readonly signature: Omit<HloProgram, 'code'>
  readonly compiled: Compiled
  readonly #mirror: Mirror
  readonly #stored: HostArray | undefined
  readonly #feed: I32
  /** For each lookup: an id that was out of range in any run, or 0. */
  readonly #outside: I32

  static of(graph: Graph, options: DeviceOptions): DeviceProgram {
    const { mirror, rows } = options
    return new DeviceProgram(lowerToHlo(graph, { ...options, capability: mirror.device.capability }), mirror, rows?.stored)
  }

  /** Compiles a program, unless it is in the cache. @param stored - The rows from which it gathers its features */
  constructor({ code, ...signature }: HloProgram, mirror: Mirror, stored?: HostArray) {
    const { device, log } = mirror
    this.signature = signature
    this.compiled = compileOnce(device, code, () => log.beginCompiling())
    this.#mirror = mirror
    this.#stored = stored
    this.#feed = new Int32Array(signature.feedLength)
    this.#outside = new Int32Array(signature.lookups.length)
    this.#mirror.keep(this.#outside)
  }

  /** @throws as `Executable.bind` */
  bind(buffers: Buffers): BoundProgram {
    const { inputs, fed, outputs } = this.signature
    const [mirror, feed] = [this.#mirror, this.#feed]
    const copiesOf = (arrays: readonly (HostArray | undefined)[]): Copy[] =>
      arrays.flatMap((host) => (host?.length ? mirror.copyOf(host) : []))
    const named = (tensors: readonly Argument[]): Copy[] => tensors.map((each) => mirror.copyOf(bufferFor(each, buffers), each.isNarrow))
    const read = [...named(inputs), ...copiesOf([feed, this.#stored, this.#outside])]
    const written = [...named(outputs), ...copiesOf([this.#outside])]
    const parts = fed.map((input) => {
      const { buffer, byteOffset, length } = bufferFor(input, buffers)
      return { words: new Int32Array(buffer, byteOffset, length), start: input.start }
    })
    const start = mirror.bind(this.compiled.loaded, read, written, this.#outside.length > 0 ? this.#requireIds : undefined)
    function run(): void {
      for (const part of parts) feed.set(part.words, part.start)
      start()
    }
    return { read, written, run }
  }

  [Symbol.dispose](): void {
    this.#mirror.device.unload(this.compiled.loaded)
  }

  readonly #requireIds = (): void => {
    this.#mirror.show(this.#outside)
    const at = this.#outside.findIndex((id) => id !== 0)
    if (at < 0) return
    const [{ layer, size }, id] = [this.signature.lookups[at], this.#outside[at]]
    this.#mirror.takeBack(this.#outside).fill(0)
    const fix = 'correct the ids, or give the table more rows'
    throw new DataError(faultText(`${layer}: an id is out of range`, `0 to ${size - 1}`, String(id), fix), { layer, value: id })
  }
}
