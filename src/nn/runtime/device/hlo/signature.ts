/**
 * The arguments and results of a program. All are flat, so they have the same layout on every device. Each upload has a fixed cost, so the
 * small inputs of a batch share one argument, the *feed*.
 *
 *   arguments   inputs … │ feed │ stored rows │ ids out of range
 *   results     outputs … │ ids out of range
 */
import { sumOf } from '../../../../base/sums.ts'
import { edgePrefix } from '../../../graph/graph.ts'
import { summedPrefix } from '../../../graph/transforms/micro.ts'
import type { TensorInfo } from '../../executable.ts'
import { elementOf, type HloBuilder, type Lookup } from './builder.ts'

/** An output with this prefix replaces the input of the same name, and takes over its memory. */
export const nextPrefix = 'next:'

/** Copying a larger input into the feed would cost more than its own upload. In elements. */
const largestFed = 2 ** 16

/** A tensor with its own array on the device. */
export interface Argument extends TensorInfo {
  /** The device holds it as bfloat16. */
  readonly isNarrow: boolean
}

export interface HloProgram {
  readonly code: string
  /** An input is reused if an output takes over its memory. */
  readonly inputs: readonly (Argument & { readonly isReused: boolean })[]
  readonly fed: readonly (TensorInfo & { readonly start: number })[]
  readonly feedLength: number
  readonly outputs: readonly Argument[]
  readonly lookups: readonly Omit<Lookup, 'outside'>[]
}

export class Signature {
  /** The inputs by name, as flat values. The caller adds the outputs, in any shape. */
  readonly values = new Map<string, string>()
  readonly #hlo: HloBuilder
  readonly #tensors: Omit<HloProgram, 'code' | 'lookups'>

  /** Declares the arguments up to the feed. @param narrow - The inputs and outputs that the device holds as bfloat16 */
  constructor(hlo: HloBuilder, all: readonly TensorInfo[], outputs: readonly TensorInfo[], narrow: ReadonlySet<string>) {
    const replaced = (name: string): string => (name.startsWith(nextPrefix) ? name.slice(nextPrefix.length) : summedPrefix + name)
    const reusing = new Map(outputs.map(({ name }, at) => [replaced(name), at]))
    const stored = (tensor: TensorInfo): Argument => ({ ...tensor, isNarrow: narrow.has(tensor.name) })
    // The subgraphs of a cut step share their batch on the device. Everything else that may stay there has a prefix.
    const isCut = [...all, ...outputs].some(({ name }) => name.startsWith(edgePrefix))
    const small = isCut ? [] : all.filter(({ name, length }) => !name.includes(':') && length <= largestFed)
    const lengthOf = (tensors: readonly TensorInfo[]): number => sumOf(tensors.map(({ length }) => length))
    const inputs = all.filter((input) => !small.includes(input)).map((input) => ({ ...stored(input), isReused: reusing.has(input.name) }))
    const fed = small.map((input, at) => ({ ...input, start: lengthOf(small.slice(0, at)) }))
    this.#hlo = hlo
    this.#tensors = { inputs, fed, feedLength: lengthOf(small), outputs: outputs.map(stored) }

    for (const { name, dtype, length, isNarrow } of inputs) {
      const argument = hlo.argument({ shape: [length], element: isNarrow ? 'bf16' : elementOf(dtype) }, reusing.get(name))
      this.values.set(name, isNarrow ? hlo.widen(argument) : argument)
    }
    if (fed.length === 0) return
    const feed = hlo.argument({ shape: [lengthOf(small)], element: 'i32' })
    for (const { name, dtype, start, length } of fed)
      this.values.set(name, hlo.op('bitcast_convert', [hlo.slice(feed, 0, start, start + length)], { element: elementOf(dtype) }))
  }

  finish(): HloProgram {
    const hlo = this.#hlo
    const results = this.#tensors.outputs.map(({ name, length, isNarrow }) => {
      const flat = hlo.reshape(this.values.get(name)!, [length])
      return isNarrow ? hlo.narrow(flat) : flat
    })
    if (hlo.lookups.length > 0) results.push(this.#idsOutside(results.length))
    return { ...this.#tensors, lookups: hlo.lookups.map(({ layer, size }) => ({ layer, size })), code: hlo.text(results) }
  }

  /** The first id that was out of range stays, so the host need not look after every run. @param result - The number of this result */
  #idsOutside(result: number): string {
    const hlo = this.#hlo
    const before = hlo.argument({ shape: [hlo.lookups.length], element: 'i32' }, result)
    const now = hlo.lookups.map(({ outside }) => hlo.reshape(outside, [1]))
    return hlo.select(hlo.compare(before, 'EQ', hlo.scalar(0, 'i32')), hlo.concat(now, 0), before)
  }
}
