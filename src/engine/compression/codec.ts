import type { F32, I32, U8 } from '../../base/memory/dtype.ts'
import type { ParameterLayout } from '../parameters/layout.ts'

/**
 * Fills `into` with the random 32-bit words of one message, beginning with word `first`. They depend only on the seed, the step and the
 * rank.
 */
export type Draw = (first: number, into: I32) => void

/**
 * Visits `values` in chunks, with random bits for each value in `scratch`.
 * @param bits - Random bits per value
 * @param visit - Gets the byte offset of the chunk, its length, and the index of its first value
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
 * A method of compressing floats. All arrays of a call must be in the same segment.
 * @typeParam Spec - Its settings, as plain data
 */
export interface Codec<Spec = unknown> {
  /** The size of the codes for `length` floats, in bytes. */
  bytes(length: number, spec: Spec): number
  /** Writes all bytes of `codes`. @param scratch - 4096 words that may be overwritten */
  encode(values: F32, codes: U8, spec: Spec, draw: Draw, scratch: I32): void
  /** into += factor · what the codes decode to. */
  add(codes: U8, into: F32, factor: 1 | -1, spec: Spec): void
  /** For a codec that sends only some floats: clears `values` at their places. */
  clearChosen?(codes: U8, values: F32): void
}

/** One layer of the model in a message. */
export interface Layer {
  /** Its offset and length in the flat buffer, in floats. */
  readonly offset: number
  readonly length: number
  readonly shape: readonly number[]
  /** Only weights are compressed. Biases, norms and running statistics are small, so they are sent unchanged. */
  readonly isCoded: boolean
}

/** The layers of a flat buffer that a message contains. */
export function layersOf({ ranges }: Pick<ParameterLayout, 'ranges'>): Layer[] {
  return ranges
    .filter(({ update }) => update !== 'nothing')
    .map(({ offset, length, shape, update }) => ({ offset, length, shape, isCoded: update === 'optimizer' && shape.length > 1 }))
}
