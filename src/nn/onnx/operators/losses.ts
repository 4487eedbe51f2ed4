/** Imports the losses for classes, with one value for each label. */
import type { Value } from '../../graph/builder.ts'
import type { Reader, Step } from '../step.ts'

/** The scores `[rows, classes, …]`, with the classes as the last dimension. */
function classesLast(step: Step): Value {
  const scores = step.value(0)
  return step.transpose(scores, [...scores.shape.keys()].toSpliced(1, 1).concat(1))
}

function lossOf(step: Step, logs: Value): Value {
  const reduction = step.attributes.string('reduction', 'mean')
  if (reduction !== 'none')
    throw step.fault('mixes the rows of a batch', 'one loss for each row', `their ${reduction} (export the loss with reduction='none')`)
  const labels = step.integers(1)
  const zero = step.constant([0])
  const isIgnored = step.add('equals', [labels], { value: step.attributes.int('ignore_index', -100) })
  const classes = step.add('toInt', [step.add('select', [isIgnored, zero, step.floats(1)], {})], {})
  const dim = labels.shape.length
  const weighted = step.has(2) ? step.add('mul', [logs, step.value(2)], {}) : logs
  const chosen = step.reshape(step.add('takeAlong', [weighted, step.reshape(classes, [...labels.shape, 1])], { dim }), labels.shape)
  // ONNX has no label smoothing, so the exporter drops it. Only the recorded call still has it.
  const smoothing = step.node.call?.name === 'cross_entropy_loss' ? Number(step.node.call.args[5] ?? 0) : 0
  let loss = step.scale(chosen, smoothing - 1)
  if (smoothing > 0) loss = step.add('sub', [loss, step.scale(step.add('reduceMean', [weighted], { dims: [dim] }), smoothing)], {})
  return step.add('select', [isIgnored, zero, loss], {})
}

export const negativeLogLikelihood: Reader = (step) => lossOf(step, classesLast(step))

/** Outputs the losses, and the logarithms of the probabilities. */
export const softmaxCrossEntropy: Reader = (step) => {
  const logs = step.add('logSoftmax', [classesLast(step)], {})
  const dims = [...logs.shape.keys()]
  return [lossOf(step, logs), step.transpose(logs, dims.slice(0, -1).toSpliced(1, 0, dims.length - 1))]
}
