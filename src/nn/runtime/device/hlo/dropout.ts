/** Draws dropout masks in the graph, with the same bits as the kernel `dropoutMask`. */
import { philoxBlock } from '../../../../base/rng.ts'
import { upTo } from '../../../../base/up-to.ts'
import { elementCount } from '../../../graph/graph.ts'
import type { Dims, HloBuilder } from './builder.ts'

/** The inputs that replace all masks: the number of each row, and the pair of the seed and the step. Both are int32. */
export const maskInputs = { rows: 'mask rows', key: 'mask key' } as const

export interface DrawnMask {
  readonly stream: number
  /** The probability that an element stays. */
  readonly keep: number
  /** The graph needs only `length` of every `stride` elements of a row, beginning at `start`. */
  readonly part?: { readonly start: number; readonly length: number; readonly stride: number } | undefined
}

/** An element stays if its random word is below this. */
const thresholdOf = (keep: number): number => Math.ceil(keep * 2 ** 32 - 0.5)

const multipliers = [0xd2511f53, 0xcd9e8d57]
const keySteps = [0x9e3779b9, 0xbb67ae85]

/** @param shape - That of the mask, whose elements belong to the rows in order */
export function lowerMask(hlo: HloBuilder, { stream, keep, part }: DrawnMask, shape: Dims, rows: string, key: string): string {
  const [numRows] = hlo.shapeOf(rows)
  const own = elementCount(shape) / numRows
  const width = part ? (own / part.length) * part.stride : own
  const blocks = [numRows, Math.ceil(width / 4)]
  const word = (value: number): string => hlo.scalar(value >>> 0, 'ui32')
  const unsigned = (x: string): string => hlo.op('bitcast_convert', [x], { element: 'ui32' })
  const [seed, step] = hlo.split(unsigned(key), 0, 2).map((x) => hlo.reshape(x, []))
  let counter = [hlo.spread(unsigned(rows), blocks, [0]), word(0), hlo.positions(blocks, 1, 'ui32'), step]
  for (const round of upTo(10)) {
    const keys = [hlo.add(seed, word(round * keySteps[0])), word(stream + round * keySteps[1])]
    const [first, second] = [0, 1].map((at) => hlo.mul(hlo.convert(counter[2 * at], 'ui64'), hlo.scalar(multipliers[at], 'ui64')))
    counter = [second, first].flatMap((product, at) => {
      const high = hlo.convert(hlo.each('shift_right_logical', [product, hlo.scalar(32, 'ui64')]), 'ui32')
      return [hlo.each('xor', [hlo.each('xor', [high, counter[2 * at + 1]]), keys[at]]), hlo.convert(product, 'ui32')]
    })
  }
  const bits = counter.map((drawn, lane) => hlo.select(hlo.compare(drawn, 'LE', word(thresholdOf(keep) - 1)), word(1 << lane), word(0)))
  // One byte holds the four results of a block. Without the barrier, XLA would copy all ten rounds into every kernel that reads the mask.
  const bytes = hlo.op('optimization_barrier', [hlo.convert(bits.reduce(hlo.add), 'ui8')])
  const lanes = [...blocks, 4]
  const shifted = hlo.each('shift_right_logical', [hlo.spread(bytes, lanes, [0, 1]), hlo.positions(lanes, 2, 'ui8')])
  const all = hlo.slice(hlo.reshape(hlo.each('and', [shifted, hlo.scalar(1, 'ui8')]), [numRows, 4 * blocks[1]]), 1, 0, width)
  const stays = part
    ? hlo.slice(hlo.reshape(all, [numRows, width / part.stride, part.stride]), 2, part.start, part.start + part.length)
    : all
  return hlo.times(1 / keep, hlo.convert(hlo.reshape(stays, shape), 'f32'))
}

/** The same mask on the host. */
export function drawMask({ stream, keep, part }: DrawnMask, length: number, rows: ArrayLike<number>, key: ArrayLike<number>) {
  const [mask, words, width, threshold] = [new Float32Array(length), new Uint32Array(4), length / rows.length, thresholdOf(keep)]
  for (let row = 0; row < rows.length; row++) {
    for (let at = 0, block = -1; at < width; at++) {
      const place = part ? at + Math.floor(at / part.length) * (part.stride - part.length) + part.start : at
      if (place >> 2 !== block) philoxBlock(key[0], stream, rows[row], 0, place >> 2, key[1], words)
      block = place >> 2
      if (words[place & 3] < threshold) mask[row * width + at] = 1 / keep
    }
  }
  return mask
}
