import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { RememberedPass } from '../../data/splits/remembered-pass.ts'
import { rowsAtHand } from '../trust/sample.ts'

/** The range of a target of values, and the numbers of its zeros and of its values that are not whole. */
type TargetFacts = Record<'least' | 'most' | 'zeros' | 'fractions', number>

export const findTargetFacts: SplitTask<undefined, TargetFacts> = {
  module: import.meta.url,
  name: 'findTargetFacts',
  start:
    () =>
    ({ rows }) => {
      const facts = { least: Number.POSITIVE_INFINITY, most: Number.NEGATIVE_INFINITY, zeros: 0, fractions: 0 }
      for (const values of storedValues(rows.target!))
        for (let at = 0; at < values.length; at++) {
          facts.least = Math.min(facts.least, values[at])
          facts.most = Math.max(facts.most, values[at])
          if (values[at] === 0) facts.zeros++
          if (!Number.isInteger(values[at])) facts.fractions++
        }
      return facts
    },
}

const merged = (a: TargetFacts, b: TargetFacts): TargetFacts => ({
  least: Math.min(a.least, b.least),
  most: Math.max(a.most, b.most),
  zeros: a.zeros + b.zeros,
  fractions: a.fractions + b.fractions,
})

const known = new RememberedPass<TargetFacts>()

export function targetFacts(data: Dataset): TargetFacts {
  return known.get(data.target!) ?? known.set(data.target!, [...overSplits(data, findTargetFacts, undefined)].reduce(merged))
}

/** A target with a higher skewness has a long tail. */
const leastSkewness = 0.5

/** Whether the target is never negative, and has counts, several zeros or a long tail. A negative prediction is then a clear mistake. */
export function isPositiveTarget(data: Dataset): boolean {
  if (data.classes || !data.target) return false
  const { least, zeros, fractions } = targetFacts(data)
  if (least < 0) return false
  if (fractions === 0 || zeros > 1) return true
  const values = Float64Array.from(rowsAtHand(data).target!.values)
  const meanOf = (term: (value: number) => number): number => values.reduce((sum, value) => sum + term(value), 0) / values.length
  const mean = meanOf((value) => value)
  return meanOf((value) => (value - mean) ** 3) > leastSkewness * meanOf((value) => (value - mean) ** 2) ** 1.5
}
