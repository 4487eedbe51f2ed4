import { elementCount } from '../../nn/graph/graph.ts'
import type { ParameterSpec } from '../../nn/parameter.ts'
import { ConfigError } from '../../base/errors.ts'
import type { F32 } from '../../base/memory/dtype.ts'

/** The position of one parameter in the flat buffers of parameters, gradients and optimiser state (slots). */
export interface ParameterRange {
  readonly name: string
  readonly offset: number
  readonly length: number
  readonly shape: readonly number[]
  /** Whether weight decay applies to it. */
  readonly decay: boolean
  /** How it is updated; see `ParameterSpec.update`. */
  readonly update: 'optimizer' | 'statistic' | 'nothing'
}

/**
 * The layout of all flat buffers. Buckets are contiguous, in the order in which the backward pass finishes them. Frozen parameters come
 * after everything that is exchanged, and exist only in buffers of parameters.
 *
 *   parameters   │ bucket 0 │ bucket 1 │ … │ tail │ frozen │
 *   gradients    │ bucket 0 │ bucket 1 │ … │ tail │
 *   slots        │ bucket 0 │ bucket 1 │ … │
 */
export interface ParameterLayout {
  readonly ranges: readonly ParameterRange[]
  /** The number of trainable elements, including padding. The tail begins here. */
  readonly length: number
  /** The length of a buffer of parameters: the trainable elements, the tail and the frozen parameters. */
  readonly wholeLength: number
  /** Element ranges `[start, end)` of the buckets; the last one also carries the tail. */
  readonly buckets: readonly { readonly start: number; readonly end: number }[]
}

/** Floats per cache line. Every parameter starts on a new line. */
const cacheLine = 16

/** Rounds a length up to whole cache lines. */
export const wholeLines = (length: number): number => Math.ceil(length / cacheLine) * cacheLine

/**
 * The tail follows the gradient and is summed with it. It holds the loss, the flags to stop and to save, and the rank's fraction of the
 * global batch.
 */
export const tailLength = 16
export const tail = { loss: 0, stop: 1, save: 2, share: 3 } as const

/** The place of the loss in a flat array. */
export const lossIn = ({ length }: ParameterLayout, flat: F32): F32 => flat.subarray(length + tail.loss, length + tail.loss + 1)

type Placeable = ParameterSpec | ParameterRange

/** Lays the parameters out bucket by bucket. Every trainable parameter must be in exactly one bucket. Frozen parameters follow the tail. */
export function layoutParameters(parameters: readonly Placeable[], buckets: readonly (readonly string[])[]): ParameterLayout {
  const byName = new Map(parameters.map((parameter) => [parameter.name, parameter]))
  const ranges: ParameterRange[] = []
  const bounds: { start: number; end: number }[] = []
  let offset = 0
  const place = (name: string): void => {
    const parameter = byName.get(name)
    if (parameter === undefined) {
      throw new ConfigError(`layout: parameter ${name} is in two buckets or in no model — each parameter belongs to one bucket`)
    }
    byName.delete(name)
    const { shape, decay, update = 'optimizer' } = parameter
    const length = elementCount(shape)
    ranges.push({ name, offset, length, shape, decay, update })
    offset += wholeLines(length)
  }
  for (const bucket of buckets) {
    const start = offset
    bucket.forEach(place)
    bounds.push({ start, end: offset })
  }
  const length = offset
  offset += tailLength
  for (const { name, update } of parameters) if (update === 'nothing') place(name)
  if (byName.size > 0) throw new ConfigError(`layout: ${[...byName.keys()].join(', ')} in no bucket — each parameter belongs to one bucket`)
  return { ranges, length, wholeLength: offset, buckets: bounds }
}

/** Whether a parameter is frozen and outside the flat buffers, as with {@link withFrozenApart}. */
export const isApart = ({ offset }: ParameterRange, { wholeLength }: ParameterLayout): boolean => offset >= wholeLength

export const hasFrozenApart = (layout: ParameterLayout): boolean => layout.ranges.some((range) => isApart(range, layout))

/** Leaves the frozen parameters out of all flat buffers, and so out of checkpoints and results. A GPU needs them only once. */
export const withFrozenApart = (layout: ParameterLayout): ParameterLayout => ({ ...layout, wholeLength: layout.length + tailLength })

/** The range that an exchange covers: one bucket, or all trainable elements. The last bucket includes the tail. */
export function exchangedRange({ buckets, length }: ParameterLayout, bucket?: number): { readonly start: number; readonly end: number } {
  const { start, end } = (bucket === undefined ? undefined : buckets[bucket]) ?? { start: 0, end: length }
  return { start, end: bucket === undefined || bucket >= buckets.length - 1 ? end + tailLength : end }
}

/** The part of a flat buffer that an exchange covers; see {@link exchangedRange}. */
export function exchangedPart(layout: ParameterLayout, flat: F32, bucket?: number): F32 {
  const { start, end } = exchangedRange(layout, bucket)
  return flat.subarray(start, end)
}

/** Cuts the parameters, in the order in which backward finishes them, into buckets of at most `bucketBytes` (at least one parameter each). */
export function bucketParameters(order: readonly string[], sizes: ReadonlyMap<string, number>, bucketBytes: number): string[][] {
  const buckets: string[][] = []
  let bytes = Number.POSITIVE_INFINITY
  for (const name of order) {
    const size = 4 * (sizes.get(name) ?? 0)
    if (bytes + size > bucketBytes) {
      buckets.push([])
      bytes = 0
    }
    buckets.at(-1)?.push(name)
    bytes += size
  }
  return buckets
}

/** Views of the parameters in a flat buffer, with `prefix` before each name. Frozen parameters are included if the buffer holds them. */
export function viewsByName({ ranges }: Pick<ParameterLayout, 'ranges'>, flat: F32, prefix = ''): Record<string, F32> {
  const held = ranges.filter(({ offset, length }) => offset + length <= flat.length)
  return Object.fromEntries(held.map(({ name, offset, length }) => [prefix + name, flat.subarray(offset, offset + length)]))
}
