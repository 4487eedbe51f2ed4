import { alignClasses } from '../../data/rows/align-classes.ts'
import type { Dataset } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { findSpelling } from '../../data/spellings.ts'
import { split } from '../../data/rows/split.ts'
import { columnMoments } from '../../data/standardise.ts'
import { momentsOfSplits } from '../../data/preprocessing/moments-of-splits.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { GraphBuilder } from '../../nn/graph/builder.ts'
import { elementCount, outputNamed } from '../../nn/graph/graph.ts'
import { joinInputs } from '../../nn/join-inputs.ts'
import { inputType, Model } from '../../nn/model.ts'
import { unitsLayer } from '../../nn/replace-head.ts'
import { shown } from '../../base/option-checks.ts'
import { alignColumns } from '../../data/preprocessing/align-columns.ts'
import { automaticPreparation, ownTarget } from '../../data/preprocessing/automatic.ts'
import { partWidths } from '../../data/preprocessing/fitted.ts'
import { plainPreparation } from '../../data/preprocessing/plain-preparation.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { withoutSplits } from '../../data/preprocessing/passes/unsplit.ts'
import { rowRulesOf } from '../launch/same-rows.ts'
import { requireTrainable } from '../options/check-train-spec.ts'
import { asScaled, type ModelTable, tableOfRows } from '../../nn/inference/model-rows.ts'
import { predictsTokens } from '../../nn/shorten.ts'
import { asModelImages } from '../../nn/pretrained/image-rows.ts'
import { areTokens } from '../../nn/pretrained/text-rows.ts'
import { withGroups } from './group-partition.ts'
import { tokenise } from './tokenise.ts'
import type { TrainSpec } from '../options/spec.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { learnsAnswers } from '../../nn/pretrained/chat/find-examples.ts'
import { openRows, promisesPrivacy } from './open-rows.ts'

/** A spec after preprocessing: the model accepts its rows directly, and the validation rows are split off. */
export interface PreparedSpec extends Omit<TrainSpec, 'prepare' | 'model' | 'validation'> {
  readonly model: Model | TrainedModel
  readonly validation?: Dataset
}

/**
 * Fits the preprocessing on the training rows only, applies it to all rows, and builds the model for the resulting columns.
 * @returns the new spec, and what the trained model needs to accept raw rows
 */
export const preprocess = (spec: TrainSpec): ReturnType<typeof prepareSpec> =>
  withoutSplits(!rowRulesOf(spec.resume).fitsOnSplits, () => prepareSpec(spec))

function prepareSpec({ prepare, model: given, data: rowsAsGiven, validation: scored, ...others }: TrainSpec): {
  readonly spec: PreparedSpec
  readonly table: ModelTable
  /** The model that the run returns, if the workers train a shortened one. */
  readonly whole?: Model
} {
  const learned = given instanceof TrainedModel ? given.table : {}
  const known = learned.preparation
  const all = asLearned(rowsAsGiven, prepare === undefined ? learned : { classes: learned.classes, origin: learned.origin })
  const rules = rowRulesOf(others.resume)
  const hasAnswers = given instanceof TrainedModel && learnsAnswers(given, all) && rules.findsAnswers
  const [raw, validation] = heldOut(all, scored, others.seed, hasAnswers)
  const spec = { ...others, data: raw }
  const { origin, text, image, media } = learned
  const pretrained = { ...(origin && { origin }), ...(text && { text }), ...(media && { media }) }
  if (image) {
    if (prepare !== undefined && prepare !== 'auto')
      throw new ConfigError('train: a model for images has its own preprocessing — expected no prepare (leave the option out)')
    const rows = scoredAlike({ data: asModelImages(raw, image), validation: validation && asModelImages(validation, image) })
    const { classes } = rows.data
    return {
      spec: { ...spec, ...rows, model: modelFor(given, spec, rows.data) },
      table: { ...pretrained, image, ...(classes && { classes }) },
    }
  }
  if (text && !areTokens(raw)) {
    if (prepare !== undefined && prepare !== 'auto')
      throw new ConfigError('train: a text model has its own tokenizer — expected no prepare (leave the option out)')
    const { model } = given as TrainedModel
    // The target of a language model may be its answers, which differ between the sets.
    const sets = predictsTokens(model) ? { data: raw, ...(validation && { validation }) } : scoredAlike({ data: raw, validation })
    const { text: read, ...tokens } = tokenise(given as TrainedModel, text, sets, rules)
    const { classes } = tokens.data
    const defaults =
      predictsTokens(model) &&
      ({ loss: spec.loss ?? 'cross-entropy', metric: spec.metric ?? (typeof spec.loss === 'function' ? 'loss' : 'perplexity') } as const)
    return {
      spec: { ...spec, ...defaults, ...tokens, ...(spec.partition && { partition: withGroups(spec.partition, raw) }) },
      table: { ...pretrained, text: read, ...(classes && { classes }) },
      whole: model,
    }
  }
  if (prepare === undefined && known === undefined) {
    const table = { ...tableOfRows(raw), ...pretrained }
    const { columns, scaled } = table
    const alike = (rows: Dataset): Dataset => asScaled(columns ? alignColumns(rows, columns) : rows, scaled)
    return { spec: { ...spec, ...scoredAlike({ data: raw, validation }, alike), model: modelFor(given, spec, raw) }, table }
  }
  const isFitted = prepare === undefined || (prepare !== 'auto' && prepare.isFitted)
  const open = !isFitted && promisesPrivacy(others) ? openRows(validation ?? raw.test) : undefined
  const preparedBy = (unfitted: Transformer) => {
    const chosen = open ? unfitted.clone().fit(open) : unfitted
    const preparation = chosen.isFitted ? chosen : chosen.clone()
    const data = chosen.isFitted ? preparation.transform(raw) : preparation.fitTransform(raw)
    if (preparation.fitted.parts.some(({ steps }) => steps.some(({ rule }) => rule.kind === 'TextEmbedder')))
      throw new ConfigError(
        'train: a network cannot be saved with a TextEmbedder — expected other steps in prepare (transform the rows first)',
      )
    const rows = scoredAlike({ data, validation: validation && preparation.transform(validation) })
    const widths = partWidths(preparation.fitted)
    const seen = open ? preparation.transform(open) : rows.data
    return { preparation, rows, seen, model: modelFor(given, spec, seen, prepare === 'auto' ? numbersAndWords(widths) : widths) }
  }
  // A network with a fixed number of inputs was written for the columns of the plain preprocessing.
  const isFree = !open && prepare === 'auto' && typeof given === 'function' && rules.preparation === 'automatic'
  const automatic = isFree ? preparedBy(automaticPreparation(raw, 'scaled', undefined, ownTarget(raw), rules)) : undefined
  const fits = automatic && inputWidth(automatic.model as Model) === widthOf(automatic.rows.data)
  const { preparation, rows, seen, model } = fits
    ? automatic
    : preparedBy(prepare === 'auto' ? plainPreparation(open ?? raw, 'scaled', undefined, rules) : (prepare ?? known!))
  const { data } = rows
  const { classes } = data
  return {
    spec: {
      ...spec,
      ...rows,
      ...(spec.partition && { partition: withGroups(spec.partition, raw, data.featureNames) }),
      model:
        prepare === 'auto' && model instanceof Model && (spec.loss ?? 'mean-squared-error') === 'mean-squared-error'
          ? inUnitsOf(model, seen, momentsOfSplits)
          : model,
    },
    table: { preparation, ...pretrained, ...(classes ? { classes } : {}) },
  }
}

const inputWidth = ({ inputs }: Model): number => elementCount(inputType(Object.values(inputs)[0]!).shape)

/** A model function sees automatic preprocessing as two parts: the columns from numbers and dates, and then those from categories and text. */
function numbersAndWords(widths: Readonly<Record<string, number>>): Record<string, number> {
  const sums: Record<string, number> = {}
  for (const [name, width] of Object.entries(widths)) {
    const group = /^(numbers|date|time|missing)/.test(name) ? 'numbers' : 'words'
    sums[group] = (sums[group] ?? 0) + width
  }
  return sums
}

type Learned = { readonly [Name in 'classes' | 'columns' | 'scaled' | 'origin']?: ModelTable[Name] | undefined }

/**
 * Before a trained model continues, renumbers the classes, columns and categories of the data to match it. Skips classes or columns that do
 * not match.
 */
function asLearned(data: Dataset, learned: Learned): Dataset {
  const { classes, columns, scaled } = learned
  const hasClasses = classes !== undefined && data.classes?.every((name) => findSpelling(name, (each) => classes.includes(each))) === true
  const hasColumns = columns?.every(({ name }) => data.featureNames?.includes(name)) === true
  const aligned = hasClasses ? alignClasses(data, { name: 'the model', classes }) : data
  // Rows with only the first classes of a pretrained model need no new numbers, but the model must keep all its classes.
  const hasFirst =
    hasClasses && learned.origin && aligned.classes!.length < classes.length && aligned.classes!.every((name, at) => name === classes[at])
  const labelled = hasFirst ? changeDataset(aligned, { classes, source: undefined }) : aligned
  const rows = asScaled(hasColumns ? alignColumns(labelled, columns!) : labelled, scaled)
  return rows === data || !data.test ? rows : changeDataset(rows, { test: asLearned(data.test, learned) })
}

/** Splits off the validation rows, before any preprocessing. */
function heldOut(data: Dataset, validation: TrainSpec['validation'], seed = 1, hasAnswers = false): [Dataset, Dataset | undefined] {
  if (typeof validation !== 'number') return [data, validation]
  const [rows, others] = split(data, { test: validation, stratify: data.classes !== undefined && !hasAnswers, seed })
  return [changeDataset(rows, { test: data.test }), changeDataset(others, { test: undefined })]
}

/** Makes the validation and test rows match the training rows. Classes are matched by name, and `alike` adjusts the columns. */
function scoredAlike(
  { data, validation }: { readonly data: Dataset; readonly validation: Dataset | undefined },
  alike = (rows: Dataset) => rows,
): Pick<PreparedSpec, 'data' | 'validation'> {
  const scored = (rows: Dataset): Dataset => alignClasses(alike(rows), data)
  const test = data.test && scored(data.test)
  return {
    data: test === data.test ? data : changeDataset(data, { test }),
    ...(validation ? { validation: scored(validation) } : {}),
  }
}

function modelFor(
  given: TrainSpec['model'],
  { loss }: Pick<TrainSpec, 'loss'>,
  data: Dataset,
  parts: Readonly<Record<string, number>> = {},
): Model | TrainedModel {
  // The rows are already preprocessed, so the model's own `table` is dropped.
  if (given instanceof TrainedModel) return new TrainedModel(joinInputs(given.model), given.values)
  if (typeof given !== 'function') return joinInputs(given)
  const values = data.target ? rowLength(data.target) : 0
  const outputs = data.classes && loss !== 'binary-cross-entropy' ? data.classes.length : values
  const made: unknown = given(widthOf(data), outputs, parts, data)
  if (!(made instanceof Model)) {
    throw new ConfigError(
      `train: the model function returned something else — expected a model from nn.model, nn.mlp, …, got ${shown(made)}`,
    )
  }
  requireTrainable(made)
  return joinInputs(made)
}

/**
 * Scales the output of a regression model by the mean and standard deviation of the target, so that targets near 200,000 are as easy to
 * learn as 0.2.
 */
export function inUnitsOf(model: Model, { target, classes }: Dataset, momentsOf = columnMoments): Model {
  if (!target || classes || target.dtype === 'int32') return model
  const { mean, std } = momentsOf({ features: target, normalize: { scale: 1, shift: 0 } })
  const builder = GraphBuilder.from(model.graph)
  const output = builder.value(outputNamed(model.graph, 'output').value)
  const width = output.shape.slice(1).map(Number)
  if (elementCount(width) !== mean.length) return model
  const row = (values: Float64Array) => builder.add('constant', [], { values: [...values], shape: width, dtype: 'float32' }, unitsLayer)
  const scaled = builder.add('mul', [output, row(std.map((value) => value || 1))], {}, unitsLayer)
  for (const { name, value } of model.graph.outputs)
    builder.output(name, name === 'output' ? builder.add('add', [scaled, row(mean)], {}, unitsLayer) : builder.value(value))
  return new Model({ ...model.toJSON(), inputs: model.inputs, graph: builder.build() })
}
