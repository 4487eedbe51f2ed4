/** Any model as bytes, for the workers. The first byte is the kind of model. */
import { OnnxModel } from '../onnx-model.ts'
import { modelFromBytes } from '../recipe.ts'
import { networkFromBytes, TrainedModel } from '../../nn/inference/trained-model.ts'
import { exportOnnx } from '../../nn/onnx/write.ts'
import type { Explainable } from './model-outputs.ts'
import type { NeededEncoder } from '../../data/preprocessing/embedding/sent-encoders.ts'
import { fittedEncoders } from '../../data/preprocessing/embedding/text-embedder.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import { Pipeline } from '../pipeline.ts'

const kinds = { estimator: 0, network: 1, onnx: 2 } as const

export function modelBytes(model: Explainable): Uint8Array {
  const kind = model instanceof TrainedModel ? kinds.network : model instanceof OnnxModel ? kinds.onnx : kinds.estimator
  const bytes = model instanceof TrainedModel ? exportOnnx(model.model, model.values, model.table) : model.toBytes()
  return Buffer.concat([Uint8Array.of(kind), bytes])
}

/** The text encoders of a model, which its bytes only name. */
export function encodersOf(model: Explainable): NeededEncoder[] {
  const steps = model instanceof Pipeline ? model.steps_ : []
  return steps.flatMap((step) => (step instanceof Transformer ? fittedEncoders(step.fitted.parts) : []))
}

/** The inverse of {@link modelBytes}. */
export function explainableFrom(all: Uint8Array): Explainable {
  const bytes = new Uint8Array(all.subarray(1))
  if (all[0] === kinds.network) return networkFromBytes(bytes)
  return all[0] === kinds.onnx ? OnnxModel.fromBytes(bytes, 'the model') : modelFromBytes(bytes, 'the model')
}
