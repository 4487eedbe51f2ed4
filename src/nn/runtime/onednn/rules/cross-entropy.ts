/**
 * Softmax cross-entropy and its gradient, which share one softmax. The rows are processed block by block, so that a large matrix of logits
 * is read from memory and written back only once.
 */
import { DataError } from '../../../../base/errors.ts'
import type { NumericArray } from '../../../../base/memory/dtype.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Slot } from '../../partition/step.ts'
import { forward } from './softmax.ts'
import { type DnnRule, type EmitContext, floats } from './rule.ts'

/** Below this, a float32 probability loses precision, so its logarithm is computed from the logits instead. */
const smallest = 1e-30

const bytesEach = Float32Array.BYTES_PER_ELEMENT

/** The logits that one thread processes at a time. With their probabilities, they fit into the cache of a core. */
export const blockLength = 2 ** 16

/**
 * Inputs: logits `[rows, classes]`, target `[rows]` (−1 ignores the row), weight `[rows]`, divisor `[]`. The gradient is the probability
 * times the row's weight, except at the target, which a loop corrects. Also computes the loss, and may add the bias of the last layer.
 */
export const softmaxCrossEntropyGradient: DnnRule<'softmaxCrossEntropyGradient'> = {
  emit(context) {
    const { node, record, fusions, nodes } = context
    const scores = node.inputs[0] as string
    const loss = fusions.companionsOf.get(node.id)?.[0]
    if (!fusions.lossOf.has(scores)) return emitBlocks(context, { loss, gradient: record.defineNew(node.id) })
    // The last layer has written its product into the memory of the gradient.
    emitBlocks(context, { loss, gradient: record.plainSlot(scores), bias: nodes.get(scores)?.inputs[2] })
  },
}

/** The loss alone, for graphs without its gradient. */
export const softmaxCrossEntropy: DnnRule<'softmaxCrossEntropy'> = {
  emit: (context) => emitBlocks(context, { loss: context.node.id }),
}

type Context = Pick<EmitContext<'softmaxCrossEntropy' | 'softmaxCrossEntropyGradient'>, 'node' | 'record' | 'resources'>

interface Wanted {
  /** The value that gets the loss. */
  readonly loss: string | undefined
  readonly gradient?: Slot
  /** A value to add to each row of the logits. */
  readonly bias?: string | undefined
}

function emitBlocks({ node, record, resources }: Context, { loss, gradient, bias }: Wanted): void {
  const [scores, target, weight, divisor] = node.inputs as [string, string, string, string]
  const [allRows, classes] = record.shapeOf(scores) as [number, number]
  const blockRows = Math.min(allRows, resources.threads * Math.ceil(blockLength / classes))
  const [allProbabilities, allFactors] = [record.newSlot(blockRows * classes), record.newSlot(blockRows)]
  const lossSlot = loss === undefined ? record.newSlot(1) : record.defineNew(loss)
  const whole = primitivesFor(record, blockRows, classes)
  const total = new Float64Array(1)
  for (let first = 0; first < allRows; first += blockRows) {
    const rows = Math.min(blockRows, allRows - first)
    const { matrix, row, image, channels, add, softmax, scale } = rows === blockRows ? whole : primitivesFor(record, rows, classes)
    const part = (slot: Slot, width: number, from = first): Slot => ({
      bytes: bytesEach * rows * width,
      within: { slot, offset: bytesEach * from * width },
    })
    const src = { slot: part(record.plainSlot(scores), classes), descriptor: matrix }
    const [probabilities, factors] = [part(allProbabilities, classes, 0), part(allFactors, 1, 0)]
    if (bias !== undefined) record.run(add, { src, src1: { slot: record.plainSlot(bias), descriptor: row }, dst: src })
    record.run(softmax, { src, dst: { slot: probabilities, descriptor: matrix } })
    record.loop(
      {
        scores: floats(src.slot),
        probabilities: floats(probabilities),
        targets: { slot: part(record.plainSlot(target), 1), shape: [rows], dtype: 'int32' },
        weights: floats(part(record.plainSlot(weight), 1)),
        divisor: floats(record.plainSlot(divisor)),
        factors: floats(factors),
        loss: floats(lossSlot),
      },
      (arrays) => () => subtractTargets(arrays, classes, first, total),
    )
    if (gradient === undefined) continue
    const dst = { slot: part(gradient, classes), descriptor: image }
    record.run(scale, { src: { slot: probabilities, descriptor: image }, src1: { slot: factors, descriptor: channels }, dst })
  }
}

/** The descriptors and primitives for a block of rows. */
function primitivesFor({ resources }: Recorder, rows: number, classes: number) {
  const [matrix, row] = [resources.plain([rows, classes]), resources.plain([1, classes])]
  // The matrix is scaled as an image with one channel per row, because oneDNN has a fast kernel for per-channel factors but not for
  // per-row factors.
  const [image, channels] = [resources.plain([1, rows, classes, 1]), resources.plain([1, rows, 1, 1])]
  const add = resources.primitive({ kind: 'binary', operator: 'add', data: matrix, right: row })
  const softmax = forward(resources, [rows, classes])
  const scale = resources.primitive({ kind: 'binary', operator: 'mul', data: image, right: channels })
  return { matrix, row, image, channels, add, softmax, scale }
}

type Arrays = Readonly<Record<'scores' | 'probabilities' | 'targets' | 'weights' | 'divisor' | 'factors' | 'loss', NumericArray>>

/**
 * Turns the probabilities of a block into softmax − one-hot, and writes the factor of each row and the loss so far.
 * @param first - The number of the block's first row
 * @param total - Carries the loss from block to block
 */
function subtractTargets(arrays: Arrays, classes: number, first: number, total: Float64Array): void {
  const { scores, probabilities, targets, weights, divisor, factors, loss } = arrays
  let sum = first === 0 ? 0 : (total[0] as number)
  for (let i = 0; i < targets.length; i++) {
    const target = targets[i] as number
    if (target < -1 || target >= classes) {
      throw new DataError(
        `loss: target ${target} of row ${first + i} is not a class — expected 0 to ${classes - 1}, or −1 to ignore the row`,
      )
    }
    const factor = target < 0 ? 0 : (weights[i] as number) / (divisor[0] as number)
    factors[i] = factor
    if (target < 0) continue
    const k = i * classes + target
    const probability = probabilities[k] as number
    const log = probability > smallest ? Math.log(probability) : logProbability(scores, i * classes, classes, scores[k] as number)
    sum -= factor * log
    probabilities[k] = probability - 1
  }
  total[0] = sum
  loss[0] = sum
}

/** The log-softmax of one logit in the row that begins at `start`. */
function logProbability(scores: NumericArray, start: number, classes: number, score: number): number {
  let max = -Infinity
  for (let k = start; k < start + classes; k++) max = Math.max(max, scores[k] as number)
  let sum = 0
  for (let k = start; k < start + classes; k++) sum += Math.exp((scores[k] as number) - max)
  return score - max - Math.log(sum)
}
