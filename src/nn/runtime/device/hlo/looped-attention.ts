/**
 * Attention where cuDNN's kernel is not available. It is a loop over blocks of queries, because XLA would compile each unrolled block
 * separately. `graph/ops/attention.ts` has the formulas.
 */
import { upTo } from '../../../../base/up-to.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { HloBuilder } from './builder.ts'
import { loop } from './loops.ts'
import { product } from './products.ts'

const mostQueries = 256

export interface Attention {
  readonly q: string
  readonly k: string
  readonly v: string
  readonly bias: string | undefined
  readonly isCausal: boolean
  /** The factor of the scores, before the bias is added. */
  readonly factor: number
}

function blocksOf(hlo: HloBuilder, { q, k, bias, isCausal, factor }: Attention, precision: Precision) {
  const queries = hlo.shapeOf(q).at(-2)!
  const heads = hlo.shapeOf(q).slice(0, -2)
  const count = Math.ceil(queries / mostQueries)
  const size = Math.ceil(queries / count)
  return {
    /** The position of each block. */
    numbers: hlo.positions([count], 0),
    /** Fills the last block with zeros, and makes the blocks the first dimension. */
    cut(x: string): string {
      const none = hlo.shapeOf(x).map(() => 0)
      const parts = hlo.reshape(hlo.pad(x, none, none.with(-2, count * size - queries)), [...heads, count, size, hlo.shapeOf(x).at(-1)!])
      return hlo.transpose(parts, [heads.length, ...upTo(heads.length + 3).toSpliced(heads.length, 1)])
    },
    joined(blocks: string): string {
      const parts = hlo.transpose(
        blocks,
        upTo(heads.length + 3)
          .slice(1)
          .toSpliced(heads.length, 0, 0),
      )
      return hlo.slice(hlo.reshape(parts, hlo.shapeOf(q).with(-2, count * size)), -2, 0, queries)
    },
    weights(block: string, number: string): string {
      let scores = hlo.times(factor, product(hlo, block, k, { transposeB: true, precision }))
      if (bias !== undefined) scores = hlo.add(scores, bias)
      if (isCausal) {
        const [ofQuery, ofKey] = [-2, -1].map((dim) => hlo.positions(hlo.shapeOf(scores), dim))
        const isSeen = hlo.compare(ofKey, 'LE', hlo.add(ofQuery, hlo.mul(number, hlo.scalar(size, 'i32'))))
        scores = hlo.select(isSeen, scores, hlo.scalar(-1e30))
      }
      return hlo.emit('Softmax', [scores], { axis: -1 })
    },
  }
}

export function loopedAttention(hlo: HloBuilder, attention: Attention, precision: Precision): string {
  const { numbers, cut, joined, weights } = blocksOf(hlo, attention, precision)
  const read = [cut(attention.q), numbers]
  const { written } = loop(hlo, { carried: [], read, written: [hlo.shapeOf(read[0])] }, (_, [block, number]) => ({
    carried: [],
    written: [product(hlo, weights(block, number), attention.v, { precision })],
  }))
  return joined(written[0])
}

/** The gradients of Q, K and V. @param sums - The row sums of the result times `upstream`, as a column */
export function loopedGradients(hlo: HloBuilder, attention: Attention, upstream: string, sums: string, precision: Precision): string[] {
  const { q, k, v, factor } = attention
  const { numbers, cut, joined, weights } = blocksOf(hlo, attention, precision)
  const read = [...[q, upstream, sums].map(cut), numbers]
  const zeros = hlo.spread(hlo.scalar(0), [1, ...hlo.shapeOf(k)])
  const steps = { carried: [zeros, zeros], read, written: [hlo.shapeOf(read[0])] }
  const { carried, written } = loop(hlo, steps, ([ofKeys, ofValues], [block, dy, sum, number]) => {
    const shares = weights(block, number)
    const slopes = hlo.times(factor, hlo.mul(shares, hlo.sub(product(hlo, dy, v, { transposeB: true, precision }), sum)))
    const toKeys = product(hlo, slopes, block, { transposeA: true, precision })
    const toValues = product(hlo, shares, dy, { transposeA: true, precision })
    return { carried: [hlo.add(ofKeys, toKeys), hlo.add(ofValues, toValues)], written: [product(hlo, slopes, k, { precision })] }
  })
  return [joined(written[0]), ...carried.map((sum) => hlo.reshape(sum, hlo.shapeOf(k)))]
}
