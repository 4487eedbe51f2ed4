/** Passes the groups and weights of rows on to the models inside other models. */
import { ConfigError } from '../../base/errors.ts'
import type { Label } from '../../data/metrics/labels.ts'
import type { FitOptions } from '../estimator.ts'
import { isModel } from '../registry.ts'
import { KFold, StratifiedKFold } from './folds.ts'
import { TimeSeriesSplit } from './time-series-split.ts'
import { isDataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { setFoldRule } from '../../data/rows/fold-rule.ts'

/** Options of the `fit` of a model that divides its rows into folds, or that contains such a model. */
export type GroupedFitOptions = FitOptions & {
  /** The group of each row, for `GroupKFold`. */
  readonly groups?: ArrayLike<Label>
}

/** The option `cv` of one model or function. */
interface Splitter {
  readonly owner: string
  readonly cv: unknown
}

/** The splitters of a model, and of all models among its options. */
export function splittersIn(model: unknown): Splitter[] {
  if (Array.isArray(model)) return model.flatMap(splittersIn)
  if (!isModel(model)) return []
  const { steps, options = {}, constructor: kind } = model as { steps?: unknown[]; options?: object }
  if (steps && 'steps_' in (model as object)) return splittersIn(steps.at(-1))
  return [...('cv' in options ? [{ owner: kind.name, cv: options.cv }] : []), ...splittersIn(Object.values(options))]
}

/** A number of folds follows the groups, and a splitter of the user is assumed to. */
const readsGroups = ({ cv }: Pick<Splitter, 'cv'>): boolean =>
  ![KFold, StratifiedKFold, TimeSeriesSplit].some((Kind) => cv?.constructor === Kind)

/** Whether the `fit` of a model needs the groups. */
export const usesGroups = (model: object): boolean => splittersIn(model).some(readsGroups)

/** Returns the rows with the groups or the time order of `cv`, for the folds of cross-fitted encoders. */
export function splitLike<Rows extends object>(x: Rows, cv: unknown, groups: GroupedFitOptions['groups']): Rows {
  const rule = cv instanceof TimeSeriesSplit ? 'time' : groups && readsGroups({ cv }) && (() => groups)
  if (!rule) return x
  return setFoldRule((isDataset(x) ? changeDataset(x, {}) : Array.isArray(x) ? x.slice() : { ...x }) as Rows, rule)
}

/** @throws {ConfigError} if a splitter would ignore the groups, or if they do not match the rows */
export function checkGroups(who: string, groups: GroupedFitOptions['groups'], rows: number, splitters: readonly Splitter[]): void {
  if (!groups) return
  if (splitters.length === 0) throw new ConfigError(`${who}: groups cannot be used — expected a member with the option cv (leave it out)`)
  if (groups.length !== rows) throw new ConfigError(`${who}: invalid groups — expected ${rows} values, one per row, got ${groups.length}`)
  const { owner } = splitters.find((each) => !readsGroups(each)) ?? {}
  if (owner === undefined) return
  const what = `${owner}: cv ignores groups, so a group would be in both the training and the test rows of a fold`
  throw new ConfigError(`${what} — expected a number of folds, or new GroupKFold() (change cv, or leave out groups)`)
}

/** The options for fitting `model` on some rows (default: all). They have the weights of these rows, and their groups if it needs them. */
export function optionsForRows(model: object, { sampleWeight, groups, ...how }: GroupedFitOptions, rows?: Int32Array): GroupedFitOptions {
  return {
    ...how,
    ...(sampleWeight && { sampleWeight: rows ? Float64Array.from(rows, (row) => sampleWeight[row]) : sampleWeight }),
    ...(groups && usesGroups(model) && { groups: rows ? Array.from(rows, (row) => groups[row]) : groups }),
  }
}
