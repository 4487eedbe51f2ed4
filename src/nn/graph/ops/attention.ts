/** Attention over long sequences. Only the scores of one block of queries exist at a time, and the gradient computes them again. */
import { upTo } from '../../../base/up-to.ts'
import { elementCount, elementsPerSample } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { dot } from './recurrent.ts'
import { type EvaluateContext, float32, type LowerContext, type OpRule } from './rule.ts'

type Attributes = OpAttributes['attention']

/** Divides the queries into blocks of `size`. A block reads the first `seen` keys: its `end`, rounded up to a multiple of `keysAtOnce`. */
export function queryBlocks(queries: number, keys: number, size: number, keysAtOnce: number) {
  return upTo(Math.ceil(queries / size)).map((block) => {
    const end = Math.min(queries, (block + 1) * size)
    return { start: block * size, end, seen: Math.min(keys, Math.ceil(end / keysAtOnce) * keysAtOnce) }
  })
}

/** softmax(Q·Kᵀ + bias)·V. Inputs: Q `[…, queries, width]`, K and V `[…, keys, width]`, and an optional constant bias `[…, 1, keys]`. */
export const attention: OpRule<Attributes> = {
  arity: [3, 4],
  infer: ([q]) => float32(q.shape),
  gradient({ add, inputs: [q, k, v, ...bias], output, upstream, attrs }) {
    const dim = q.shape.length - 2
    const sums = add('reduceSum', [add('mul', [upstream, output], {})], { dims: [dim + 1] })
    const column = add('reshape', [sums], { shape: [...sums.shape, 1] })
    const all = add('attentionGradient', [q, k, v, upstream, column, ...bias], attrs)
    const ends = upTo(3).map((i) => Number(q.shape[dim]) + i * Number(k.shape[dim]))
    return ends.map((end, i) => add('slice', [all], { dim, start: ends[i - 1] ?? 0, end }))
  },
  lower(context) {
    const [, , v, bias] = context.inputs
    const { left, blocks, slice, product, weights } = lowering(context, bias)
    const parts = blocks.map(({ start, end, seen }) => product(weights(slice(left, start, end), start, end, seen), slice(v, 0, seen)))
    return context.emit('Concat', parts, { axis: -2 })
  },
  evaluate(context) {
    const [, , v, bias] = context.inputs.map(({ data }) => data)
    const [result, width] = [new Float64Array(elementCount(context.shape)), context.shape.at(-1)!]
    for (const { query, key, weight } of pairs(context, bias))
      for (let i = 0; i < width; i++) result[query * width + i] += weight * v[key * width + i]
    return result
  },
  flopsPerSample: ([q, k]) => 4 * elementsPerSample(q.shape) * Number(k.shape.at(-2)),
}

/** Inputs: Q, K, V, dL/dy, the row sums of y·dL/dy as a column, and the optional bias. Value: the rows of dL/dQ, dL/dK and dL/dV. */
export const attentionGradient: OpRule<Attributes> = {
  arity: [5, 6],
  infer: ([q, k]) => float32(q.shape.with(-2, Number(q.shape.at(-2)) + 2 * Number(k.shape.at(-2)))),
  lower(context) {
    const { emit, inputs } = context
    const [q, k, v, upstream, sums, bias] = inputs
    const { left, keys, blocks, slice, pad, widen, product, weights } = lowering(context, bias)
    const [wideDy, wideV] = [emit('Concat', [upstream, sums], { axis: -1 }), widen(v, -1)]
    const ofQueries: string[] = []
    let ofKeys: string[] = []
    let zero = context.scalar(0)
    for (const { start, end, seen } of blocks.toReversed()) {
      const [own, dy] = [left, wideDy].map((x) => emit('Add', [slice(x, start, end), zero]))
      const p = weights(own, start, end, seen)
      const ds = emit('Mul', [p, product(dy, slice(wideV, 0, seen), { transB: 1 })])
      ofQueries.unshift(product(ds, slice(k, 0, seen)))
      const parts = [product(ds, slice(q, start, end), { transA: 1 }), product(p, slice(upstream, start, end), { transA: 1 })]
      ofKeys = parts.map((part) => pad(part, keys - seen)).map((part, i) => (i in ofKeys ? emit('Add', [ofKeys[i], part]) : part))
      // Because `zero` depends on this block, ONNX Runtime finishes and frees the block before it begins the next.
      const corners = [ofQueries[0], ...ofKeys].map((x) => slice(slice(x, 0, 1), 0, 1, -1))
      const sum = emit('Sum', corners)
      zero = emit('Sub', [sum, sum])
    }
    return emit('Concat', [...ofQueries, ...ofKeys], { axis: -2 })
  },
  evaluate(context) {
    const [q, k, v, upstream, sums, bias] = context.inputs.map(({ data }) => data)
    const [queries, keys] = context.inputs.map(({ shape }) => shape.at(-2)!)
    const [result, width] = [new Float64Array(elementCount(context.shape)), context.shape.at(-1)!]
    for (const { head, query, key, weight } of pairs(context, bias)) {
      const slope = weight * (dot(upstream, query, width, v, key * width) - sums[query])
      const [dq, dk] = [query + 2 * head * keys, key + head * (queries + keys) + queries]
      for (let i = 0; i < width; i++) {
        result[dq * width + i] += slope * k[key * width + i]
        result[dk * width + i] += slope * q[query * width + i]
        result[(dk + keys) * width + i] += weight * upstream[query * width + i]
      }
    }
    return result
  },
  flopsPerSample: ([q, k]) => 8 * elementsPerSample(q.shape) * Number(k.shape.at(-2)),
}

/** The blocks of queries on ONNX Runtime, and the operations on them. */
function lowering(context: LowerContext<Attributes>, bias?: string) {
  const { emit, constant, scalar, integers, reshape, inputs, inputTypes, type, attrs } = context
  const [queries, keys] = inputTypes.map(({ shape }) => Number(shape.at(-2)))
  // ONNX Runtime keeps a buffer for each shape, so the keys have at most eight lengths.
  const keysAtOnce = attrs.causal ? 128 * Math.ceil(keys / 1024) : keys
  const slice = (x: string, start: number, end: number, dim = -2) => emit('Slice', [x, integers([start]), integers([end]), integers([dim])])
  const zeros = type.shape.map(() => 0)
  const pad = (x: string, rows: number) => (rows === 0 ? x : emit('Pad', [x, integers([...zeros, ...zeros.with(-2, rows)])]))
  // With one more column in its operands, a product also adds the bias or subtracts the sums. This saves a pass over the scores.
  const widen = (x: string, value: number) => emit('Pad', [x, integers([...zeros, ...zeros.with(-1, 1)]), scalar(value)])
  const column = bias && reshape(bias, [...zeros.slice(2), keys, 1])
  const [left, right] = column ? [widen(inputs[0], 1), emit('Concat', [inputs[1], column], { axis: -1 })] : inputs
  const product = (a: string, b: string, flags = {}) => emit('FusedMatMul', [a, b], flags, 'com.microsoft')
  const weights = (block: string, start: number, end: number, seen: number): string => {
    let scores = product(block, slice(right, 0, seen), { transB: 1 })
    if (attrs.causal) {
      const first = start - (start % keysAtOnce)
      const hidden = emit('Expand', [scalar(-1e30), integers([end - start, seen - first])])
      const last = emit('Add', [slice(scores, first, seen, -1), emit('Trilu', [hidden, constant([start - first + 1], [], 'int64')])])
      scores = emit('Concat', [slice(scores, 0, first, -1), last], { axis: -1 })
    }
    return emit('Softmax', [scores], { axis: -1 })
  }
  return { left, keys, blocks: queryBlocks(queries, keys, 128, keysAtOnce), slice, pad, widen, product, weights }
}

/** The weight of each pair of a query and a key, in float64. Their numbers count through all heads. */
function* pairs({ inputs: [q, k], attrs }: EvaluateContext<Attributes>, bias: Float64Array | undefined) {
  const [[queries, width], [keys]] = [q.shape.slice(-2), k.shape.slice(-2)]
  for (let query = 0; query < q.data.length / width; query++) {
    const head = Math.floor(query / queries)
    const seen = upTo(attrs.causal ? (query % queries) + 1 : keys).map((key) => head * keys + key)
    const scores = seen.map((key) => dot(q.data, query, width, k.data, key * width) + (bias?.[key] ?? 0))
    const most = Math.max(...scores)
    const sum = scores.reduce((total, score) => total + Math.exp(score - most), 0)
    yield* seen.map((key, i) => ({ head, query, key, weight: Math.exp(scores[i] - most) / sum }))
  }
}
