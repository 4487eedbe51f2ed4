/**
 * The confusion matrix with differential privacy. The accuracy gives the totals of the right and of the wrong answers. So a site sends only
 * how each cell differs from the mean of its kind, which needs less noise.
 */
import { groupBy } from '../../base/group-by.ts'
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { ClassScores } from '../../estimators/trust/held-out-scores.ts'
import { classTally } from '../../estimators/trust/tally.ts'
import type { Answered } from './person-scores.ts'

/** The positions of the cells on the diagonal, and then those of the others. */
const kindsOfCells = (classes: number) => groupBy(upTo(classes ** 2), (cell) => cell % (classes + 1) === 0)

/** @param noise - Draws the noise for a vector that one person changes by a norm of at most 1 */
export function confusionTerm(classes: number, { persons, truth, predicted }: Answered, noise: () => number): Float64Array {
  const cells = new Float64Array(classes ** 2)
  for (const rows of persons) for (const row of rows) cells[truth[row]! * classes + predicted[row]!]! += 1 / rows.length
  for (const kind of kindsOfCells(classes)) {
    const mean = sumOf(kind.map((cell) => cells[cell]!)) / kind.length
    const sensitivity = Math.sqrt(1 - 1 / kind.length)
    for (const cell of kind) cells[cell]! += sensitivity * noise() - mean
  }
  return cells
}

/** Reads the total of {@link confusionTerm}. The counts add up to `rows`, and agree with `accuracy` except for rounding. */
export function estimatedConfusion(
  classes: readonly string[],
  total: readonly number[],
  rows: number,
  accuracy: number,
): Pick<ClassScores, 'cells' | 'support' | 'hits'> {
  const { length } = classes
  const right = Math.round(accuracy * rows)
  const tally = classTally(classes, 0)
  for (const [index, kind] of kindsOfCells(length).entries()) {
    const values = kind.map((cell) => total[cell]!)
    const counts = nearestCounts(values, index === 0 ? right : rows - right)
    for (const [at, cell] of kind.entries()) tally.add(cell % length, Math.floor(cell / length), counts[at]!)
  }
  const { cells, support, hits } = tally.scores() as ClassScores
  return { cells, support, hits }
}

/** Projects values onto the simplex with this sum, and rounds them so that the sum stays. */
function nearestCounts(values: readonly number[], sum: number): number[] {
  const largest = runningSums(values.toSorted((a, b) => b - a))
  const shift = Math.max(...largest.map((each, at) => (each - sum) / (at + 1)))
  const ends = runningSums(values.map((value) => Math.max(0, value - shift))).map(Math.round)
  return ends.map((end, at) => end - (ends[at - 1] ?? 0))
}

function runningSums(values: readonly number[]): number[] {
  const sums: number[] = []
  for (const value of values) sums.push((sums.at(-1) ?? 0) + value)
  return sums
}
