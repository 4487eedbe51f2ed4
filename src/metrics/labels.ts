import type { Dataset } from '../data/dataset.ts'
import { DataError } from '../errors.ts'
import { requireComparable, type Weighted, weightAt } from './weights.ts'

/** Name or number of a class. */
export type Label = number | string

/** What is right, one entry a row: on its own, or in a data set. */
export type Truth<Answer = Label> = ArrayLike<Answer> | Pick<Dataset, 'target' | 'classes'>

/** How classes are compared. */
export interface ClassOptions extends Weighted {
  /** What class numbers stand for: `classes_` of the estimator that answered (default: as the data set has it). */
  readonly classes?: readonly Label[] | undefined
}

/** Rows with what is right and what was answered, as numbers of `labels`. */
export interface Pairs {
  /** In their order: as the classes have it, else by size or letters. */
  readonly labels: readonly Label[]
  readonly truth: Int32Array
  readonly answers: Int32Array
  readonly weightOf: (row: number) => number
}

/** What is right in each row. @throws {DataError} for a data set that does not say */
export function truthValues<Answer>(who: string, truth: Truth<Answer>): ArrayLike<Answer> {
  if ('length' in truth) return truth
  if (truth.target) return truth.target.values as ArrayLike<number> as ArrayLike<Answer>
  throw new DataError(`${who}: the rows have no target — expected a data set that has one, or what is right as a list`)
}

const classesOf = (truth: Truth): readonly Label[] | undefined => ('length' in truth ? undefined : truth.classes)

/**
 * Brings both sides to the same numbers.
 * @throws {ShapeError} when they have not the same rows
 * @throws {DataError} when one has names and the other has numbers
 */
export function pairsOf(who: string, truth: Truth, answers: ArrayLike<Label>, { classes, sampleWeight }: ClassOptions = {}): Pairs {
  const right = truthValues(who, truth)
  requireComparable(who, right, answers, sampleWeight)
  const order = classes ?? classesOf(truth)
  const sides = [namesOf(right, classesOf(truth) ?? classes), namesOf(answers, order)] as const
  const [known, answered] = sides.map((names) => new Map([...names.values()].map((name) => [String(name), name]))) as [Names, Names]
  const kinds = [known, answered].map((names) => typeof names.values().next().value)
  if (kinds[0] !== kinds[1] && ![...answered.keys()].some((name) => known.has(name))) {
    const [expected, got] = kinds.map((kind) => (kind === 'string' ? 'names' : 'numbers'))
    throw new DataError(
      `${who}: the answers are ${got} — expected ${expected}, as what is right (classes: model.classes_ says what is what)`,
    )
  }
  const places = new Map(order?.map((label, place) => [String(label), place]))
  const placeOf = (label: Label): number => places.get(String(label)) ?? places.size
  const labels = [...new Map([...answered, ...known]).values()].sort((a, b) => placeOf(a) - placeOf(b) || (a < b ? -1 : 1))
  const numbers = new Map(labels.map((label, number) => [String(label), number]))
  const [ownNumbers, theirNumbers] = sides.map(
    (names) => new Map([...names].map(([value, name]) => [value, numbers.get(String(name))!])),
  ) as [Map<Label, number>, Map<Label, number>]
  return {
    labels,
    truth: Int32Array.from(right, (value) => ownNumbers.get(value)!),
    answers: Int32Array.from(answers, (value) => theirNumbers.get(value)!),
    weightOf: (row) => weightAt(sampleWeight, row),
  }
}

type Names = Map<string, Label>

/** The different values, each with what it stands for. Estimators that were given numbers as classes answer with these. */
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
