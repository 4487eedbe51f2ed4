/** The workload for a new network on the user's dataset. */
import { ConfigError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fewRows } from '../../data/row-id.ts'
import { split } from '../../data/rows/split.ts'
import { isSparse } from '../../data/sparse.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { perceptron } from '../../nn/models/perceptron.ts'
import { smallCnn } from '../../nn/models/small-cnn.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import { quantileBins } from '../../systems/networks/parts/quantile-bins.ts'
import { forFixmatch } from './few-labels.ts'
import { hiddenUnitsOf, imageModel, learnsFromUnlabelled, ownDefaults } from './own-defaults.ts'
import { defaultSystems, type OwnWorkload } from './workload.ts'
import type { AnySystem } from '../../systems/define.ts'
import { chooseObjective } from './choose-objective.ts'

/** Options of {@link tableWorkload}. */
interface TableOptions {
  /** The name in the record, such as `mlp-64-32/adult`. */
  readonly id: string
  /** A model, or the name of a built-in one. The default network has its own hyperparameters. */
  readonly model: string | TrainSpec['model']
  /** Selects the test rows (default: 1). */
  readonly seed?: number | undefined
  readonly system: AnySystem | undefined
  readonly loss?: TrainSpec['loss'] | undefined
}

/** Makes a workload from the user's dataset. Holds out test rows unless the dataset has some, and gives tables the automatic preprocessing. */
export function tableWorkload(rows: Dataset, options: TableOptions): { readonly workload: OwnWorkload; readonly data: Dataset } {
  const { id, seed = 1, system } = options
  const model = typeof options.model === 'string' ? namedModel(options.model, rows) : options.model
  requireTarget(rows)
  const { network, given } = ownDefaults
  const { learningRate, batches, batchRows, steps, epochs } = model ? given : network
  const data = withTestShare(rows, seed)
  const globalBatchSize = Math.min(batchRows.most, data.rows, Math.max(batchRows.least, Math.round(data.rows / batches)))
  const { features } = data
  const isTable = features.shape.length === 2 && features.dtype !== 'int32' && !isSparse(features)
  const workload: OwnWorkload = {
    kind: 'deep',
    id,
    title: `${rows.name}, the user's dataset`,
    defaultSystems,
    model: () => model ?? defaultNetwork(isTable),
    recipe: {
      optimizer: model ? optim.adam({ learningRate }) : optim.adamW({ learningRate, weightDecay: network.weightDecay }),
      ...chooseObjective(model, rows, options.loss),
      schedule: schedule.cosine(),
      globalBatchSize,
      ...(isTable ? { prepare: 'auto' } : {}),
    },
    epochs: Math.min(epochs.most, Math.max(epochs.least, Math.ceil((steps * globalBatchSize) / data.rows))),
  }
  const hasFewLabels = learnsFromUnlabelled(system) && system?.defaultNetwork === 'images'
  return { workload: hasFewLabels ? forFixmatch(workload, data) : workload, data }
}

/** @throws {ConfigError} if the user's rows have no target, or one that cannot be learned */
export function requireTarget(rows: Dataset): void {
  if (rows.target === undefined)
    throw new ConfigError(`run: ${rows.name} has no target — expected a column to predict (choose one with --target)`)
  const forTexts = rows.classes?.some((name) => / .* /.test(name)) ? ', or learn to write it with --task text' : ''
  if (rows.classes && rows.rows >= fewRows && rows.classes.length > rows.rows / 2)
    throw new ConfigError(
      `run: the target of ${rows.name} looks like an ID — expected classes that repeat, got ${rows.classes.length} in ${rows.rows} rows (choose another column with --target${forTexts})`,
    )
  if (rows.classes?.length === 1)
    throw new ConfigError(
      `run: all rows of ${rows.name} are of class ${shown(rows.classes[0])} — expected at least two classes (check --target, and add other rows)`,
    )
}

/** Holds out test rows, unless the dataset has some. */
export function withTestShare(rows: Dataset, seed: number): Dataset {
  const stratify = rows.classes !== undefined && rows.target?.shape.length === 1
  return rows.test || rows.rows < 5 ? rows : split(rows, { test: ownDefaults.testShare, stratify, seed })[0]
}

/** Like {@link withTestShare}, for prompts and answers. Each has many tokens, so at most `most` rows give a stable score. */
export function withTestPairs(rows: Dataset, most: number, seed: number): Dataset {
  return rows.test || rows.rows < 5 ? rows : split(rows, { test: Math.min(most, Math.round(ownDefaults.testShare * rows.rows)), seed })[0]
}

/** Undefined for the default network. */
function namedModel(name: string, rows: Dataset): TrainSpec['model'] | undefined {
  if (name === ownDefaults.network.name) return undefined
  if (name === imageModel) return imageModelFor(rows)
  return (columns, outputs) => mlp([columns, ...hiddenUnitsOf(name)!, outputs])
}

/** The default network. @param isScaled - Whether the columns are standardised */
function defaultNetwork(isScaled: boolean): TrainSpec['model'] {
  const { units, bins, limit, dropout } = ownDefaults.network
  return (features, outputs, _, rows) => {
    const width = Math.min(units.most, Math.max(units.least, 2 ** Math.floor(Math.log2(units.weights / features))))
    const layers = { features, hidden: [width, width], outputs, activation: 'relu', dropout } as const
    return perceptron({ ...layers, bins: quantileBins(rows, bins), ...(isScaled && { limit }) })
  }
}

/** The model `cnn`, which depends on the size of the images. @throws {ConfigError} unless the rows are images with classes */
function imageModelFor({ name, features, classes, target }: Dataset): TrainSpec['model'] {
  const shape = features.shape.slice(1)
  if (shape.length !== 2 && shape.length !== 3)
    throw new ConfigError(
      `--model ${imageModel}: the rows of ${name} are not images — expected [channels, height, width], got [${shape.join(', ')}] (for a table with few labels, use tutti fit --estimator self-training; for a table of paths, leave out --model)`,
    )
  if (!classes && target?.shape.length !== 2)
    throw new ConfigError(`--model ${imageModel}: ${name} has no classes — expected a folder with some images for each class`)
  return smallCnn((shape.length === 2 ? [1, ...shape] : shape) as [number, number, number], classes?.length ?? target!.shape[1]!)
}
