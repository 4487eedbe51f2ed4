/** Attention in blocks of queries whose scores stay in the cache. Each thread computes its own head. */
import { elementCount } from '../../../graph/graph.ts'
import { queryBlocks } from '../../../graph/ops/attention.ts'
import type { Operand, Slot } from '../../partition/step.ts'
import { emitProduct, rowLength } from './matmul.ts'
import type { DnnRule, EmitContext } from './rule.ts'
import { forward } from './softmax.ts'

type Context = EmitContext<'attention' | 'attentionGradient'>

type Triple = readonly [number, number, number]

/** One matrix for each head of a group, `[heads, rows, columns]`. `start` and `strides` count elements. */
interface Matrices {
  readonly slot: Slot
  readonly start: number
  readonly shape: Triple
  readonly strides: Triple
}

/** Smaller blocks make the products slower. Larger ones compute more scores that a causal mask hides. */
const blockQueries = 96

/** The rule of both `attention` and `attentionGradient`. */
export const attention: DnnRule<'attention' | 'attentionGradient'> = {
  anchors: () => true,
  emit(context) {
    const { node, record, resources } = context
    const all = elementCount(node.shape.slice(0, -2).map(Number))
    let heads = resources.threads
    while (all % heads !== 0) heads--
    const parts = [node.id, ...node.inputs].map((id) => {
      const [rows, columns] = record.shapeOf(id).slice(-2) as [number, number]
      return dense(record.newSlot(heads * rows * columns), heads, rows, columns)
    })
    const inputs = node.inputs.map((id, i) => ({ whole: record.plainSlot(id), part: parts[i + 1]!.slot }))
    record.repeat(inputs, { whole: record.defineNew(node.id), part: parts[0]!.slot }, () => emitHeads(context, parts))
  },
}

function emitHeads(context: Context, parts: Matrices[]): void {
  const [result, q, k, v, ...others] = parts as [Matrices, Matrices, Matrices, Matrices, ...Matrices[]]
  const { node, record, resources } = context
  const [[heads, queries], [, keys]] = [q.shape, k.shape]
  const [upstream, sums] = node.op === 'attention' ? [] : others.splice(0, 2)
  const [bias] = others
  const filled = (rows: number, value: number) => dense(record.filled(heads * rows, value), heads, rows, 1)
  // With one more column in its operands, a product also adds the bias or subtracts the sums. This saves a pass over the scores.
  const [left, right] = bias ? [widen(context, q, filled(queries, 1)), widen(context, k, transposed(bias))] : [q, k]
  const backward = upstream && sums && ([upstream, widen(context, upstream, sums), widen(context, v, filled(keys, -1))] as const)
  const scratch = [0, 1].map(() => record.newSlot(heads * blockQueries * rowLength(keys)))
  if (backward) record.clear(result.slot)
  for (const { start, end, seen } of queryBlocks(queries, keys, blockQueries, node.attrs.causal ? 1 : keys)) {
    const own = (x: Matrices) => cut(x, 1, start, end)
    const visible = (x: Matrices, first = 0) => cut(x, 1, first, first + seen)
    const padded = scratch.map((slot) => dense(slot, heads, end - start, rowLength(seen)))
    const [weights, slopes] = padded.map((x) => cut(x, 2, 0, seen)) as [Matrices, Matrices]
    multiply(context, own(left), transposed(visible(right)), weights)
    softmax(context, padded[0]!, (row) => (node.attrs.causal ? start + row + 1 : seen))
    if (!backward) {
      multiply(context, weights, visible(v), own(result))
      continue
    }
    const [dy, wideDy, wideV] = backward
    multiply(context, transposed(weights), own(dy), visible(result, queries + keys), true)
    multiply(context, own(wideDy), transposed(visible(wideV)), slopes)
    const [src1, dst] = padded.map((x) => operand(context, x)) as [Operand, Operand]
    const data = dst.descriptor
    record.run(resources.primitive({ kind: 'binary', operator: 'mul', data, right: data }), { src: dst, src1, dst })
    multiply(context, slopes, visible(k), own(result))
    multiply(context, transposed(slopes), own(q), visible(result, queries), true)
  }
}

/** The softmax over the first `seenBy(row)` scores of each row, in place. The other scores become 0. */
function softmax({ record, resources }: Context, { slot, shape }: Matrices, seenBy: (row: number) => number): void {
  const [heads, rows, length] = shape
  record.loop({ scores: { slot, shape, dtype: 'float32' } }, ({ scores }) => () => {
    for (let row = 0; row < heads * rows; row++) scores.fill(-1e30, row * length + seenBy(row % rows), (row + 1) * length)
  })
  const data = { slot, descriptor: resources.plain([heads * rows, length]) }
  record.run(forward(resources, [heads * rows, length]), { src: data, dst: data })
}

function multiply(context: Context, a: Matrices, b: Matrices, to: Matrices, adds = false): void {
  emitProduct(context.record, operand(context, a), operand(context, b), operand(context, to), adds)
}

function widen(context: Context, x: Matrices, column: Matrices): Matrices {
  const [heads, rows, width] = x.shape
  const wide = dense(context.record.newSlot(heads * rows * (width + 1)), heads, rows, width + 1)
  context.record.reorder(operand(context, x), operand(context, cut(wide, 2, 0, width)))
  context.record.reorder(operand(context, column), operand(context, cut(wide, 2, width, width + 1)))
  return wide
}

function dense(slot: Slot, heads: number, rows: number, columns: number): Matrices {
  return { slot, start: 0, shape: [heads, rows, columns], strides: [rows * columns, columns, 1] }
}

function cut(x: Matrices, dim: 1 | 2, start: number, end: number): Matrices {
  return { ...x, start: x.start + start * x.strides[dim], shape: x.shape.with(dim, end - start) as [...Triple] }
}

function transposed({ shape, strides, ...place }: Matrices): Matrices {
  return { ...place, shape: [shape[0], shape[2], shape[1]], strides: [strides[0], strides[2], strides[1]] }
}

function operand({ resources }: Context, { slot, start, shape, strides }: Matrices): Operand {
  return { slot: { bytes: slot.bytes - 4 * start, within: { slot, offset: 4 * start } }, descriptor: resources.strided(shape, strides) }
}
