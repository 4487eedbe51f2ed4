import { ConfigError } from '../../base/errors.ts'
import { type KnownOptions, kinds, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import type { OpAttributes, OpName } from '../graph/ops/attributes.ts'
import type { Initializer } from '../parameter.ts'
import { type Tensor, traceOf } from '../trace.ts'

/** One number for both dimensions, or `[height, width]`. */
export type Size = number | readonly [number, number]

/** One number for all dimensions, or `[depth, height, width]`. */
export type Size3 = number | readonly [number, number, number]

/** Options of layers without parameters. */
export interface LayerOptions {
  /** Name of the layer; must be unique in the model (default: the layer type and a number). */
  readonly name?: string
}

/** Options of layers with a weight and a bias. */
export interface WeightedLayerOptions extends LayerOptions {
  /** Initialiser of the weight (default: He normal). The bias starts at 0. */
  readonly init?: Initializer
  /** Whether to add a bias (default: true). */
  readonly bias?: boolean
}

/** The checks for {@link WeightedLayerOptions}, to be passed to {@link nameLayer}. */
export const weightedOptions = { init: kinds.object, bias: kinds.flag } as const satisfies KnownOptions

/**
 * Checks the input and the options of a new layer, and reserves its name.
 * @param known - The options of the layer other than `name`
 * @throws {ConfigError} CONFIG if x is not a tensor, an option is unknown or has the wrong type, or the name is taken
 */
export function nameLayer(x: Tensor, kind: string, options: LayerOptions, known: KnownOptions = {}): string {
  const trace = traceOf(x, kind)
  const name = (options as LayerOptions | null)?.name
  requireOptions(typeof name === 'string' ? name : kind, options, { name: kinds.text, ...known })
  return trace.layer(kind, name)
}

/** Adds a layer that consists of one operator. The operator's name is also the layer type. */
export function addLayer<O extends OpName>(op: O, inputs: readonly Tensor[], attrs: OpAttributes[O], options: LayerOptions): Tensor {
  const layer = nameLayer(inputs[0]!, op, options)
  return inputs[0]!.builder.add(op, inputs, attrs, layer)
}

/** Expands `size` to `rank` spatial dimensions. @throws {ConfigError} CONFIG unless it gives `rank` integers of at least `smallest` */
export function extents(layer: string, what: string, size: Size | Size3, rank: 2 | 3, smallest: number): readonly number[] {
  const all = typeof size === 'number' ? new Array<number>(rank).fill(size) : size
  if (!Array.isArray(all))
    throw new ConfigError(`${layer}: ${what} cannot be used — expected a number, or ${rank} in an array, got ${shown(size)}`)
  if (all.length !== rank || all.some((extent) => !Number.isInteger(extent) || extent < smallest)) {
    throw new ConfigError(`${layer}: ${what} cannot be used — expected ${rank} integers of at least ${smallest}, got [${all.join(', ')}]`)
  }
  return all
}

/** @throws {ConfigError} CONFIG unless `value` is a positive integer */
export function requirePositive(layer: string, what: string, value: number): void {
  requireKind(layer, what, kinds.count, value)
}

/** @throws {ConfigError} CONFIG unless `value` is an array of integers */
export function requireIntegers(layer: string, what: string, value: readonly number[]): void {
  const isList = Array.isArray(value) && value.every((each) => Number.isInteger(each))
  if (!isList) throw new ConfigError(`${layer}: ${what} cannot be used — expected an array of integers, got ${shown(value)}`)
}
