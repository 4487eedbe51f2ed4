import { ConfigError } from '../../../base/errors.ts'
import { type Explainable, estimatorOf, taskOf } from '../../../estimators/explain/model-outputs.ts'
import { openSaved } from '../../../estimators/open-saved.ts'
import { generates } from '../../../nn/inference/generation/generates.ts'
import { networkClasses } from '../../../nn/inference/network-answers.ts'
import type { Predicting } from '../predict/answering.ts'
import { openEstimator } from '../predict/estimator.ts'
import { openNetwork } from '../predict/network.ts'
import { openStreamModel } from '../predict/stream-model.ts'
import { openTextModel } from '../predict/text-model.ts'

/** An open classifier or regressor, whose predictions list all classes if possible. */
export interface Evaluated extends Predicting {
  readonly model?: Explainable
  /** Empty for a regressor. */
  readonly classNames: readonly string[]
  readonly targetName?: string | undefined
}

/** @throws {ConfigError} unless the model predicts a column of a table */
export async function openEvaluated(source: string): Promise<Evaluated> {
  const { kind, model } = await openSaved('evaluate', source)
  const asked = ({ length }: readonly string[]) => ({ batchSize: 256, top: Math.max(1, length) })
  if (kind === 'stream' && model.table.target && ['classification', 'regression'].includes(model.table.task)) {
    const { target, isNamed } = model.table
    return { ...openStreamModel(model, asked([])), classNames: target.words ?? [], targetName: isNamed ? target.name : undefined }
  }
  if (kind === 'network' && !model.table.policy && !model.table.image && !generates(model)) {
    const classNames = networkClasses(model)?.map(String) ?? []
    return { ...(await (model.table.text ? openTextModel : openNetwork)(model, asked(classNames))), classNames }
  }
  if (kind === 'onnx' || (kind === 'estimator' && taskOf(model) !== 'nothing')) {
    const classNames = (estimatorOf(model) as { readonly classes_?: readonly unknown[] }).classes_?.map(String) ?? []
    return { ...openEstimator(model, asked(classNames)), classNames }
  }
  throw new ConfigError(`evaluate: ${source} predicts no column of a table — expected a classifier or a regressor (use tutti predict)`)
}
