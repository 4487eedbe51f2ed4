import { isDataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { Model } from '../../nn/model.ts'
import { requireOptimizer } from '../../nn/require-optimizer.ts'
import { requireSchedule } from '../../nn/require-schedule.ts'
import { type Kind, kinds, oneOf, required, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import { endings, trainOptions } from './known-options.ts'
import type { TrainSpec } from './spec.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'

const modelKind: Kind = {
  expected: 'a model (nn.model, nn.mlp, …, a trained model, or a function (columns, outputs) => model)',
  fits: (value) => value instanceof Model || value instanceof TrainedModel || typeof value === 'function',
}
const dataKind: Kind = { expected: 'a dataset (data.load, data.readFile, data.fromArrays, …)', fits: isDataset }
const validationKind: Kind = {
  expected: 'a fraction of the rows between 0 and 1, or a dataset',
  fits: (value) => isDataset(value) || (typeof value === 'number' && value > 0 && value < 1),
}
const prepareKind: Kind = {
  expected: "'auto', or an estimator such as ColumnTransformer",
  fits: (value) => value === 'auto' || value instanceof Transformer,
}
const untilKind: Kind = {
  expected: '{ epochs } or { steps } (a metric alone might never be reached)',
  fits: (value) => kinds.object.fits(value),
}

/** The fields of each kind of partition. */
const partitions = {
  shared: { kind: true },
  iid: { kind: true },
  contiguous: { kind: true },
  byLabel: { kind: true },
  dirichlet: { kind: true, alpha: kinds.positive },
  byGroup: { kind: true, column: true, groups: kinds.array },
} as const

/** Checks each option on its own. `check-combination.ts` checks them against each other. @throws {ConfigError} */
export function checkTrainSpec(spec: TrainSpec): void {
  requireOptions('train', spec, trainOptions)
  if (kinds.object.fits(spec.model) && 'takesColumns' in spec.model)
    throw new ConfigError("train: an OnnxModel only predicts — expected a network (load the file with kind: 'network')")
  requireKind('train', 'model', modelKind, spec.model)
  requireKind('train', 'data', dataKind, spec.data)
  if (spec.prepare !== undefined) requireKind('train', 'prepare', prepareKind, spec.prepare)
  if (spec.validation !== undefined) requireKind('train', 'validation', validationKind, spec.validation)
  requireOptimizer('train', spec.optimizer)
  if (spec.schedule !== undefined) requireSchedule('train', spec.schedule)
  requireKind('train', 'until', untilKind, spec.until)
  requireOptions('until', spec.until, endings)
  if (spec.until.steps === undefined && spec.until.epochs === undefined)
    throw new ConfigError(
      `train: until has no limit — expected epochs or steps, got ${shown(spec.until)} (add until.epochs, because a metric might never be reached)`,
    )
  if (spec.earlyStopping !== undefined) requireOptions('earlyStopping', spec.earlyStopping, { patience: required(kinds.count) })
  if (spec.augmentation !== undefined)
    requireOptions('augmentation', spec.augmentation, {
      flip: kinds.flag,
      shift: kinds.wholeNumber,
      light: kinds.positive,
      target: oneOf('mask', 'boxes'),
    })
  if (spec.partition !== undefined) checkPartition('train', spec.partition)
  if (typeof spec.model !== 'function') requireTrainable(spec.model instanceof TrainedModel ? spec.model.model : spec.model)
}

/** @throws {ConfigError} if the model has no trainable parameters */
export function requireTrainable({ parameters, name }: Model): void {
  if (parameters.some(({ update = 'optimizer' }) => update === 'optimizer')) return
  const got = parameters.length === 0 ? 'none' : `${parameters.length} that are frozen`
  throw new ConfigError(
    `train: there is nothing to train — expected a trainable parameter in ${name}, got ${got} (freeze fewer parameters)`,
  )
}

/**
 * @param area - `train` or `fit`
 * @throws {ConfigError} if the partition is invalid
 */
export function checkPartition(area: string, given: NonNullable<TrainSpec['partition']>): void {
  const names = Object.keys(partitions)
  const kind: Kind = {
    expected: `one of ${names.map((name) => `{ kind: '${name}' }`).join(', ')} (dirichlet with alpha, byGroup with column)`,
    fits: (value) => kinds.object.fits(value) && Object.hasOwn(partitions, (value as { kind: string }).kind),
  }
  requireKind(area, 'partition', kind, given)
  requireOptions('partition', given, partitions[given.kind])
  if (given.kind === 'dirichlet') requireKind('partition', 'alpha', kinds.positive, given.alpha)
}
