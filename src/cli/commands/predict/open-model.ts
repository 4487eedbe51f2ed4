import { present } from '../../../base/present.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { ConfigError } from '../../../base/errors.ts'
import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { isPretrained } from '../../../engine/records/find-model.ts'
import { openPretrained } from '../../files/pretrained-model.ts'
import type { Output } from '../../terminal/output.ts'
import type { Answering, Asked, Predicting } from './answering.ts'

/** Each kind of model loads only the modules that it needs. */
const parts = {
  saved: () => import('../../../estimators/open-saved.ts'),
  network: () => import('./network.ts'),
  text: () => import('./text-model.ts'),
  image: () => import('./image-model.ts'),
  stream: () => import('./stream-model.ts'),
  estimator: () => import('./estimator.ts'),
}

/** Like {@link openModel}, but also opens a pretrained model, a model that reads texts, and the model of a stream. */
export async function openPredicting(source: string, options: Asked, output: Output): Promise<Predicting> {
  const open = async (trained: TrainedModel): Promise<Predicting> => {
    if (trained.table.text) return (await parts.text()).openTextModel(trained, options)
    if (trained.table.image) return (await parts.image()).openImageModel(trained, options)
    const { actionsOf, openNetwork } = await parts.network()
    const { policy } = trained.table
    if (policy === undefined || options.values) return openNetwork(trained, options)
    const { actions, bounds } = policy.environment
    if (policy.answersActions || bounds) return openNetwork(trained, options, actionsOf(trained, policy, options))
    output.note(`only the first ${actions} outputs of this older policy are actions; to get only those, load it in code and save it again`)
    return openNetwork(trained, options)
  }
  if (isPretrained(source)) {
    const { maxTokens, imageSize } = options
    const trained = await openPretrained(source, present({ maxTokens, imageSize }), output).catch(async (error: unknown) => {
      throw (await parts.text()).withFlags(error)
    })
    return open(trained)
  }
  const saved = await (await parts.saved()).openSaved('predict', source)
  if (saved.kind === 'network') return open(saved.model)
  if (saved.kind === 'stream') return (await parts.stream()).openStreamModel(saved.model, options)
  return (await parts.estimator()).openEstimator(saved.model, options)
}

/** Opens a model that can be explained. @throws {ConfigError} if it reads texts, or is the model of a stream */
export async function openModel(source: string, options: Asked): Promise<Answering> {
  const { kind, model } = await (await parts.saved()).openSaved('explain', source)
  if (kind === 'estimator' || kind === 'onnx') return (await parts.estimator()).openEstimator(model, options)
  if (kind === 'network' && !model.table.text) return (await parts.network()).openNetwork(model, options)
  const [name, got] = kind === 'stream' ? [model.system.id, 'the model of a stream'] : [model.model.name, 'one that reads texts']
  throw new ConfigError(faultText(`explain: ${name} is not supported`, 'a model of columns or images', got, 'use it with tutti predict'))
}
