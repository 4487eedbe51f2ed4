/**
 * A call with few rows is faster in a small batch than padded to a full one. A prediction must not depend on the number of rows in its
 * call, so only narrow dense networks and those with packed weights use the small batch. They give the same bits in both. Pretrained
 * models are the exception, because a full batch would take seconds. They compute few rows one at a time, which can change the last digits.
 */
import { isDataset } from '../../data/dataset.ts'
import { elementCount } from '../graph/graph.ts'
import { inputType, type Model } from '../model.ts'
import { inferenceGraph } from '../training-graph.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { isColumnBlock } from '../../data/preprocessing/column-block.ts'

/** The size of the small batch. A batch of one row would use other kernels. */
export const fewRows = 4

/** ONNX Runtime computes a longer sum of products in pieces whose length depends on the batch size, unless the weight is packed. */
const widest = 256

const isNarrow = remembered(({ graph }: Model): boolean =>
  [...graph.inputs, ...graph.nodes].every(
    ({ shape }) => shape.length <= 2 && shape.every((extent, dim) => dim === 0 || Number(extent) <= widest),
  ),
)

/** Whether a model has attention over long sequences. It is then computed row by row, because one row already makes large products. */
export const isLong = remembered((model: Model): boolean => inferenceGraph(model).nodes.some(({ op }) => op === 'attention'))

/** Packing copies the weights, so it is limited to models with this many parameters. */
const mostPacked = 2 ** 24

/** Whether the weights of dense layers are packed when the model is compiled. */
export const isPacked = remembered((model: Model): boolean => !isNarrow(model) && !isLong(model) && model.numParameters <= mostPacked)

/**
 * The size of the small batch for these rows, or undefined if they need a full one. They need not be valid, because the predictor checks them.
 * @param threads - Several threads divide a wide product differently for each batch size
 */
export function smallBatchFor(rows: unknown, model: Model, isPretrained: boolean, threads = 1): number | undefined {
  if (isPretrained) return areFew(rows, model) ? 1 : undefined
  return (isNarrow(model) || (isPacked(model) && threads === 1)) && areFew(rows, model) ? fewRows : undefined
}

function areFew(rows: unknown, { inputs }: Model): boolean {
  if (typeof rows !== 'object' || rows === null) return false
  if (isDataset(rows) || isColumnBlock(rows)) return rows.rows <= fewRows
  const [name = ''] = Object.keys(inputs)
  const input = inputs[name]
  const first = ('length' in rows ? rows : (rows as Readonly<Record<string, unknown>>)[name]) as ArrayLike<unknown> | undefined
  if (!input || !first) return false
  const width = typeof first[0] === 'number' ? elementCount(inputType(input).shape) : 1
  return first.length <= fewRows * width
}
