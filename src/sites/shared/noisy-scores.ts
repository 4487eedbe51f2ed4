/**
 * The accuracy with differential privacy. A held-out person adds from −1 to 1 to the balance of right and wrong answers. A person of the
 * training rows adds 1 in all to the counts of the classes, which give the baseline. So each person changes these numbers by a vector whose
 * norm is at most 1, as `scoringCost` assumes.
 */
import type { Rng } from '../../base/rng.ts'
import { sumOf } from '../../base/sums.ts'
import type { ClassScores } from '../../estimators/trust/held-out-scores.ts'
import { shareInterval } from '../../estimators/trust/tally.ts'
import type { Answered, Labelled } from './person-scores.ts'
import { scoringCost } from './scores.ts'

interface PrivateScoring {
  readonly classes: readonly string[]
  readonly epsilon: number
  readonly heldOut: number
}

/** The noise of one site. Without held-out rows, each person adds to both the balance and the counts, so the norm is √2. */
const noiseOf = ({ epsilon, heldOut }: PrivateScoring): number => scoringCost(epsilon).noise * (heldOut > 0 ? 1 : Math.SQRT2)

/** The term of one site. It begins with the two numbers of persons, which have no noise, like the numbers of rows. */
export function noisyTerm(scoring: PrivateScoring, test: Answered, train: Labelled, rng: Pick<Rng, 'normal'>): Float64Array<ArrayBuffer> {
  let balance = 0
  for (const rows of test.persons) for (const row of rows) balance += (test.predicted[row] === test.truth[row] ? 1 : -1) / rows.length
  const counts = scoring.classes.map(() => 0)
  for (const rows of train.persons) for (const row of rows) counts[train.truth[row]!]! += 1 / rows.length
  const noisy = [balance, ...counts].map((value) => value + noiseOf(scoring) * rng.normal())
  return Float64Array.of(test.persons.length, train.persons.length, ...noisy)
}

const asShare = (value: number): number => Math.max(0, Math.min(1, value))

/** Reads the total of {@link noisyTerm}. @param sizes - The number of scored rows at each site */
export function noisyScores(scoring: PrivateScoring, total: ArrayLike<number>, sizes: readonly number[]): ClassScores {
  const { classes, epsilon } = scoring
  const [tested = 0, trained = 0, balance = 0, ...counts] = Array.from(total)
  const noise = noiseOf(scoring) * Math.sqrt(sizes.length)
  const deviation = noise / (2 * tested)
  // Noise can move the estimate beyond 0 or 1. Far beyond, the rest of its interval would be so short that the score looks exact.
  const estimate = Math.max(-deviation, Math.min(1 + deviation, (1 + balance / tested) / 2))
  const accuracy = asShare(estimate)

  // The true counts add up to the known number of persons, so the excess is noise.
  const excess = (sumOf(counts) - trained) / counts.length
  const usual = counts.indexOf(Math.max(...counts))
  const baseline = { usual, accuracy: asShare((counts[usual]! - excess) / trained) }

  const middle = (accuracy + baseline.accuracy) / 2
  const ofChance = middle * (1 - middle) * (1 / tested + 1 / trained)
  const ofNoise = deviation ** 2 + (noise / trained) ** 2 * (1 - 1 / counts.length)
  const rows = sumOf(sizes)
  return {
    task: 'classes',
    rows,
    persons: tested < rows ? tested : undefined,
    classes,
    accuracy,
    baseline,
    interval: shareInterval(estimate, tested, deviation),
    lead: (accuracy - baseline.accuracy) / Math.sqrt(ofChance + ofNoise),
    noise: { epsilon, deviation },
    cells: [],
    support: [],
    hits: [],
  }
}
