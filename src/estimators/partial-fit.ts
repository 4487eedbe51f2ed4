/** Checks the blocks of `partialFit`, and gives them the columns and class numbers of the earlier blocks. */
import type { Stoppable } from '../base/abort.ts'
import type { FitRun } from '../run/fit.ts'
import type { Dataset } from '../data/dataset.ts'
import { copiedRows } from '../data/disk/blocks.ts'
import { rowLength } from '../data/disk/lazy-tensor.ts'
import { faultText, listed } from '../base/text/fault-text.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { requireFinite } from '../data/require-finite.ts'
import { findSpelling } from '../data/spellings.ts'
import { ConfigError, DataError } from '../base/errors.ts'
import { shown } from '../base/option-checks.ts'
import { type Rows, rowsAsDataset, type Target, type Task, toDataset } from './matrix.ts'
import { asSeen, type Seen, seenOf } from './seen.ts'
import type { Eventually } from './eventually.ts'
import { sumWeights } from '../data/rows/lazy-weights.ts'

/** Options of `partialFit`. */
export interface PartialFitOptions extends Stoppable {
  /** For classifiers: the classes of all blocks. The first call needs them, unless its dataset lists them all. */
  readonly classes?: Target | readonly (number | string)[] | undefined
  /** Weight of each row of this block (default: 1). */
  readonly sampleWeight?: ArrayLike<number>
}

/**
 * Learns from one block, and also returns the record if a run has computed the model. It must not change `before`, so that a block that
 * fails leaves the estimator as it was.
 */
export type Update<Model, How> = (data: Dataset, before: Model | undefined, how: How) => Eventually<{ model: Model; run?: FitRun }>

type Labels = Seen['classes']

/** The estimator that learns from a block. */
interface Learner {
  readonly who: string
  readonly task: Task
  readonly before: Seen | undefined
  /** Whether it accepts missing values. */
  readonly missing: boolean
}

/** Validates a block and returns it as a dataset, with the updated facts about the training rows. */
export function readBlock(
  { who, task, before, missing }: Learner,
  x: Rows,
  y: Target | undefined,
  { classes: given, sampleWeight }: PartialFitOptions,
): { readonly data: Dataset; readonly seen: Seen } {
  const { data: own } = toDataset(who, rowsAsDataset(x, before?.dtype === 'float64'), y, task)
  if (own.rows === 0) throw new DataError(`${who}: the block is empty — expected at least one row (skip empty blocks)`)
  if (task !== 'nothing' && rowLength(own.target!) !== 1)
    throw new DataError(`${who}: the target has ${rowLength(own.target!)} columns — expected one (fit one estimator for each)`)
  if (task !== 'classes' && given !== undefined)
    throw new ConfigError(`${who}: the option classes is only for classifiers — expected no classes (remove the option)`)
  if (sampleWeight !== undefined) requireWeights(who, sampleWeight, own.rows)
  const rows = before ? asSeen(who, own, before) : own
  requireFinite(rows, { missing })
  const now = seenOf({ data: rows }, task)
  const seen = { ...(before ?? now), ...(now.dtype && { dtype: now.dtype }) }
  if (task !== 'classes') return { data: rows, seen }
  const classes = allClasses(who, given, before?.classes) ?? (y === undefined ? own.classes : undefined)
  if (!classes) throw new ConfigError(`${who}: the first partialFit has no classes — expected the classes of all blocks (add { classes })`)
  return { data: renumbered(who, rows, classes.map(String)), seen: { ...seen, classes } }
}

/** The error for a model that lacks the arrays from which `partialFit` continues. */
export function cannotContinue(who: string): ConfigError {
  return new ConfigError(`${who}: partialFit cannot continue this model, because it lacks the state of its training (fit it again)`)
}

/** Returns the known classes after checking that `given` matches them. On the first call, returns `given` in the order that `fit` uses. */
function allClasses(who: string, given: PartialFitOptions['classes'], known: Labels | undefined): Labels | undefined {
  if (given === undefined) return known
  const list = typeof given === 'object' ? Array.from<number | string>(given ?? []) : []
  if (list.length === 0 || !(list.every(Number.isInteger) || list.every((label) => typeof label === 'string')))
    throw new ConfigError(`${who}: classes cannot be read — expected a list of integers or of texts, got ${shown(given)}`)
  if (!known) {
    const { data, labels } = toDataset(who, { values: new Uint8Array(list.length), rows: list.length }, list as Target, 'classes')
    return labels ?? data.classes
  }
  const names = new Set(list.map(String))
  if (names.size === known.length && known.every((label) => names.has(String(label)))) return known
  const fix = 'omit classes, or start with a new estimator'
  throw new ConfigError(faultText(`${who}: classes have changed`, listed(known.map(String)), listed([...names]), fix))
}

function renumbered(who: string, rows: Dataset, classes: readonly string[]): Dataset {
  const own = rows.classes!
  if (own.every((name, number) => name === classes[number])) return changeDataset(rows, { classes })
  const places = new Map(classes.map((name, number) => [name, number]))
  const numbers = own.map((name) => places.get(findSpelling(name, (each) => places.has(each)) ?? name))
  const target = copiedRows(rows.target!, { start: 0, end: rows.rows })
  const { values } = target
  for (let row = 0; row < values.length; row++) {
    const number = numbers[values[row]]
    if (number === undefined) {
      const fix = 'list all classes in the option classes of the first partialFit'
      throw new DataError(faultText(`${who}: row ${row} has an unknown class`, listed(classes), shown(own[values[row]]), fix))
    }
    values[row] = number
  }
  return changeDataset(rows, { target, classes, source: undefined })
}

/** @throws {ConfigError} unless there is one weight of at least 0 per row, and one of them is above 0 */
export function requireWeights(who: string, weights: ArrayLike<number>, rows: number): void {
  if (typeof weights !== 'object' || weights?.length !== rows)
    throw new ConfigError(`${who}: sampleWeight has the wrong length — expected ${rows} weights, got ${shown(weights?.length ?? weights)}`)
  const { total, invalid } = sumWeights(weights)
  if (invalid)
    throw new ConfigError(
      `${who}: sampleWeight of row ${invalid.row} is invalid — expected a number of at least 0, got ${shown(invalid.weight)}`,
    )
  if (total === 0) throw new ConfigError(`${who}: sampleWeight is 0 for all rows — expected a weight above 0 (skip these rows)`)
}
