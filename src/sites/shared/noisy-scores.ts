/**
 * The scores with differential privacy. A held-out person adds from −1 to 1 to the balance of right and wrong answers, and 1 in all to the
 * confusion matrix. A person of the training rows adds 1 in all to the counts of the classes, which give the baseline. Relative to their
 * noise, each person changes these numbers by no more than `scoringCost` assumes.
 */
import type { Rng } from '../../base/rng.ts'
import { sumOf } from '../../base/sums.ts'
import type { ClassScores } from '../../estimators/trust/held-out-scores.ts'
import { shareInterval } from '../../estimators/trust/tally.ts'
import { confusionTerm, estimatedConfusion } from './noisy-confusion.ts'
import type { Answered, Labelled } from './person-scores.ts'
import { scoringCost } from './scores.ts'

interface PrivateScoring {
  readonly classes: readonly string[]
  readonly epsilon: number
  readonly heldOut: number
}

/** The noise of one site. Without held-out rows, each person adds to both the balance and the counts, so the norm is √2. */
const noiseOf = ({ epsilon, heldOut }: PrivateScoring): number => scoringCost(epsilon).noise * (heldOut > 0 ? 1 : Math.SQRT2)

/** The balance gets this share of the privacy cost of a held-out person, because the verdict depends on it. The matrix gets the rest. */
const balanceShare = 0.8

/** The term of one site. It begins with the two numbers of persons, which have no noise, like the numbers of rows. */
export function noisyTerm(scoring: PrivateScoring, test: Answered, train: Labelled, rng: Pick<Rng, 'normal'>): Float64Array<ArrayBuffer> {
  let balance = 0
  for (const rows of test.persons) for (const row of rows) balance += (test.predicted[row] === test.truth[row] ? 1 : -1) / rows.length
  const counts = scoring.classes.map(() => 0)
  for (const rows of train.persons) for (const row of rows) counts[train.truth[row]!]! += 1 / rows.length
  const noise = (share: number): number => (noiseOf(scoring) / Math.sqrt(share)) * rng.normal()
  return Float64Array.from([
    test.persons.length,
    train.persons.length,
    balance + noise(balanceShare),
    ...counts.map((count) => count + noise(1)),
    ...confusionTerm(counts.length, test, () => noise(1 - balanceShare)),
  ])
}

const asShare = (value: number): number => Math.max(0, Math.min(1, value))

/** Reads the total of {@link noisyTerm}. @param sizes - The number of scored rows at each site */
export function noisyScores(scoring: PrivateScoring, total: ArrayLike<number>, sizes: readonly number[]): ClassScores {
  const { classes, epsilon } = scoring
  const [tested = 0, trained = 0, balance = 0, ...others] = Array.from(total)
  const [counts, cells] = [others.slice(0, classes.length), others.slice(classes.length)]
  const noise = noiseOf(scoring) * Math.sqrt(sizes.length)
  const deviation = noise / Math.sqrt(balanceShare) / (2 * tested)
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
  const cellsInRows = cells.map((persons) => (persons * rows) / tested)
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
    ...estimatedConfusion(classes, cellsInRows, rows, accuracy),
  }
}
