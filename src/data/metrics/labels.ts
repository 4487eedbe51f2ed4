import type { Dataset } from '../dataset.ts'
import { DataError } from '../../base/errors.ts'
import { requireComparable, type Weighted, weightAt } from './weights.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'

/** Name or number of a class. */
export type Label = number | string

/** The true value of each row: a list, or a dataset with a target. */
export type Truth<Answer = Label> = ArrayLike<Answer> | Pick<Dataset, 'target' | 'classes'>

/** Options of classification metrics. */
export interface ClassOptions extends Weighted {
  /** The name of each class number, such as `classes_` of the estimator (default: the classes of the dataset). */
  readonly classes?: readonly Label[] | undefined
}

/** The true and the predicted class of each row, as indices into `labels`. */
export interface Pairs {
  /** The classes, in the order of `classes` if it is known, and otherwise sorted. */
  readonly labels: readonly Label[]
  readonly truth: Int32Array
  readonly predictions: Int32Array
  readonly weightOf: (row: number) => number
}

/** The true value of each row. @throws {DataError} for a dataset without a target */
export function truthValues<Answer>(who: string, truth: Truth<Answer>): ArrayLike<Answer> {
  if ('length' in truth) return truth
  // A target on the disk is copied, because reading its `values` would take it away from the workers.
  const target = lazyOf(truth.target) ? copiedRows(truth.target!, { start: 0, end: truth.target!.shape[0] }) : truth.target
  if (target) return target.values as ArrayLike<number> as ArrayLike<Answer>
  throw new DataError(`${who}: the rows have no target — expected a dataset with a target, or a list of the true values`)
}

/** The class names of a dataset. */
export const classesOf = (truth: Truth): readonly Label[] | undefined => ('length' in truth ? undefined : truth.classes)

/**
 * Converts the true and the predicted classes to the same class numbers.
 * @throws {ShapeError} if their lengths differ
 * @throws {DataError} if one has class names and the other has numbers
 */
export function pairsOf(who: string, truth: Truth, predictions: ArrayLike<Label>, { classes, sampleWeight }: ClassOptions = {}): Pairs {
  const right = truthValues(who, truth)
  requireComparable(who, right, predictions, sampleWeight)
  const order = classes ?? classesOf(truth)
  const sides = [namesOf(right, classesOf(truth) ?? classes), namesOf(predictions, order)] as const
  const [known, predicted] = sides.map((names) => new Map([...names.values()].map((name) => [String(name), name]))) as [Names, Names]
  const kinds = [known, predicted].map((names) => typeof names.values().next().value)
  if (kinds[0] !== kinds[1] && ![...predicted.keys()].some((name) => known.has(name))) {
    const [expected, got] = kinds.map((kind) => (kind === 'string' ? 'names' : 'numbers'))
    throw new DataError(`${who}: the predictions are ${got} — expected ${expected}, like the true values (pass classes: model.classes_)`)
  }
  const places = new Map(order?.map((label, place) => [String(label), place]))
  const placeOf = (label: Label): number => places.get(String(label)) ?? places.size
  const labels = [...new Map([...predicted, ...known]).values()].sort((a, b) => placeOf(a) - placeOf(b) || (a < b ? -1 : 1))
  const numbers = new Map(labels.map((label, number) => [String(label), number]))
  const [ownNumbers, theirNumbers] = sides.map(
    (names) => new Map([...names].map(([value, name]) => [value, numbers.get(String(name))!])),
  ) as [Map<Label, number>, Map<Label, number>]
  return {
    labels,
    truth: new Int32Array(right.length).map((_, row) => ownNumbers.get(right[row]!)!),
    predictions: new Int32Array(right.length).map((_, row) => theirNumbers.get(predictions[row]!)!),
    weightOf: (row) => weightAt(sampleWeight, row),
  }
}

type Names = Map<string, Label>

/** Maps each distinct value to its class name. An estimator that was fitted on numeric classes predicts those numbers themselves. */
function namesOf(values: ArrayLike<Label>, classes: readonly Label[] | undefined): Map<Label, Label> {
  const names = new Map<Label, Label>()
  for (let row = 0; row < values.length; row++) {
    const value = values[row]
    if (names.has(value)) continue
    const name = typeof value === 'number' ? classes?.[value] : undefined
    names.set(value, typeof name === 'string' ? name : value)
  }
  return names
}
