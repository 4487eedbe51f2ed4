/**
 * Every loss is a partial sum, Σᵢ weightᵢ·ℓᵢ / divisor over the rows of a batch. All workers and micro-batches use the same divisor, so
 * their losses add up to the mean over the global batch, even if their sizes differ.
 */
import { ConfigError, ShapeError } from '../base/errors.ts'
import type { GraphBuilder, Value } from './graph/builder.ts'
import { elementsPerSample, formatShape, isBatchDim, perSample, sameShape, type Shape, type TensorType, timesBatch } from './graph/graph.ts'
import { upTo } from '../base/up-to.ts'

/**
 * The available losses.
 *
 * - `cross-entropy`: −log softmax(output)[target] for each row of logits. The output is `[batch, classes]`. If a sample has several
 *   positions, such as tokens or pixels, it is `[batch*positions, classes]`, `[batch, positions, classes]` or `[batch, classes, height,
 *   width, …]`. The target is int32 `[batch]` or `[batch, positions]`. Positions with target −1 are ignored. The divisor counts positions.
 * - `binary-cross-entropy`: the mean of −log σ(output) for target 1, and −log(1 − σ(output)) for target 0, over the outputs. The target is
 *   float32 `[batch]` or `[batch, outputs]`.
 * - `mean-squared-error`: the mean of (output − target)² over the outputs. The target is float32 with the shape of the output.
 */
export const lossNames = ['cross-entropy', 'binary-cross-entropy', 'mean-squared-error'] as const

/** A loss that compares the output of any model with a target. */
export type BuiltInLoss = (typeof lossNames)[number]

/** Name of a loss. `model` is the loss that the model itself computes for each row. */
export type LossName = BuiltInLoss | 'model'

/** All values of {@link LossName}. */
export const allLossNames = [...lossNames, 'model'] as const

/** Checks the name of a loss. @throws {ConfigError} CONFIG if it is unknown */
export function requireLoss(name: string): LossName {
  const found = allLossNames.find((loss) => loss === name)
  if (found === undefined) throw new ConfigError(`loss: unknown loss ${JSON.stringify(name)} — expected one of ${allLossNames.join(', ')}`)
  return found
}

/** Whether cross-entropy reads an output as an image or a volume, whose channels are the classes. */
export const hasClassesFirst = (output: Shape): boolean => output.length > 3 && output[0] === 'batch'

/** The shape in which cross-entropy reads an output: a sequence or an image becomes one row for each position. */
export function rowsOfLogits(output: Shape): Shape {
  if (hasClassesFirst(output)) return [timesBatch(elementsPerSample(output.slice(2))), output[1]!]
  const [rows, positions, classes] = output
  return output.length === 3 && rows === 'batch' ? [timesBatch(Number(positions)), classes!] : output
}

/** Rearranges an output into {@link rowsOfLogits}. */
export function asLogits(output: Value): Value {
  const { builder, shape } = output
  if (rowsOfLogits(shape) === shape) return output
  const layer = builder.node(output.id)?.layer
  const permutation = [0, ...upTo(shape.length).slice(2), 1]
  const classesLast = hasClassesFirst(shape) ? builder.add('transpose', [output], { permutation }, layer) : output
  return builder.add('reshape', [classesLast], { shape: rowsOfLogits(shape) }, layer)
}

/** Reshapes a value, unless it already has the shape. */
export function inShape(value: Value, shape: Shape): Value {
  return sameShape(value.shape, shape) ? value : value.builder.add('reshape', [value], { shape })
}

/** The number of loss terms per sample that a target can mark as ignored: the rows of logits. Only cross-entropy has them. */
export function positionsPerSample(loss: LossName, output: Shape): number | undefined {
  return loss === 'cross-entropy' ? perSample(rowsOfLogits(output)[0] ?? 1) : undefined
}

/** Whether the target of a dataset has an integer for each row of several logits. */
export function namesClasses(target: { readonly shape: readonly number[]; readonly dtype: string }, output: Shape): boolean {
  const [rows = 1, classes = 1, ...rest] = rowsOfLogits(output)
  return target.dtype === 'int32' && rest.length === 0 && classes !== 1 && elementsPerSample(target.shape.slice(1)) === perSample(rows)
}

/**
 * Returns the shape and dtype of the target for a loss and an output shape.
 * @param model - The model name, for errors
 * @throws {ShapeError} SHAPE if the output does not fit the loss
 */
export function targetType(model: string, loss: BuiltInLoss, output: Shape): TensorType {
  if (loss === 'mean-squared-error') return { shape: output, dtype: 'float32' }
  if (loss === 'binary-cross-entropy') {
    const outputs = elementsPerSample(output)
    return { shape: outputs === 1 ? ['batch'] : ['batch', outputs], dtype: 'float32' }
  }
  const logits = rowsOfLogits(output)
  if (logits.length !== 2 || !isBatchDim(logits[0])) {
    throw new ShapeError(
      `${model}: cross-entropy takes rows of logits — expected [batch, classes], [batch, positions, classes], [batch*positions, classes] or [batch, classes, height, width], got ${formatShape(output)}`,
    )
  }
  const positions = perSample(logits[0])
  return { shape: positions === 1 ? ['batch'] : ['batch', positions], dtype: 'int32' }
}

/** The inputs of a loss: `target` as in {@link targetType}, `weight` float32 `[batch]`, `divisor` float32 `[]`. */
export interface LossInputs {
  readonly output: Value
  readonly target: Value
  readonly weight: Value
  readonly divisor: Value
}

/** Adds a loss to a graph, and returns its scalar value. For `model`, the `output` is the loss of each row. */
export function addLoss(builder: GraphBuilder, loss: LossName, inputs: LossInputs): Value {
  const { output, divisor } = inputs
  switch (loss) {
    case 'cross-entropy': {
      const { target, weight } = positionRows(builder, inputs)
      return builder.add('softmaxCrossEntropy', [output, target, weight, divisor], {})
    }
    case 'binary-cross-entropy':
      return binaryCrossEntropy(builder, inputs)
    case 'mean-squared-error':
      return meanSquaredError(builder, inputs)
    case 'model':
      return partialSum(builder, output, inputs)
  }
}

/** Returns one target and one weight per row of logits. The weight of a sample is repeated for each of its positions. */
export function positionRows(builder: GraphBuilder, { output, target, weight }: Omit<LossInputs, 'divisor'>): Omit<LossInputs, 'divisor'> {
  const rows = output.shape[0]
  const positions = rows === undefined ? 1 : perSample(rows)
  if (positions === 1 || rows === undefined) return { output, target, weight }
  const column = builder.add('reshape', [weight], { shape: ['batch', 1] })
  const repeated = builder.add('broadcastTo', [column], { shape: ['batch', positions] })
  return {
    output,
    target: builder.add('reshape', [target], { shape: [rows] }),
    weight: builder.add('reshape', [repeated], { shape: [rows] }),
  }
}

function binaryCrossEntropy(builder: GraphBuilder, inputs: LossInputs): Value {
  const outputs = elementsPerSample(inputs.output.shape)
  const { output, target, weight } = positionRows(builder, { ...inputs, output: inShape(inputs.output, [timesBatch(outputs)]) })
  const share = outputs === 1 ? weight : builder.add('scale', [weight], { factor: 1 / outputs })
  return builder.add('binaryCrossEntropy', [output, target, share, inputs.divisor], {})
}

function meanSquaredError(builder: GraphBuilder, { output, target, weight, divisor }: LossInputs): Value {
  const error = builder.add('sub', [output, target], {})
  const dims = output.shape.map((_, d) => d).slice(1)
  const sums = builder.add('reduceSum', [builder.add('mul', [error, error], {})], { dims })
  const means = builder.add('scale', [sums], { factor: 1 / elementsPerSample(output.shape) })
  return partialSum(builder, means, { weight, divisor })
}

function partialSum(builder: GraphBuilder, losses: Value, { weight, divisor }: Pick<LossInputs, 'weight' | 'divisor'>): Value {
  const total = builder.add('reduceSum', [builder.add('mul', [losses, weight], {})], { dims: [0] })
  return builder.add('div', [total, divisor], {})
}
