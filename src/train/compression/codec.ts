import type { F32, I32, U8 } from '../../memory/dtype.ts'
import type { ParameterLayout } from '../parameters/layout.ts'

/** Floats as they lie in a rank's region. */

/** Random words for one message, from number `first` on: the same for the same (seed, step, rank). */
export type Draw = (first: number, into: I32) => void

/**
 * Visits some floats at a time, with random bits for each in `scratch`.
 * @param bits - For each float: 1 or 16
 * @param visit - is told where they lie, how many they are and the number of the first
 */
export function eachDrawn(
  values: F32,
  bits: 1 | 16,
  draw: Draw,
  scratch: I32,
  visit: (at: number, count: number, first: number) => void,
): void {
  const atOnce = (32 / bits) * scratch.length
  for (let first = 0; first < values.length; first += atOnce) {
    const count = Math.min(atOnce, values.length - first)
    draw((first * bits) / 32, scratch.subarray(0, Math.ceil((count * bits) / 32)))
    visit(values.byteOffset + 4 * first, count, first)
  }
}

/**
 * One way to write floats in fewer bytes. All arrays of a call lie in one segment.
 * @typeParam Spec - What it needs to know, as plain data
 */
export interface Codec<Spec = unknown> {
  /** Bytes of the codes of `length` floats. */
  bytes(length: number, spec: Spec): number
  /** Writes all bytes of `codes`. @param scratch - 4,096 words that nobody needs */
  encode(values: F32, codes: U8, spec: Spec, draw: Draw, scratch: I32): void
  /** into += factor · what the codes decode to. */
  add(codes: U8, into: F32, factor: 1 | -1, spec: Spec): void
}

/** One layer of the model in a message. */
export interface Layer {
  /** Where it lies in the flat buffer, and how many floats it has. */
  readonly offset: number
  readonly length: number
  readonly shape: readonly number[]
  /** Weights travel as codes; biases, norms and running statistics are few, and go as they are. */
  readonly isCoded: boolean
}

/** What of a flat buffer a message has in it. */
export function layersOf({ ranges }: Pick<ParameterLayout, 'ranges'>): Layer[] {
  return ranges
    .filter(({ update }) => update !== 'nothing')
    .map(({ offset, length, shape, update }) => ({ offset, length, shape, isCoded: update === 'optimizer' && shape.length > 1 }))
}
