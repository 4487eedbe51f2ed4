import { isDataset } from '../../data/dataset.ts'
import { ConfigError } from '../../errors.ts'
import { Model } from '../../nn/model.ts'
import { requireOptimizer } from '../../nn/require-optimizer.ts'
import { requireSchedule } from '../../nn/require-schedule.ts'
import { type Kind, kinds, required, requireKind, requireOptions } from '../../option-checks.ts'
import { Transformer } from '../../preprocessing/transformer.ts'
import { endings, trainOptions } from './known-options.ts'
import type { TrainSpec } from './spec.ts'
import { TrainedModel } from '../../inference/trained-model.ts'

const modelKind: Kind = {
  expected: 'a model (nn.model, nn.mlp, …, a trained one, or a function from columns and outputs to one)',
  fits: (value) => value instanceof Model || value instanceof TrainedModel || typeof value === 'function',
}
const dataKind: Kind = { expected: 'a data set (data.load, data.readFile, data.fromArrays, …)', fits: isDataset }
const validationKind: Kind = {
  expected: 'a share of the rows between 0 and 1, or a data set',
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

/** Options of each way to deal out rows. */
const partitions = {
  shared: { kind: true },
  iid: { kind: true },
  contiguous: { kind: true },
  byLabel: { kind: true },
  dirichlet: { kind: true, alpha: kinds.positive },
  byGroup: { kind: true, column: true },
} as const

/** Checks what does not depend on the rest of a spec: names of options, kinds of values, specs that were made by hand. @throws {ConfigError} */
export function checkTrainSpec(spec: TrainSpec): void {
  requireOptions('train', spec, trainOptions)
  requireKind('train', 'model', modelKind, spec.model)
  requireKind('train', 'data', dataKind, spec.data)
  if (spec.prepare !== undefined) requireKind('train', 'prepare', prepareKind, spec.prepare)
  if (spec.validation !== undefined) requireKind('train', 'validation', validationKind, spec.validation)
  requireOptimizer('train', spec.optimizer)
  if (spec.schedule !== undefined) requireSchedule('train', spec.schedule)
  requireKind('train', 'until', untilKind, spec.until)
  requireOptions('until', spec.until, endings)
  if (spec.earlyStopping !== undefined) requireOptions('earlyStopping', spec.earlyStopping, { patience: required(kinds.count) })
  if (spec.augmentation !== undefined) requireOptions('augmentation', spec.augmentation, { flip: kinds.flag, shift: kinds.wholeNumber })
  if (spec.partition !== undefined) checkPartition('train', spec.partition)
  if (typeof spec.model !== 'function') requireTrainable(spec.model instanceof TrainedModel ? spec.model.model : spec.model)
}

/** @throws {ConfigError} for a model without parameters that may change */
export function requireTrainable({ parameters, name }: Model): void {
  if (parameters.some(({ update = 'optimizer' }) => update === 'optimizer')) return
  const got = parameters.length === 0 ? 'none' : `${parameters.length} that are frozen`
  throw new ConfigError(`train: there is nothing to train — expected a parameter of ${name} that may change, got ${got} (freeze fewer)`)
}

/** @throws {ConfigError} for a partition that is none. @param area - `train` or `fit` */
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
