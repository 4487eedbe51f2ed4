/** `train` for the table of a group. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { Model } from '../../nn/model.ts'
import { generates } from '../../nn/inference/generation/generates.ts'
import { tokenDataset } from '../../nn/pretrained/chat/example-rows.ts'
import { checkTrainSpec } from '../../run/options/check-train-spec.ts'
import { automatic, type RunOptions, type TrainSpec } from '../../run/options/spec.ts'
import { inUnitsOf, preprocess } from '../../run/prepare/preprocess.ts'
import { type TrainRun, trainRunOf } from '../../run/train-result.ts'
import { findSystem } from '../../systems/index.ts'
import { asTokens, pretrainedHash, templateOf } from '../shared/pretrained.ts'
import type { Network, Training } from '../shared/training.ts'
import { runAtSites } from './launch-sites.ts'
import { defaultBatch, defaultsOf } from './site-defaults.ts'
import type { SiteTable } from './site-table.ts'
import { commonTraining, recordSpec } from './training-options.ts'
import { lossNames } from '../../nn/losses.ts'
import { defaultLoss } from '../../run/prepare/objective.ts'
import { readingWhole } from '../../nn/inference/pool-windows.ts'
import { languageColumns, textColumn } from './text-columns.ts'

export const defaultNetworkSystem = ({ selection }: SiteTable): string => (selection.epsilon === undefined ? 'local' : 'fl-secagg')

export async function trainNetwork(table: SiteTable, spec: TrainSpec, options: RunOptions): Promise<TrainRun> {
  checkTrainSpec(spec)
  const record = recordSpec(spec)
  const { optimizer, schedule, loss, metric, until, gradClipNorm, gradClipValue } = spec
  if (typeof loss === 'function' || (loss ?? defaultLoss(spec.model, spec.data)) === 'model')
    throw new ConfigError(`sites: own losses do not apply to the rows of a group — expected one of ${lossNames.join(', ')} (set loss)`)
  if (until.metric !== undefined) throw new ConfigError('sites: until.metric does not apply to the rows of a group (use epochs or steps)')
  const system = spec.system === undefined || spec.system === automatic ? defaultNetworkSystem(table) : spec.system
  const common = commonTraining(spec, system, table)
  const { network, steps, rows, known, columns } = await modelAndRows(table, spec, options)
  const writesText = network instanceof TrainedModel && generates(network)
  const settings = {
    optimizer,
    schedule,
    loss: loss ?? (writesText ? 'cross-entropy' : undefined),
    metric: metric ?? (writesText ? 'perplexity' : undefined),
    gradClipNorm,
    gradClipValue,
    globalBatchSize: spec.globalBatchSize ?? defaultBatch(table, findSystem(system), 64, defaultsOf(spec.resume)),
  }
  const job = { kind: 'train', network: networkOf(network), until, ...present(settings) } as unknown as Training['job']
  const request = { ...table.trainingRequest(steps, { ...common, job }), ...(columns && { columns }) }
  let model: TrainedModel | undefined
  const ran = await runAtSites(table.hub, request, { rows, network, spec: record, patience: table.patience }, options, (state) => {
    const learned = Object.entries(state).map(([name, { values }]) => [name, values as Float32Array])
    const { model: graph, values } = network instanceof TrainedModel ? network : { model: network, values: {} }
    model = new TrainedModel(graph, { ...values, ...Object.fromEntries(learned) }, known)
    return { 'model.onnx': model }
  })
  return trainRunOf(ran.record, { model: model! }, spec.out)
}

/** Builds the network for the agreed columns. `known` is what the trained model needs to accept raw rows. */
async function modelAndRows(table: SiteTable, spec: TrainSpec, { signal }: RunOptions) {
  const { model: given, prepare } = spec
  const learned = given instanceof TrainedModel ? given.table : {}
  if (learned.image || learned.text?.secondColumn !== undefined)
    throw new ConfigError(
      'sites: models of images and rerankers cannot be trained — expected one for a table or a text, or a language model',
    )
  if (given instanceof TrainedModel && generates(given)) {
    const { network, columns } = languageColumns(table, given)
    return { network, steps: [], rows: tokenDataset(given.model, learned.text!, [], table.selection.table), known: network.table, columns }
  }
  if (given instanceof TrainedModel && learned.text) {
    const column = textColumn(table.selection.columns, learned.text.column)
    const data = table.dataset()
    const { target } = (await table.prepare([], 'scaled', signal)).rows
    const rows = asTokens(
      { ...data, target: target && { dtype: target.dtype, shape: [0], values: new Int32Array(0) } } as typeof data,
      [],
      given,
    )
    // The sites do not tell whether they cut their texts, so the model cuts them as they would.
    const known = readingWhole({ ...learned, text: { ...learned.text, column }, ...present({ classes: data.classes }) }, false)
    return { network: given, steps: [], rows, known, columns: [{ name: column, words: [] }] }
  }
  const step = prepare ?? learned.preparation
  const { steps, rows } = await table.prepare(step ? [step] : [], 'scaled', signal)
  const { prepare: _, ...plain } = spec
  const bare = given instanceof TrainedModel ? new TrainedModel(given.model, given.values) : given
  const { spec: built, table: ofRows } = preprocess({ ...plain, model: bare, data: rows })
  const isScaled = prepare === 'auto' && built.model instanceof Model && spec.loss !== 'binary-cross-entropy'
  const known = steps[0] ? { preparation: steps[0], ...present({ classes: rows.classes }) } : ofRows
  return { network: isScaled ? inUnitsOf(built.model as Model, rows) : built.model, steps, rows, known, columns: undefined }
}

/** A network as a part of a request. The frozen parameters of a pretrained model are left out. */
export function networkOf(given: Model | TrainedModel): Network {
  if (!(given instanceof TrainedModel)) return { model: { ...given.toJSON() } }
  const { model, values, origin, table } = given
  const isKnown = origin !== undefined && table.text !== undefined
  const sent = model.parameters.filter(({ update }) => !isKnown || update !== 'nothing').map(({ name }) => [name, values[name]])
  return {
    model: { ...model.toJSON() },
    values: Object.fromEntries(sent),
    // The name of a local model is its folder, which the sites need not learn.
    ...(isKnown && {
      pretrained: { name: origin.name.split(/[\\/]/).slice(-1).join(), hash: pretrainedHash(model, given), ...templateOf(given) },
    }),
  }
}
