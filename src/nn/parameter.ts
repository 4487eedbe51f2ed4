import { ConfigError } from '../base/errors.ts'
import { elementCount } from './graph/graph.ts'

/**
 * The distribution of a parameter's initial values, as plain data. `fanIn` and `fanOut` are the numbers of inputs and outputs of one unit.
 * `glorot-uniform`: U(±√(6/(fanIn + fanOut))). `he-normal`: N(0, 2/fanIn). `he-uniform`: U(±√(6/fanIn)).
 * `uniform`: U(±limit). `normal`: N(0, std²). `constant`: every element is `value`.
 * `orthogonal`: `gain` times a random matrix `[out, fanIn]` whose rows are orthonormal, or whose columns are if they are fewer.
 * @see Glorot, Bengio, Understanding the difficulty of training deep feedforward neural networks, AISTATS 2010
 * @see He et al., Delving deep into rectifiers, ICCV 2015
 * @see Saxe et al., Exact solutions to the nonlinear dynamics of learning in deep linear neural networks, ICLR 2014
 */
export type Initializer =
  | { readonly kind: 'glorot-uniform' }
  | { readonly kind: 'he-normal' }
  | { readonly kind: 'he-uniform' }
  | { readonly kind: 'uniform'; readonly limit: number }
  | { readonly kind: 'normal'; readonly std: number }
  | { readonly kind: 'orthogonal'; readonly gain: number }
  | { readonly kind: 'constant'; readonly value: number }

/** Initialisers to pass to layers: `nn.dense(x, 10, { init: nn.init.glorotUniform() })`. */
export const init = {
  glorotUniform: (): Initializer => ({ kind: 'glorot-uniform' }),
  heNormal: (): Initializer => ({ kind: 'he-normal' }),
  heUniform: (): Initializer => ({ kind: 'he-uniform' }),
  uniform: (limit: number): Initializer => ({ kind: 'uniform', limit }),
  normal: (std: number): Initializer => ({ kind: 'normal', std }),
  orthogonal: (gain = 1): Initializer => ({ kind: 'orthogonal', gain }),
  constant: (value: number): Initializer => ({ kind: 'constant', value }),
  zeros: (): Initializer => ({ kind: 'constant', value: 0 }),
} as const

/** One stored tensor of a model. */
export interface ParameterSpec {
  /** The layer name and a suffix: `c1.weight`, `c1.bias`. */
  readonly name: string
  readonly shape: readonly number[]
  readonly init: Initializer
  /** Whether weight decay applies: true for weights, false for biases. */
  readonly decay: boolean
  /**
   * How the parameter is updated (default: `'optimizer'`). `'nothing'` freezes it, so it has no gradient. `'statistic'` marks a running
   * statistic, such as the mean of a batch norm. Its "gradient" g is applied directly, w ← w − g, without learning rate, momentum, decay or
   * clipping. The sum of g over workers gives the update for the global batch. It is averaged and stored like any other parameter.
   */
  readonly update?: 'optimizer' | 'statistic' | 'nothing'
  /** Set if `adapt` froze the parameter: the value of `update` that `merge` restores. */
  readonly updateAfterMerge?: 'optimizer' | 'statistic'
}

/** Number of elements of a parameter. */
export function parameterLength(spec: ParameterSpec): number {
  return elementCount(spec.shape)
}

/**
 * The fan-in and fan-out of a weight: `[out, in]` for a dense layer, `[out, in, …]` for a convolution.
 * @throws {ConfigError} CONFIG for other shapes
 */
export function fans(spec: ParameterSpec): { fanIn: number; fanOut: number } {
  const { name, shape } = spec
  if (shape.length >= 2) {
    const [filters, channels, ...kernel] = shape as [number, number, ...number[]]
    const taps = elementCount(kernel)
    return { fanIn: channels * taps, fanOut: filters * taps }
  }
  throw new ConfigError(`${name}: ${spec.init.kind} does not apply — expected a matrix or a filter, got [${shape.join(', ')}]`)
}
