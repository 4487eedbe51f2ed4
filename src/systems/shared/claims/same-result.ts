/** The most common property: several workers learn the same as one worker, or as another system. */
import { type Claim, largestDifference, learnedDistance, type Trial } from '../../claim.ts'

interface Comparison {
  readonly own: Trial
  readonly other: Trial
  /** Describes `other`. */
  readonly baseline: string
  /** The largest difference that rounding may cause. */
  readonly atMost: number
  /** Compare the largest absolute difference instead of the relative distance (default: false). */
  readonly absolute?: boolean
}

/** Checks that two trials learn the same arrays. */
export function sameResult({ own, other, baseline, atMost, absolute = false }: Comparison): NonNullable<Claim['measure']> {
  return async ({ run }) => {
    const difference = (absolute ? largestDifference : learnedDistance)(await run(own), await run(other))
    return {
      baseline,
      measured: `${absolute ? 'largest difference' : 'relative distance'} ${difference === 0 ? 0 : difference.toExponential(1)}`,
      expected: atMost === 0 ? '0' : `at most ${atMost.toExponential()}`,
      holds: difference <= atMost,
    }
  }
}

/** The fields of a claim that follows from the algorithm, and depends on no clock. @param why - How it follows */
export const derivedProperty = (why: string) => ({ source: `derived: ${why}`, isProperty: true, isCounted: true })

/** The property that three workers learn the same `what` as one worker. @param why - How this follows from the algorithm */
export function sameAsOneWorker(what: string, why: string, atMost: number, trial: Trial = {}): Claim {
  return {
    text: `the ${what} are the same as with one worker${atMost === 0 ? ', bit for bit' : `, to ${atMost.toExponential()}`}`,
    ...derivedProperty(why),
    measure: sameResult({ own: { ...trial, workers: 3 }, other: { ...trial, workers: 1 }, baseline: 'one worker with all rows', atMost }),
  }
}

/** The property that workers that split a network learn the same parameters as `solo`. @param why - How this follows from the algorithm */
export function sameAsSolo(why: string, atMost: number, trial: Trial = {}): Claim {
  const own = { steps: 40, ...trial }
  return {
    text: `the parameters are the same as with one worker${atMost === 0 ? ', bit for bit' : ''}`,
    ...derivedProperty(why),
    measure: sameResult({ own, other: { ...own, system: 'solo', workers: 1 }, baseline: 'solo', atMost, absolute: true }),
  }
}

/** The property that 1, 2 and 3 workers learn the same trees, byte for byte. @param why - How this follows from the algorithm */
export function sameTrees(why: string, trial: Trial): Claim {
  return {
    text: 'the trees are the same for any number of workers',
    ...derivedProperty(why),
    async measure({ run }) {
      const runs = await Promise.all([1, 2, 3].map((workers) => run({ fabric: 'virtual', workers, ...trial })))
      const trees = runs.map(({ learned }) => learned['trees']?.values as Uint8Array)
      const same = trees.filter((bytes) => Buffer.compare(bytes, trees[0]) === 0).length
      return {
        baseline: 'one worker with all rows',
        measured: `${same} of 3 runs, with 1, 2 and 3 workers, learned the same bytes`,
        expected: '3 of 3',
        holds: same === 3,
      }
    },
  }
}
