import { type ClassRows, classesOf } from './class-rows.ts'
import type { Committee } from './committee.ts'
import { highestAt } from '../../shared/highest-class.ts'

/** Counts the votes for each class of each row, to find the error of a growing ensemble. */
export class Tally {
  readonly #rows: Pick<ClassRows, 'labels' | 'classes' | 'weights'>
  readonly #votes: Float64Array

  constructor(rows: Pick<ClassRows, 'labels' | 'classes' | 'weights'>) {
    this.#rows = rows
    this.#votes = new Float64Array(rows.labels.length * rows.classes)
  }

  /** The tally of a committee with one tree in each group. */
  static of(rows: ClassRows, committee: Committee | undefined): Tally {
    const tally = new Tally(rows)
    const predicted = new Int32Array(rows.labels.length)
    for (const [t, [tree]] of committee?.groups.entries() ?? []) tally.add(classesOf(tree, rows, predicted), committee?.votes[t] as number)
    return tally
  }

  add(predicted: Int32Array, vote: number): void {
    const { classes } = this.#rows
    for (let row = 0; row < predicted.length; row++) this.#votes[row * classes + predicted[row]] += vote
  }

  /** Whether another class wins. The lowest class wins a tie. */
  isWrong(row: number): boolean {
    const { labels, classes } = this.#rows
    return highestAt(this.#votes, row * classes, classes) !== labels[row]
  }

  /** The total weight of the wrong rows. */
  get error(): number {
    return this.#rows.weights.reduce((sum, weight, row) => (this.isWrong(row) ? sum + weight : sum), 0)
  }
}
