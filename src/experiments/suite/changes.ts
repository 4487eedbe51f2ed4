import { formatBytes, formatMetric } from '../../base/text/format.ts'
import { trialsOf } from '../compare/answers/survival.ts'
import type { Results } from './experiments/experiment.ts'

/** A count that differs between two suites. */
export interface Change {
  readonly run: string
  readonly what: 'score' | 'bytes per step' | 'lost worker'
  readonly before: string
  readonly after: string
}

/** Smaller relative changes are rounding, or the timing of asynchronous systems. */
const least = { score: 0.001, bytes: 0.02 }

interface Fact extends Pick<Change, 'run' | 'what'> {
  readonly text: string
  readonly range?: readonly [low: number, high: number]
}

/** The facts that do not depend on the machine. Each number has the range of its seeds, with a margin. */
function factsOf({ cases }: Results): Fact[] {
  const widened = (values: readonly number[], share: number): [number, number] => {
    const [low, high] = [Math.min(...values), Math.max(...values)]
    return [low - (share / 2) * Math.abs(low), high + (share / 2) * Math.abs(high)]
  }
  const numbers = cases.flatMap((of) =>
    of.cells.flatMap(({ label, score, bytesPerStep, done }): Fact[] => {
      const run = `${of.title}: ${label}`
      const [scores, bytes] = [done.flatMap((each) => each.score?.value ?? []), done.map((each) => each.bytesPerStep)]
      const facts: Fact[] = []
      if (score) facts.push({ run, what: 'score', text: formatMetric(of.metricName, score.median), range: widened(scores, least.score) })
      if (bytesPerStep)
        facts.push({ run, what: 'bytes per step', text: formatBytes(bytesPerStep.median), range: widened(bytes, least.bytes) })
      return facts
    }),
  )
  return [
    ...numbers,
    ...trialsOf(cases).map(({ of, cell, fate }): Fact => ({ run: `${of.title}: ${cell.label}`, what: 'lost worker', text: fate })),
  ]
}

/** The scores, bytes and outcomes of faults that have changed. Times are not compared, because the machines may differ. */
export function changesBetween(earlier: Results, later: Results): Change[] {
  const known = new Map(factsOf(earlier).map((fact) => [`${fact.run} ${fact.what}`, fact]))
  return factsOf(later).flatMap(({ run, what, text, range }) => {
    const old = known.get(`${run} ${what}`)
    const isSame = !old || (range && old.range ? range[0] <= old.range[1] && old.range[0] <= range[1] : text === old.text)
    return isSame ? [] : [{ run, what, before: old.text, after: text }]
  })
}
