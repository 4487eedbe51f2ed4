/** Gives the model of a run its loss. */
import { ConfigError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import { warn } from '../../base/warn.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { ignoredTarget } from '../../data/rows/unlabelled.ts'
import { mapped } from '../../data/rows/views.ts'
import { hasOwnLoss } from '../../nn/forms.ts'
import { outputNamed } from '../../nn/graph/graph.ts'
import type { ModelTable } from '../../nn/inference/model-rows.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { type LossName, namesClasses, rowsOfLogits } from '../../nn/losses.ts'
import type { Model } from '../../nn/model.ts'
import { prefersOwnLoss, withoutOwnLoss, withPrediction } from '../../nn/own-loss.ts'
import { traceLoss } from '../../nn/trace-loss.ts'
import type { TrainSpec } from '../options/spec.ts'
import { checkClasses } from './check-rows.ts'
import { preprocess } from './preprocess.ts'

const bare = (model: Model | TrainedModel): Model => (model instanceof TrainedModel ? model.model : model)

/** The loss of a run that names none. */
export function defaultLoss(model: TrainSpec['model'] | undefined, { classes, target }: Dataset): LossName {
  const known = typeof model === 'object' ? bare(model) : undefined
  if (known && (target ? prefersOwnLoss(known) : hasOwnLoss(known))) return 'model'
  if (model instanceof TrainedModel && model.table.labels && target?.shape[1] === model.table.labels.length) return 'binary-cross-entropy'
  const hasNumbers = known && target && namesClasses(target, outputNamed(known.graph, 'output').shape)
  return classes || hasNumbers ? 'cross-entropy' : 'mean-squared-error'
}

/** Like `preprocess`, but a loss function becomes a part of the model that the workers train. The run returns the model without it. */
export function preprocessWithLoss(given: TrainSpec): ReturnType<typeof preprocess> {
  const prepared = preprocess(withModelsLoss(given))
  const { spec, whole } = prepared
  const { loss, data, validation } = spec
  const model = bare(spec.model)
  const hasLabels = loss === 'binary-cross-entropy' || spec.metric === 'f1'
  const isOwn = typeof loss === 'function' || loss === 'model'
  const isRegression = isOwn ? data.target?.dtype !== 'int32' : given.data.targetNames !== undefined && loss !== 'cross-entropy'
  const table = hasLabels ? withLabels(prepared.table, model, given) : { ...prepared.table, ...(isRegression && { isRegression }) }
  if (typeof loss !== 'function') return { ...prepared, table }
  if (!data.target) throw new ConfigError(`loss: ${data.name} has no target — expected one for the function (read the rows with a target)`)
  if (namesClasses(data.target, outputNamed(model.graph, 'output').shape))
    for (const rows of [data, data.test, validation]) if (rows) checkClasses(model, rows)
  const traced = withGraph(spec.model, traceLoss(model, loss, data.target))
  return { ...prepared, spec: { ...spec, model: traced, loss: 'model' }, table, whole: whole ?? model }
}

function withGraph(given: Model | TrainedModel, model: Model): Model | TrainedModel {
  if (!(given instanceof TrainedModel)) return model
  return model === given.model ? given : new TrainedModel(model, given.values, given.table)
}

/** Applies what a given model says about its loss and its labels, which preprocessing would hide. */
function withModelsLoss(spec: TrainSpec): TrainSpec {
  const { model, data, validation } = spec
  if (typeof model === 'function') return spec
  const loss = spec.loss ?? defaultLoss(model, data)
  const outputs = Number(rowsOfLogits(outputNamed(bare(model).graph, 'output').shape).at(-1))
  if (loss !== 'model' && bare(model).graph.outputs.some(({ name }) => name === 'prediction'))
    warn(
      "the first output of the ONNX file is its loss, and training fits that to the targets (use the loss 'model', or return the prediction first)",
    )
  const hasIgnored = data.classes?.includes(String(ignoredTarget)) && data.classes.every((name) => Number(name) < outputs)
  const hasNames = model instanceof TrainedModel && model.classes !== undefined
  const needsNumbers = !hasNames && (loss === 'model' || (hasIgnored && loss !== 'binary-cross-entropy'))
  return {
    ...spec,
    ...(needsNumbers && { data: asNumbered(data) }),
    ...(needsNumbers && typeof validation === 'object' && { validation: asNumbered(validation) }),
    ...((loss === 'model' || loss === 'binary-cross-entropy') && { loss }),
    model: withGraph(model, loss === 'model' ? withPrediction(bare(model)) : withoutOwnLoss(bare(model))),
  }
}

/** Readers number the integers that they find from 0. This restores those of the file, such as −1 and 1, or −100. */
function asNumbered(rows: Dataset): Dataset {
  const { target, classes, test } = rows
  const table = classes?.map(Number)
  if (!target || !table?.every(Number.isInteger)) return rows
  const numbers = mapped<typeof target>(target, { kind: 'lookup', table }, target)
  return changeDataset(rows, { target: numbers, classes: undefined, source: undefined, test: test && asNumbered(test) })
}

/** If the model has one logit for each of several labels, their names replace the classes. */
function withLabels(table: ModelTable, { graph, name }: Model, { data, model: given }: TrainSpec): ModelTable {
  const [rows, width = 1, ...rest] = outputNamed(graph, 'output').shape
  if (rows !== 'batch' || width === 1 || rest.length > 0) return table
  const earlier = given instanceof TrainedModel && given.table.labels?.length === width ? given.table.labels : undefined
  const labels = data.targetNames ?? earlier ?? upTo(Number(width)).map(String)
  if (earlier?.some((label, at) => label !== labels[at] && labels.includes(label)))
    throw new ConfigError(
      faultText(`train: ${name} has its labels in another order`, listed(earlier), listed(labels), 'reorder the targets'),
    )
  const { classes: _, ...others } = table
  return { ...others, labels }
}
