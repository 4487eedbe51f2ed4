import { formatBytes, formatMetric } from '../../base/text/format.ts'
import { trialsOf } from '../compare/answers/survival.ts'
import type { Standing } from '../compare/answers/standing.ts'
import { type Case, groupCases } from '../compare/verdict/case.ts'
import { stopsAtTarget, withFinalScore } from './final-score.ts'
import type { PartFile } from './part-file.ts'
import { byVersion } from './versions.ts'

/** A count that differs between two suites. */
export interface Change {
  readonly run: string
  readonly what: 'score' | 'bytes per step' | 'lost worker'
  readonly before: string
  readonly after: string
}

export interface Changes {
  readonly changes: readonly Change[]
  /** The later configurations without an earlier one that has the same rows and budget. */
  readonly notCompared: readonly string[]
}

/** Smaller relative changes are rounding, or the timing of asynchronous systems. */
const least = { score: 0.001, bytes: 0.02 }

interface Fact extends Pick<Change, 'run' | 'what'> {
  /** Only facts with the same recipe are compared. */
  readonly recipe: string
  readonly text: string
  readonly range?: readonly [low: number, high: number]
}

/** A label is no key, because it depends on the other configurations of its case. */
function recipeOf({ of, cell }: Standing): string {
  const { system, fabric, workers, processes, faulty } = cell.runs[0]!
  return JSON.stringify([of.group, of.workload, of.rows, of.target, cell.variant ?? system, fabric, workers, processes, faulty])
}

/** The facts that do not depend on the machine. Each number has the range of its seeds, with a margin. */
function factsOf(cases: readonly Case[]): Fact[] {
  const widened = (values: readonly number[], share: number): [number, number] => {
    const [low, high] = [Math.min(...values), Math.max(...values)]
    return [low - (share / 2) * Math.abs(low), high + (share / 2) * Math.abs(high)]
  }
  const numbers = cases.flatMap((of) =>
    of.cells.flatMap((cell): Fact[] => {
      const { label, score, bytesPerStep, done } = withFinalScore({ of, cell }).cell
      const [run, recipe] = [`${of.title}: ${label}`, recipeOf({ of, cell })]
      const scores = done.filter((each) => !stopsAtTarget(each)).flatMap((each) => each.score?.value ?? [])
      const bytes = done.map((each) => each.bytesPerStep)
      const facts: Fact[] = []
      if (score)
        facts.push({ run, recipe, what: 'score', text: formatMetric(of.metricName, score.median), range: widened(scores, least.score) })
      if (bytesPerStep)
        facts.push({ run, recipe, what: 'bytes per step', text: formatBytes(bytesPerStep.median), range: widened(bytes, least.bytes) })
      return facts
    }),
  )
  return [
    ...numbers,
    ...trialsOf(cases).map(
      ({ of, cell, fate }): Fact => ({
        run: `${of.title}: ${cell.label}`,
        recipe: recipeOf({ of, cell }),
        what: 'lost worker',
        text: fate,
      }),
    ),
  ]
}

/** If several versions have a fact, the newest one counts. */
function newestFacts(parts: readonly PartFile[]): Map<string, Fact> {
  const oldestFirst = byVersion(parts).toReversed()
  const facts = oldestFirst.flatMap((alike) => factsOf(groupCases(alike.flatMap(({ rows }) => rows))))
  return new Map(facts.map((fact) => [`${fact.recipe} ${fact.what}`, fact]))
}

/** The scores, bytes and outcomes of faults that have changed. Times are not compared, because the machines may differ. */
export function changesBetween(earlier: readonly PartFile[], later: readonly PartFile[]): Changes {
  const known = newestFacts(earlier)
  const pairs = [...newestFacts(later)].map(([key, fact]) => ({ ...fact, old: known.get(key) }))
  const changes = pairs.flatMap(({ run, what, text, range, old }) => {
    const isSame = !old || (range && old.range ? range[0] <= old.range[1] && old.range[0] <= range[1] : text === old.text)
    return isSame ? [] : [{ run, what, before: old.text, after: text }]
  })
  return { changes, notCompared: [...new Set(pairs.flatMap(({ run, old }) => (old ? [] : [run])))] }
}
