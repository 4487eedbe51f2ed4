/** `runWorkload` for recordings, images or clips. It is here, because it joins a workload with the scores and the report of `estimators/`. */
import { kinds, requireOptions } from './base/option-checks.ts'
import { present } from './base/present.ts'
import { shownText } from './base/text/fault-text.ts'
import { note, warningScope } from './base/warn.ts'
import type { Collection } from './data/media/collection.ts'
import { holdOutFiles } from './estimators/media/hold-out-files.ts'
import { scoreRunOnFiles } from './estimators/media/score-files.ts'
import { mediaWorkload } from './experiments/workloads/media-workload.ts'
import { ownDefaults, workloadName } from './experiments/workloads/own-defaults.ts'
import { rewritten, trainSpec } from './experiments/workloads/run.ts'
import { type CollectionOptions, patterns } from './experiments/workloads/train-on-rows.ts'
import { TrainedModel } from './nn/inference/trained-model.ts'
import { Model } from './nn/model.ts'
import type { RunOptions } from './run/options/spec.ts'
import { runTraining, type TrainRun } from './run/train.ts'

const network = {
  expected: 'a model or a trained model',
  fits: (value: unknown) => value instanceof Model || value instanceof TrainedModel,
}
const known = {
  model: network,
  imageSize: kinds.count,
  augment: kinds.flag,
  adapt: kinds.count,
  freeze: patterns,
  rows: kinds.count,
  split: kinds.text,
}

export async function trainOnCollection(all: Collection, options: CollectionOptions = {}, run: RunOptions = {}): Promise<TrainRun> {
  using _warnings = warningScope()
  const { model, imageSize, augment, adapt, freeze, rows, split, ...others } = options
  requireOptions('runWorkload', present({ model, imageSize, augment, adapt, freeze, rows, split }), known)
  const given = model instanceof Model ? new TrainedModel(model, {}) : model
  const id = run.workload ?? workloadName(given?.origin?.name ?? given?.model.name ?? ownDefaults.media.name, all.name)
  const collection = holdOutFiles(all, options)
  const context = { given, signal: run.signal, note: (text: string) => note(shownText(text)) }
  using decoded = await mediaWorkload(collection, id, { ...options, ...context })
  const trained = await runTraining(trainSpec(decoded.workload, others, decoded.data), { ...run, workload: id })
  if (!collection.test || trained.summary.status !== 'done') return trained
  const scored = await scoreRunOnFiles(trained.model, collection, decoded.data.rows, others, run)
  return rewritten({ ...trained, summary: { ...trained.summary, ...scored } }, options.out)
}
