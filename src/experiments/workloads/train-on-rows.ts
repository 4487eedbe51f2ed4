import { ConfigError } from '../../base/errors.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import { warningScope } from '../../base/warn.ts'
import type { Dataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { automatic, type RunOptions, type TrainSpec } from '../../run/options/spec.ts'
import { runTraining, type TrainRun } from '../../run/train.ts'
import { type FineTuning, fineTuningWorkload } from './fine-tuning.ts'
import { defaultModelFor, imageModel, isModelName, ownDefaults, plainModel, workloadName } from './own-defaults.ts'
import { trainSpec } from './run.ts'
import { tableWorkload } from './table-workload.ts'
import { findSystem } from '../../systems/index.ts'
import { rowRulesOf } from '../../run/launch/same-rows.ts'
import { pairColumns, translatorWorkload } from './translator.ts'
import type { Model } from '../../nn/model.ts'
import { nodeWorkload } from './node-workload.ts'

/** Options of `runWorkload` for your own dataset. */
export interface RowsOptions extends FineTuning {
  /** A model as for `train`, or `mlp:64,32`, `cnn`, `transformer-seq2seq` or `mlp-bins` (default). A trained model is fine-tuned. */
  readonly model?: string | TrainSpec['model']
  /** The result of `data.readEdges`. The rows are then the nodes of this graph, and the model learns their classes. */
  readonly edges?: Dataset
}

/** Options of `runWorkload` for a collection of files. */
export interface CollectionOptions extends FineTuning {
  /** The network to train (default: a new one for the files and their labels). */
  readonly model?: Model | TrainedModel
  /** For a new network: the longer side of its images or clips, in pixels. */
  readonly imageSize?: number
  /** Whether the training rows are flipped and shifted (default: true). */
  readonly augment?: boolean
  /** The files to hold out, as with `--split` (default: the test files of the collection, or else `random:20%`). */
  readonly split?: string
}

export const patterns = { expected: "a list of patterns, such as ['body']", fits: Array.isArray }

/**
 * Trains a network on the user's dataset, with the recipes of `tutti run --data`.
 * @returns the run, and its training rows unless it fine-tuned a model or trained a translator
 */
export async function trainOnRows(all: Dataset, options: RowsOptions = {}, run: RunOptions = {}): Promise<[TrainRun, Dataset?]> {
  using _warnings = warningScope()
  const { edges, model: chosen = edges && ownDefaults.nodes.model, adapt, freeze, ...others } = options
  const { system: named = automatic, seed, rows: most = all.rows } = others
  const system = named === automatic ? undefined : findSystem(named)
  const model = chosen ?? defaultModelFor(system, others.train?.optimizer?.kind)
  const isTrained = model instanceof TrainedModel
  const isTranslator = model === ownDefaults.translator.name
  if (typeof model === 'string' && !isModelName(model) && !isTranslator) {
    const expected = `a model, ${plainModel}, ${ownDefaults.network.name} or ${imageModel}`
    throw new ConfigError(`runWorkload: unknown model '${model}' — expected ${expected} (load a trained model first, and pass that)`)
  }
  if (!isTrained && (adapt ?? freeze) !== undefined)
    throw new ConfigError('runWorkload: adapt and freeze need a trained model — expected one in the option model (load it first)')
  requireKind('runWorkload', 'freeze', patterns, freeze ?? [])
  requireKind('runWorkload', 'rows', kinds.count, most)
  const rows = most < all.rows ? take(all, most) : all
  const name = typeof model === 'string' ? model : isTrained ? (model.origin?.name ?? model.model.name) : model.name || 'model'
  const id = run.workload ?? workloadName(name, all.name)
  const findsNoAnswers = !rowRulesOf(others.resume).findsAnswers
  function workloadOf() {
    if (edges) return nodeWorkload(rows, edges, id, { ...others, model })
    if (isTranslator) return translatorWorkload(rows, pairColumns(rows), id, others)
    if (isTrained) return fineTuningWorkload(rows, model, id, { ...options, findsNoAnswers })
    return tableWorkload(rows, { id, model, seed, system, loss: others.train?.loss })
  }
  const { workload, data } = workloadOf()
  const trained = await runTraining(trainSpec(workload, others, data), { ...run, workload: id })
  return isTrained || isTranslator ? [trained] : [trained, data]
}
