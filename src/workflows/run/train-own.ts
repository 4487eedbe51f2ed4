/** Trains on the data of a script, with the recipes of `tutti run --data`. */
import { Model } from '../../nn/model.ts'
import { automatic, type RunOptions, type TrainSpec } from '../../run/options/spec.ts'
import { type Collection, isCollection } from '../../data/media/collection.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { FineTuning } from '../../experiments/workloads/fine-tuning.ts'
import type { Loaded } from './load-workload.ts'
import { type Material, recipeFor, type RecipeOptions } from './recipe.ts'
import { type TrainRun, trainRunOf } from '../../run/train-result.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { WorkloadOptions } from '../../experiments/workloads/workload.ts'
import {
  defaultModelFor,
  imageModel,
  isModelName,
  ownDefaults,
  plainModel,
  workloadName,
} from '../../experiments/workloads/own-defaults.ts'
import { describeNetworkRows } from '../fit/describe-rows.ts'
import { kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { note, warn, warningScope } from '../../base/warn.ts'
import { present } from '../../base/present.ts'
import { rowRulesOf } from '../../run/launch/same-rows.ts'
import { runAndScore } from '../../experiments/workloads/run.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { take } from '../../data/rows/take.ts'
import type { AnySystem } from '../../systems/define.ts'
import { findSystem } from '../../systems/index.ts'

/** Options of `runWorkload` for your own dataset. */
export interface RowsOptions extends FineTuning, Pick<RecipeOptions, 'split' | 'nodes'> {
  /** A model as for `train`, or `mlp:64,32`, `cnn`, `transformer-seq2seq`, `transformer-lm` or `mlp-bins` (default). A trained model is fine-tuned. */
  readonly model?: string | TrainSpec['model']
  /** The result of `data.readEdges`. The rows are then the nodes of this graph, and the model learns their classes. */
  readonly edges?: Dataset
}

/** Options of `runWorkload` for a collection of files. */
export interface CollectionOptions extends FineTuning, Pick<RecipeOptions, 'split' | 'imageSize' | 'sampleRate' | 'augment'> {
  /** The network to train (default: a new one for the files and their labels). */
  readonly model?: Model | TrainedModel
}

/** The checks of the options that only the recipes know. */
export const recipeChecks = {
  split: kinds.text,
  nodes: kinds.text,
  imageSize: kinds.count,
  sampleRate: kinds.count,
  augment: kinds.flag,
  maxTokens: kinds.count,
  adapt: kinds.count,
  freeze: { expected: "a list of patterns, such as ['body']", fits: Array.isArray },
  rows: kinds.count,
}

const network = {
  expected: 'a model or a trained model',
  fits: (value: unknown) => value instanceof Model || value instanceof TrainedModel,
}

export async function trainOnData(
  data: Dataset | Collection,
  options: RowsOptions & CollectionOptions,
  run: RunOptions,
): Promise<TrainRun> {
  using _warnings = warningScope()
  const { model: _, edges: _edges, nodes, split, imageSize, sampleRate, augment, adapt, freeze, ...others } = options
  requireOptions('runWorkload', present({ split, nodes, imageSize, sampleRate, augment, adapt, freeze, rows: options.rows }), recipeChecks)
  const material = isCollection(data) ? ofFiles(data, options) : ofRows(data, options)
  const { given, model } = material
  const name = given ? (given.origin?.name ?? given.model.name) : typeof model === 'string' ? model : (model as Model).name || 'model'
  const rowRules = rowRulesOf(options.resume)
  const { system: _system, ...choices } = options
  const recipe = await recipeFor(material, {
    ...choices,
    ...present({ system: askedSystem(options) }),
    id: run.workload ?? workloadName(name, data.name),
    rowRules,
    findsNoAnswers: !rowRules.findsAnswers,
    signal: run.signal,
    note: (text) => note(shownText(text)),
  })
  for (const { message } of recipe.warnings ?? []) warn(shownText(message))
  return await trainRecipe(recipe, others, run, warn)
}

function ofFiles(data: Collection, { model }: CollectionOptions): Material {
  if (model !== undefined) requireKind('runWorkload', 'model', network, model)
  return { data, model: ownDefaults.media.name, given: model instanceof Model ? new TrainedModel(model, {}) : model }
}

function ofRows(all: Dataset, options: RowsOptions & Omit<CollectionOptions, 'model'>): Material {
  const { edges, adapt, freeze, imageSize, sampleRate, augment, rows = all.rows } = options
  const model = options.model ?? (edges ? ownDefaults.nodes.model : defaultModelFor(askedSystem(options), options.train?.optimizer?.kind))
  const given = model instanceof TrainedModel ? model : undefined
  if (
    typeof model === 'string' &&
    !isModelName(model) &&
    model !== ownDefaults.translator.name &&
    model !== ownDefaults.languageModel.name
  ) {
    const expected = `a model, ${plainModel}, ${ownDefaults.network.name} or ${imageModel}`
    throw new ConfigError(`runWorkload: unknown model '${model}' — expected ${expected} (load a trained model first, and pass that)`)
  }
  if (!given && (adapt ?? freeze) !== undefined)
    throw new ConfigError('runWorkload: adapt and freeze need a trained model — expected one in the option model (load it first)')
  if ((imageSize ?? sampleRate ?? augment) !== undefined)
    throw new ConfigError(
      'runWorkload: imageSize, sampleRate and augment need files — expected the result of data.readCollection (leave them out)',
    )
  return { data: rows < all.rows ? take(all, rows) : all, model, given, edges }
}

/** Trains and scores the model, and completes the run folder. @param say - Receives failed writes */
export async function trainRecipe(
  recipe: Loaded,
  options: WorkloadOptions,
  run: RunOptions,
  say: (text: string) => void,
): Promise<TrainRun> {
  using _files = recipe.files
  const { record, model } = await runAndScore(recipe.workload, options, run, recipe.data)
  if (recipe.hasProfile && options.out !== undefined) describeNetworkRows(options.out, recipe.data, say)
  return trainRunOf(record, { model: model! }, options.out)
}

/** Undefined if tutti chooses the system. */
export function askedSystem({ system = automatic }: Pick<WorkloadOptions, 'system'>): AnySystem | undefined {
  return system === automatic ? undefined : findSystem(system)
}
