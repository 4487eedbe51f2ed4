import { ConfigError, ShapeError } from '../../base/errors.ts'
import { type Dim, elementsPerSample, formatShape, perSample, type Shape, timesBatch } from '../graph/graph.ts'
import { shown } from '../../base/option-checks.ts'
import { requireTensor, type Tensor } from '../trace.ts'
import { addLayer, type LayerOptions, nameLayer, requireIntegers } from './options.ts'

/** Flattens each sample: `[batch, …]` → `[batch, product]`. */
export function flatten(x: Tensor, options: LayerOptions = {}): Tensor {
  requireTensor('flatten', x)
  return rearrange(x, 'flatten', [elementsPerSample(x.shape)], options)
}

/** Reshapes each sample. `shape` does not include the batch dimension. */
export function reshape(x: Tensor, shape: readonly number[], options: LayerOptions = {}): Tensor {
  return rearrange(x, 'reshape', shape, options)
}

function rearrange(x: Tensor, kind: string, sample: readonly number[], options: LayerOptions): Tensor {
  const layer = nameLayer(x, kind, options)
  requireIntegers(layer, 'shape', sample)
  const shape: Shape = [x.shape[0] as Dim, ...sample]
  return x.builder.add('reshape', [x], { shape }, layer)
}

/**
 * Makes one row of each position of a sequence: `[batch, steps, features]` → `[batch*steps, features]`. A cross-entropy loss per position
 * needs its logits in this form.
 * @throws {ShapeError} SHAPE unless x is a sequence
 */
export function rows(x: Tensor, options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'rows', options)
  const [batch, steps, features] = x.shape
  if (x.shape.length !== 3 || batch === undefined || typeof steps !== 'number' || features === undefined) {
    throw new ShapeError(`${layer}: rows takes a sequence — expected [batch, steps, features], got ${formatShape(x.shape)}`)
  }
  return x.builder.add('reshape', [x], { shape: [timesBatch(steps * perSample(batch)), features] }, layer)
}

/** Permutes dimensions: dimension d of the result is dimension `permutation[d]` of x. The batch is dimension 0. */
export function transpose(x: Tensor, permutation: readonly number[], options: LayerOptions = {}): Tensor {
  const layer = nameLayer(x, 'transpose', options)
  requireIntegers(layer, 'permutation', permutation)
  return x.builder.add('transpose', [x], { permutation }, layer)
}

/** Concatenates tensors along `dim`. The batch is dimension 0 and cannot be used. */
export function concat(tensors: readonly [Tensor, ...Tensor[]], dim: number, options: LayerOptions = {}): Tensor {
  if (!Array.isArray(tensors))
    throw new ConfigError(`concat: the tensors cannot be joined — expected an array of tensors, got ${shown(tensors)}`)
  return addLayer('concat', tensors, { dim }, options)
}

/** Selects positions `start` to `end` − 1 along `dim`. The batch is dimension 0 and cannot be sliced. */
export function slice(x: Tensor, dim: number, start: number, end: number, options: LayerOptions = {}): Tensor {
  return addLayer('slice', [x], { dim, start, end }, options)
}
