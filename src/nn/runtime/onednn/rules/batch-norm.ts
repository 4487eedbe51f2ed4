/** Batch normalisation, with the statistics of the batch or with running ones, and its gradient. */
import { type Descriptor, type NormFlags, withScaleAndShift } from '../operations.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand, Slot } from '../../partition/step.ts'
import type { Primitive, Resources } from '../resources.ts'
import { type DnnRule, firstIsImage } from './rule.ts'

const withRunning: NormFlags = { globalStatistics: true, scale: true, shift: true }
const bare: NormFlags = { globalStatistics: false, scale: false, shift: false }

/** The rows of a `[2, channels]` value. */
function rowsOf(resources: Resources, slot: Slot, channels: number): readonly [Operand, Operand] {
  const descriptor = resources.plain([channels])
  const bytes = channels * Float32Array.BYTES_PER_ELEMENT
  const row = (offset: number): Operand => ({ slot: { bytes, within: { slot, offset } }, descriptor })
  return [row(0), row(bytes)]
}

/**
 * The layout in which an image is normalised: its own if it is blocked, otherwise that of convolutions. An image from another segment is
 * thus summed in the same order as in the uncut graph.
 */
function orderFor(record: Recorder, resources: Resources, x: string): Descriptor {
  return record.isBlocked(x) ? record.orderOf(x) : resources.imageOrder(record.shapeOf(x))
}

function training(resources: Resources, data: Descriptor, epsilon: number, flags: NormFlags): Primitive {
  return resources.primitive({ kind: 'normalisation', data, epsilon, flags, training: true })
}

/** Inputs: x, γ, β, running mean, running variance. */
export const batchNorm: DnnRule<'batchNorm'> = {
  anchors: () => true,
  supports: firstIsImage,
  emit({ node, record, resources }) {
    const [x, gamma, beta, mean, variance] = node.inputs as [string, string, string, string, string]
    const data = orderFor(record, resources, x)
    const { epsilon } = node.attrs
    const primitive = resources.primitive({ kind: 'normalisation', data, epsilon, flags: withRunning, training: false })
    record.run(primitive, {
      src: record.read(x, data),
      scale: record.readPlain(gamma),
      shift: record.readPlain(beta),
      mean: record.readPlain(mean),
      variance: record.readPlain(variance),
      dst: record.write(node.id, data),
    })
  },
}

/** Inputs: x, γ, β. Also computes the statistics of the batch, and a ReLU that follows. */
export const batchNormTrain: DnnRule<'batchNormTrain'> = {
  anchors: () => true,
  supports: firstIsImage,
  emit({ node, record, resources, fusions, rectified }) {
    const [x, gamma, beta] = node.inputs as [string, string, string]
    const data = orderFor(record, resources, x)
    const [statistics] = fusions.companionsOf.get(node.id) ?? []
    const channels = Number(node.shape[1])
    const slot = statistics === undefined ? record.newSlot(2 * channels) : record.defineNew(statistics)
    const [mean, variance] = rowsOf(resources, slot, channels)
    const relu = fusions.activationOf.get(node.id)?.id
    const primitive = training(resources, data, node.attrs.epsilon, { ...withScaleAndShift, relu: relu !== undefined })
    if (relu !== undefined) rectified.set(relu, record.temporary(primitive.query('workspace') ?? 0n))
    record.run(primitive, {
      src: record.read(x, data),
      scale: record.readPlain(gamma),
      shift: record.readPlain(beta),
      mean,
      variance,
      workspace: relu === undefined ? undefined : rectified.get(relu),
      dst: record.write(relu ?? node.id, data),
    })
  },
}

/** Input: x. Used only if x is normalised in another graph. */
export const batchStatistics: DnnRule<'batchStatistics'> = {
  anchors: () => true,
  supports: firstIsImage,
  emit({ node, record, resources }) {
    const [x] = node.inputs as [string]
    const data = orderFor(record, resources, x)
    const [mean, variance] = rowsOf(resources, record.defineNew(node.id), Number(node.shape[1]))
    record.run(training(resources, data, 1e-5, bare), { src: record.read(x, data), mean, variance, dst: record.temporary(data) })
  },
}

/** Inputs: x, dL/dy, statistics. Also computes dL/dx, and first applies the gradient of a fused ReLU. */
export const batchNormReductions: DnnRule<'batchNormReductions'> = {
  anchors: () => true,
  supports: firstIsImage,
  emit({ node, record, resources, fusions, nodes, rectified }) {
    const [x, upstream, statistics] = node.inputs as [string, string, string]
    const [companion] = fusions.companionsOf.get(node.id) ?? []
    const channels = Number(node.shape[1])
    const data = orderFor(record, resources, x)
    const { epsilon } = node.attrs
    const mask = fusions.masks.get(upstream)
    const flags = { ...withScaleAndShift, relu: mask !== undefined }
    const hint = training(resources, data, epsilon, flags).operation
    const primitive = resources.primitive({ kind: 'normalisation-gradient', data, epsilon, flags, hint })
    const [mean, variance] = rowsOf(resources, record.plainSlot(statistics), channels)
    const gamma = companion === undefined ? undefined : nodes.get(companion)?.inputs[2]
    const one = (): Operand => ({ slot: record.newSlot(channels), descriptor: resources.plain([channels]) })
    const src = record.read(x, data)
    const diffDst = record.read(mask?.upstream ?? upstream, data)
    const [diffShift, diffScale] = rowsOf(resources, record.defineNew(node.id), channels)
    const diffSrc = companion === undefined ? record.temporary(data) : record.write(companion, data)
    // Without a companion, dL/dx is unused. γ affects only dL/dx, so any values will do.
    const scale = gamma === undefined ? one() : record.readPlain(gamma)
    const shift = resources.library.binding.asksForShift ? one() : undefined
    const workspace = mask && rectified.get(mask.relu)
    record.run(primitive, { src, diffDst, mean, variance, scale, shift, workspace, diffSrc, diffScale, diffShift }, [diffDst, diffSrc])
  },
}
