/** Pooling, upsampling and batch norm. They keep the dimensions of their images, so that XLA is free to choose the layout. */
import { upTo } from '../../../../base/up-to.ts'
import { elementCount, plainStrides } from '../../../graph/graph.ts'
import type { PoolAttributes } from '../../../graph/ops/attributes.ts'
import type { LowerContext } from '../../../graph/ops/rule.ts'
import type { Lowerings } from '../../lower.ts'
import { type Dims, type HloBuilder, integers, type Type } from './builder.ts'
import { edges } from './products.ts'

function windowOf({ kernel, stride, padding }: PoolAttributes): string {
  const border = [0, 0, ...padding]
  return [integers('window_dimensions', [1, 1, ...kernel]), integers('window_strides', [1, 1, ...stride]), edges(border, border)].join()
}

/** XLA's own gradient stores five large arrays and scatters them. A window of up to this many elements is unrolled instead. */
const smallWindow = 16

/** Notes the first maximum of each window in one byte. Each element of x then looks at the windows that contain it. */
function toFirstMaxima(hlo: HloBuilder, x: string, upstream: string, { kernel, stride, padding }: PoolAttributes): string {
  const [shape, steps, border] = [hlo.shapeOf(upstream), [1, 1, ...stride], [0, 0, ...padding]]
  const padded = hlo.pad(x, border, border, undefined, hlo.scalar(Number.NEGATIVE_INFINITY))
  const spans = shape.map((extent, dim) => (extent - 1) * steps[dim] + 1)
  const offsets = upTo(elementCount(kernel)).map((at) => [
    0,
    0,
    ...plainStrides(kernel).map((size, dim) => Math.floor(at / size) % kernel[dim]),
  ])
  const [first, ...others] = offsets.map((start) => {
    const limits = start.map((from, dim) => from + spans[dim])
    const attributes = [integers('start_indices', start), integers('limit_indices', limits), integers('strides', steps)].join()
    return hlo.op('slice', [padded], { shape, attributes })
  })
  let [highest, place] = [first, hlo.spread(hlo.scalar(0, 'ui8'), shape)]
  for (const [at, values] of others.entries()) {
    const isHigher = hlo.compare(values, 'GT', highest)
    place = hlo.select(isHigher, hlo.scalar(1 + at, 'ui8'), place)
    highest = hlo.select(isHigher, values, highest)
  }
  const places = hlo.op('optimization_barrier', [place])
  const parts = offsets.map((start, at) => {
    const own = hlo.select(hlo.compare(places, 'EQ', hlo.scalar(at, 'ui8')), upstream, hlo.scalar(0))
    const low = start.map((from, dim) => from - border[dim])
    const high = hlo.shapeOf(x).map((extent, dim) => extent - low[dim] - spans[dim])
    return hlo.pad(
      own,
      low,
      high,
      steps.map((step) => step - 1),
    )
  })
  return parts.reduce(hlo.add)
}

export function poolingRules(hlo: HloBuilder): Lowerings {
  const pooled = (name: string, start: number, x: string, shape: Dims, window: PoolAttributes): string =>
    hlo.op('reduce_window', [x, hlo.scalar(start)], { shape, attributes: windowOf(window), regions: [hlo.combining(name)] })
  const averaged = (x: string, shape: Dims, window: PoolAttributes): string =>
    hlo.times(1 / elementCount(window.kernel), pooled('add', 0, x, shape, window))
  return {
    avgPool: ({ inputs: [x], type, attrs }) => averaged(x, type.shape as Dims, attrs),
    avgPoolGradient({ inputs: [upstream], type, attrs: { kernel, stride, padding, size } }) {
      const low = kernel.map((extent, dim) => extent - 1 - padding[dim])
      const high = size.map((extent, dim) => extent + padding[dim] - 1 - (hlo.shapeOf(upstream)[2 + dim] - 1) * stride[dim])
      const apart = hlo.pad(upstream, [0, 0, ...low], [0, 0, ...high], [0, 0, ...stride.map((step) => step - 1)])
      return averaged(apart, type.shape as Dims, { kernel, stride: stride.map(() => 1), padding: padding.map(() => 0) })
    },
    maxPool: ({ inputs: [x], type, attrs }) => pooled('maximum', Number.NEGATIVE_INFINITY, x, type.shape as Dims, attrs),
    maxPoolGradient({ inputs: [x, upstream], attrs }) {
      if (elementCount(attrs.kernel) <= smallWindow) return toFirstMaxima(hlo, x, upstream, attrs)
      const float: Type = { shape: [], element: 'f32' }
      const regions = [hlo.region([float, float], ([a, b]) => [hlo.compare(a, 'GE', b)]), hlo.combining('add')]
      return hlo.op('select_and_scatter', [x, upstream, hlo.scalar(0)], { attributes: windowOf(attrs), regions })
    },
    upsample({ inputs: [x], type, attrs: { factor } }) {
      const copies = hlo.shapeOf(x).flatMap((extent, dim) => [extent, factor[dim - 2] ?? 1])
      const places = hlo.shapeOf(x).map((_, dim) => 2 * dim)
      return hlo.reshape(hlo.spread(x, copies, places), type.shape as Dims)
    },
  }
}

export function batchNormRules(hlo: HloBuilder): Lowerings {
  const { add, sub, mul, times } = hlo
  const wide = (ofChannels: string, x: string): string => hlo.spread(ofChannels, hlo.shapeOf(x), [1])
  const sum = (x: string): string => hlo.reduce('add', x, upTo(hlo.shapeOf(x).length).toSpliced(1, 1))
  const shareOf = (x: string): number => hlo.shapeOf(x)[1] / elementCount(hlo.shapeOf(x))
  const stacked = (rows: readonly string[]): string =>
    hlo.concat(
      rows.map((row) => hlo.reshape(row, [1, ...hlo.shapeOf(row)])),
      0,
    )
  /** Reading the rows where they were computed saves a kernel that joins them. */
  const pairs = new Map<string, readonly string[]>()
  const pair = (rows: readonly string[]): string => {
    const joined = stacked(rows)
    pairs.set(joined, rows)
    return joined
  }
  const rowsOf = (x: string) => pairs.get(x) ?? hlo.split(x, 0, 2).map((row) => hlo.reshape(row, hlo.shapeOf(x).slice(1)))
  const scaleOf = (variance: string, epsilon: number): string => hlo.op('rsqrt', [add(variance, hlo.scalar(epsilon))])
  const normalised = (x: string, [mean, variance]: readonly string[], epsilon: number): string =>
    mul(sub(x, wide(mean, x)), wide(scaleOf(variance, epsilon), x))
  const momentsOf = (x: string, { shared }: Pick<LowerContext<unknown>, 'shared'>) =>
    shared(`moments of ${x}`, () => {
      const mean = times(shareOf(x), sum(x))
      // One pass gives both sums. Their difference loses digits, but fewer than a bfloat16 has lost already.
      if (hlo.isNarrow(x)) return [mean, hlo.each('maximum', [sub(times(shareOf(x), sum(mul(x, x))), mul(mean, mean)), hlo.scalar(0)])]
      const centred = sub(x, wide(mean, x))
      return [mean, times(shareOf(x), sum(mul(centred, centred)))]
    })
  return {
    batchNorm: ({ inputs: [x, gain, bias, ...moments], attrs }) =>
      add(mul(normalised(x, moments, attrs.epsilon), wide(gain, x)), wide(bias, x)),
    batchNormTrain(context) {
      const [x, gain, bias] = context.inputs
      return add(mul(normalised(x, momentsOf(x, context), context.attrs.epsilon), wide(gain, x)), wide(bias, x))
    },
    batchStatistics: (context) => pair(momentsOf(context.inputs[0], context)),
    batchNormReductions: ({ inputs: [x, upstream, statistics], attrs }) =>
      pair([sum(upstream), sum(mul(upstream, normalised(x, rowsOf(statistics), attrs.epsilon)))]),
    batchNormInputGradient({ inputs: [x, upstream, gain, statistics, sums], attrs: { epsilon } }) {
      const moments = rowsOf(statistics)
      const [mean, along] = rowsOf(sums).map((each) => wide(times(shareOf(x), each), x))
      const rest = sub(sub(upstream, mean), mul(normalised(x, moments, epsilon), along))
      return mul(rest, wide(mul(gain, scaleOf(moments[1], epsilon)), x))
    },
  }
}
