import { isTensor, type Tensor } from '../trace.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import { addLayer, type LayerOptions, nameLayer, requireIntegers } from './options.ts'
import { ShapeError } from '../../base/errors.ts'
import { formatShape } from '../graph/graph.ts'

/** Sum of two tensors, with broadcasting, or of a tensor and a number. */
export function add(a: Tensor | number, b: Tensor | number, options: LayerOptions = {}): Tensor {
  return addLayer('add', operands(a, b), {}, options)
}

/** Difference of two tensors, with broadcasting, or of a tensor and a number. */
export function sub(a: Tensor | number, b: Tensor | number, options: LayerOptions = {}): Tensor {
  return addLayer('sub', operands(a, b), {}, options)
}

/** Element-wise product of two tensors, with broadcasting, or of a tensor and a number. */
export function mul(a: Tensor | number, b: Tensor | number, options: LayerOptions = {}): Tensor {
  return addLayer('mul', operands(a, b), {}, options)
}

/** Element-wise quotient of two tensors, with broadcasting, or of a tensor and a number. */
export function div(a: Tensor | number, b: Tensor | number, options: LayerOptions = {}): Tensor {
  return addLayer('div', operands(a, b), {}, options)
}

/** Turns a finite number beside a tensor into a constant. The layer rejects all other values. */
function operands(...given: (Tensor | number)[]): Tensor[] {
  const builder = given.find(isTensor)?.builder
  return given.map((each) =>
    builder && Number.isFinite(each) ? builder.add('fill', [], { value: each as number, shape: [] }) : (each as Tensor),
  )
}

/** The absolute value. Its gradient at 0 is 0. */
export function abs(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('abs', [x], {}, options)
}

/** e^x */
export function exp(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('exp', [x], {}, options)
}

/** The natural logarithm. For the logarithm of a softmax, use `logSoftmax`. */
export function log(x: Tensor, options: LayerOptions = {}): Tensor {
  return addLayer('log', [x], {}, options)
}

/** factor · x */
export function scale(x: Tensor, factor: number, options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'scale', options)
  requireKind(layer, 'factor', kinds.number, factor)
  return x.builder.add('scale', [x], { factor }, layer)
}

/**
 * Mean over `dims`, which are removed: `mean(x, [1])` turns `[batch, steps, features]` into `[batch, features]`. `dims` must not include
 * the batch.
 */
export function mean(x: Tensor, dims: readonly number[], options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'mean', options)
  requireIntegers(layer, 'dims', dims)
  return x.builder.add('reduceMean', [x], { dims }, layer)
}

/** Sum over `dims`, which are removed. `dims` must not include the batch. */
export function sum(x: Tensor, dims: readonly number[], options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'sum', options)
  requireIntegers(layer, 'dims', dims)
  if (dims.length === 0 || dims.some((dim) => typeof x.shape[dim] !== 'number'))
    throw new ShapeError(
      `${layer}: invalid dimensions to reduce — expected dimensions of ${formatShape(x.shape)} other than the batch, got [${dims.join(', ')}]`,
    )
  return x.builder.add('reduceSum', [x], { dims }, layer)
}

/** Maximum over `dims`, which are removed. `dims` must not include the batch. */
export function max(x: Tensor, dims: readonly number[], options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'max', options)
  requireIntegers(layer, 'dims', dims)
  return x.builder.add('reduceMax', [x], { dims }, layer)
}
