import { ConfigError } from '../../base/errors.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import { upTo } from '../../base/up-to.ts'
import { learnValues } from './passes/learn-column.ts'
import { summaryOf } from './passes/pass.ts'
import { elementKinds, requireNumbers, type Rule } from './rule.ts'
import type { Column } from './table.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link KBinsDiscretizer}. */
export interface KBinsDiscretizerOptions {
  /** Number of bins per column, at least 2 (default: 5). */
  readonly nBins?: number
  /** `quantile` gives bins with equal numbers of rows, and `uniform` gives bins of equal width (default: `quantile`). */
  readonly strategy?: 'quantile' | 'uniform'
  /** `onehot` outputs one column per bin, and `ordinal` outputs the bin number (default: `onehot`). */
  readonly encode?: 'onehot' | 'ordinal'
  /** Has no effect, because the bins come from all rows, or from a fixed sample of a large table. It is accepted as in scikit-learn. */
  readonly randomState?: number | null
}

/** The bin edges in ascending order. Empty for a constant column, which has a single bin. */
type Edges = readonly number[]

const binning: Rule<KBinsDiscretizerOptions, Edges> = {
  kind: 'KBinsDiscretizer',

  *learn(column, { nBins = 5, strategy = 'quantile' }) {
    requireNumbers('KBinsDiscretizer', column)
    const { min: first, max: last } = yield* summaryOf({ kind: 'range' })
    if (first >= last) return []
    const values = strategy === 'uniform' ? undefined : (yield* learnValues(column)).sort()
    const step = strategy === 'uniform' ? (last - first) / nBins : 100 / nBins
    const edges = Array.from({ length: nBins + 1 }, (_, i) => {
      if (i === nBins) return last
      return values && i > 0 ? quantileOf(values, (i * step) / 100) : first + i * step
    })
    // Many equal values would create empty bins, so close edges are merged as in scikit-learn. Here the limit shrinks for columns of tiny
    // numbers.
    const least = 1e-8 * Math.min(1, last - first)
    return strategy === 'uniform' ? edges : edges.filter((edge, i) => i === 0 || edge - edges[i - 1] > least)
  },

  apply(column, edges, options) {
    const bins = binsOf(column, edges)
    if (options.encode === 'ordinal') return [{ name: column.name, values: bins }]
    return Array.from({ length: countOf(edges) }, (_, bin) => ({
      name: `${column.name}_${bin}`,
      values: bins.map((own) => (own === bin ? 1 : 0)),
    }))
  },

  invert(outputs, column, edges, { encode }) {
    const binAt = (row: number): number => (encode === 'ordinal' ? outputs[0][row] : outputs.findIndex((values) => values[row] > 0))
    const centres = edges.slice(1).map((edge, bin) => (edges[bin] + edge) / 2)
    return { ...column, values: outputs[0].map((_, row) => centres[binAt(row)] ?? Number.NaN) }
  },

  lower(x, { onnx, dtype, facts, options }) {
    const axis = onnx.constant([2], [1], 'int64')
    const most = Math.max(1, ...facts.map(({ length }) => length - 2))
    const edges = facts.flatMap((own) => Array.from({ length: most }, (_, i) => own.slice(1, -1)[i] ?? Number.POSITIVE_INFINITY))
    const isPast = onnx.emit('GreaterOrEqual', [onnx.emit('Unsqueeze', [x, axis]), onnx.constant(edges, [1, facts.length, most], dtype)])
    const counted = onnx.emit('ReduceSum', [onnx.emit('Cast', [isPast], { to: elementKinds[dtype] }), axis], { keepdims: 0 })
    const bins = onnx.emit('Where', [onnx.emit('IsNaN', [x]), onnx.constant([Number.NaN], [1], dtype), counted])
    if (options.encode === 'ordinal') return bins
    const sources = facts.flatMap((own, at) => Array<number>(countOf(own)).fill(at))
    const numbers = facts.flatMap((own) => upTo(countOf(own)))
    const [column, wanted] = [onnx.constant(sources, [sources.length], 'int64'), onnx.constant(numbers, [1, numbers.length], dtype)]
    return onnx.emit('Cast', [onnx.emit('Equal', [onnx.emit('Gather', [bins, column], { axis: 1 }), wanted])], { to: elementKinds[dtype] })
  },
}

/** Replaces each number by its bin, column by column, as in scikit-learn. A missing value belongs to no bin. */
export class KBinsDiscretizer extends Transformer {
  constructor(options: KBinsDiscretizerOptions = {}) {
    super([{ rule: binning, options }], {
      nBins: kinds.count,
      strategy: oneOf('quantile', 'uniform'),
      encode: oneOf('onehot', 'ordinal'),
      randomState: kinds.wholeNumber,
    })
    if (options.nBins === 1) throw new ConfigError('KBinsDiscretizer: nBins is too small — expected at least 2, got 1')
  }

  /** The bin edges of each column. They are empty for a constant column. */
  get binEdges_(): readonly Edges[] {
    return this.facts<Edges>()
  }
}

const countOf = (edges: Edges): number => Math.max(1, edges.length - 1)

/** The bin of every row. The first and the last bin also take values outside the edges. */
function binsOf({ values }: Column, edges: Edges): Float64Array {
  const inner = edges.slice(1, -1)
  return values.map((value) => {
    if (Number.isNaN(value)) return value
    let [low, high] = [0, inner.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (inner[middle] <= value) low = middle + 1
      else high = middle
    }
    return low
  })
}

/** The smallest value that the fraction `share` of all values does not exceed. Exactly between two values, it is their mean. */
function quantileOf(sorted: Float64Array, share: number): number {
  const at = sorted.length * share - 1
  if (at < 0) return sorted[0]
  const below = Math.floor(at)
  return at === below ? (sorted[below] + sorted[below + 1]) / 2 : sorted[below + 1]
}
