import { otherTask } from './automl/search-metrics.ts'
import type { Dataset } from '../data/dataset.ts'
import { ConfigError } from '../base/errors.ts'
import { type AnyEstimator, SelfTrainingClassifier } from './index.ts'
import type { Task } from './matrix.ts'
import { withOptions } from './recipe.ts'
import { isNumber } from '../data/preprocessing/table.ts'
import { didYouMean } from '../base/nearest-name.ts'
import { estimators } from './table.ts'

/** The classes behind the id of an estimator, by task. @throws {ConfigError} for an unknown id */
export function estimatorClasses(id: string): (typeof estimators)[string] {
  const answers = (row: object): boolean => Object.values(row).some(({ prototype }: { prototype: object }) => 'predict' in prototype)
  if (id === 'association-rules') throw new ConfigError('estimator: association rules predict no target (use tutti rules)')
  const classes = estimators[id]
  if (classes === undefined || !answers(classes)) {
    // Estimators without `predict` are transformers.
    const ids = Object.keys(estimators).filter((other) => answers(estimators[other]!))
    throw new ConfigError(`estimator: unknown estimator '${id}'${didYouMean(id, ids) || ` — expected one of ${ids.join(', ')}`}`)
  }
  return classes
}

/** Creates the estimator that suits the target of the data. @throws {ConfigError} if the id or the options do not suit the target */
export function chooseEstimator(
  id: string,
  data: Dataset,
  set: Readonly<Record<string, unknown>> = {},
  seed?: number,
): { readonly estimator: AnyEstimator; readonly task: Task } {
  const classes = estimatorClasses(id)
  const task = 'nothing' in classes ? 'nothing' : data.classes ? 'classes' : 'values'
  const mayBeValues = task === 'classes' && data.source?.kind !== 'registry' && data.classes!.every(isNumber)
  const Estimator = classes[task]
  if (Estimator === undefined) {
    const others = Object.entries(estimators).flatMap(([other, row]) => (task in row ? [other] : []))
    const target = data.targetName ?? 'the target'
    const other = mayBeValues ? ' (--task values learns its numbers)' : otherTask(data)
    throw new ConfigError(`estimator: ${id} does not learn ${task}, which ${target} holds — expected one of ${others.join(', ')}${other}`)
  }
  const takesSeed = seed !== undefined && 'seed' in (new Estimator() as AnyEstimator).options
  const options = { ...(takesSeed && { seed }), ...defaultsFor(id, data, set), ...set }
  if (id === 'self-training') return { estimator: selfTraining(options, data, seed), task }
  if (mayBeValues && classes.values && !takes(Estimator, options) && takes(classes.values, options)) {
    const what = `${data.targetName ?? 'the target'} has few different numbers and was taken for classes`
    throw new ConfigError(`set: ${what}, which ${id} learns without these options — expected values (--task values learns its numbers)`)
  }
  return { estimator: new Estimator(options) as AnyEstimator, task }
}

/** The kernel `rbf` stores all pairs of rows, so from this number of rows on, `knn` is much faster. */
const manyRows = 2000

/** The options for which the workflow has other defaults than the classes. */
function defaultsFor(id: string, { rows }: Dataset, set: object): object {
  return id.startsWith('label-') && rows >= manyRows && !('gamma' in set) ? { kernel: 'knn' } : {}
}

/** The option `estimator` is the id of a classifier, and `estimator__NAME` sets its options. */
function selfTraining(
  { estimator: id = 'logistic-regression', ...options }: Record<string, unknown>,
  data: Dataset,
  seed?: number,
): AnyEstimator {
  const { estimator } = chooseEstimator(String(id), data, {}, seed)
  return withOptions(new SelfTrainingClassifier({ estimator }), options)
}

/** Whether the constructor of an estimator accepts these options. */
function takes(Estimator: new (options: object) => unknown, options: object): boolean {
  try {
    return new Estimator(options) !== undefined
  } catch {
    return false
  }
}
