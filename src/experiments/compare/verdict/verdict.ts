/**
 * Defines verdicts, and the rules that rank contenders by time, size or score. The best median leads. A contender that cannot be separated
 * from the leader makes the result a tie or unclear.
 */
import type { RunRow } from '../../../engine/records/summary.ts'
import { bySpeed, type Clock, type Race, race, type Standing, timeOf } from '../answers/standing.ts'
import { type Cell, samples } from './case.ts'
import type { Chosen } from './contest.ts'
import { type Sample, compareRatio, equalBand, median } from '../../../base/statistics.ts'

/** The dimensions that are judged, in the order of the report. */
export const dimensions = ['cost', 'scalability', 'accuracy', 'communication', 'memory', 'faults'] as const
export type Dimension = (typeof dimensions)[number]

export const dimensionTitles = {
  cost: 'Cost',
  scalability: 'Scalability',
  accuracy: 'Accuracy',
  communication: 'Communication',
  memory: 'Memory',
  faults: 'A lost worker',
} as const satisfies Record<Dimension, string>

/**
 * `trade-off`: each contender is better in one of two quantities. `no contest`: there is only one contender. `not measured`: there is none.
 */
export type VerdictOutcome = 'wins' | 'tie' | 'unclear' | 'trade-off' | 'no contest' | 'not measured'

/** A verdict on one dimension of one case. Its contenders are modes, such as `parallel`, or systems, such as `bsp`. */
export interface Verdict {
  readonly dimension: Dimension
  readonly outcome: VerdictOutcome
  /** The winner, or the contenders in a tie, an unclear result or a trade-off. Empty if nothing was measured. */
  readonly leaders: readonly string[]
  /** The winner of each quantity, if the dimension has several (`bytes`, `time`). Quantities without a winner are absent. */
  readonly ahead?: Readonly<Record<string, string>>
  /** Plain sentences, computed from the records. */
  readonly sentences: readonly string[]
  /** The numbers behind the sentences, by contender. Times are in seconds, sizes in bytes, and shares are fractions of 1. */
  readonly values: Readonly<Record<string, Readonly<Record<string, number>>>>
}

/** A mode or system in a contest, with its repeated measurements of one quantity. */
export interface Contender {
  readonly name: string
  readonly cell: Cell
  readonly samples: readonly Sample[]
  readonly value: number
}

/** The contenders for one quantity. Those without a measurement are left out. */
export function contendersOf(chosen: Chosen, pick: (run: RunRow) => number | undefined): Contender[] {
  return Object.entries(chosen).flatMap(([name, cell]) => contender(name, cell, pick))
}

/** A contender with the value by which it is ranked. */
export type Placed = Pick<Contender, 'name' | 'value'>

/** A configuration under its name in a contest. */
export type Runner = Standing & Pick<Contender, 'name'>

/** The contenders from best to worst, and the test of the leader against each of the others. */
export interface Ranking<T = Placed> {
  readonly outcome: 'wins' | 'tie' | 'unclear' | 'no contest' | 'not measured'
  readonly leaders: readonly string[]
  readonly order: readonly T[]
  readonly tests: readonly Pick<Race, 'test' | 'doubt'>[]
}

/** A list with one contender, or an empty list if there are no samples. */
export function contender(name: string, cell: Cell, pick: (run: RunRow) => number | undefined): Contender[] {
  const found = samples(cell, pick)
  return found.length === 0 ? [] : [{ name, cell, samples: found, value: median(found.map((sample) => sample.value)) }]
}

interface RaceOptions {
  readonly clock?: Clock
  /** A smaller absolute difference is a tie, regardless of the ratio. */
  readonly tieWithin?: number
}

/** Ranks times: the first races against each of the others. */
export function rankByRace(runners: readonly Runner[], { clock = 'train', tieWithin = 0 }: RaceOptions = {}): Ranking<Runner & Placed> {
  const order = runners.toSorted((a, b) => bySpeed(a, b, clock)).map((each) => ({ ...each, value: timeOf(each, clock).value }))
  const tests = order.slice(1).map((other) => race(order[0]!, other, { clock }))
  const against = tests.map(({ outcome }, at) => {
    if (outcome === 'tie' || Math.abs(order[at + 1]!.value - order[0]!.value) < tieWithin) return 'tie'
    return outcome === 'faster' ? 'worse' : 'unclear'
  })
  return { ...decide(order, against), order, tests }
}

/** Ranks sizes, the smallest first. They hardly vary between repeats, so a single run shows a difference above {@link equalBand}. */
export function rankBySize(contenders: readonly Contender[]): Ranking<Contender> {
  const order = bestFirst(contenders, 'lower')
  const tests = order.slice(1).map((other) => ({ test: compareRatio(other.samples, order[0]!.samples, equalBand) }))
  const against = tests.map(({ test }) => (test.outcome === 'larger' ? 'worse' : test.outcome === 'tie' ? 'tie' : 'unclear'))
  return { ...decide(order, against), order, tests }
}

/** Ranks by absolute difference. A difference within `band`, or within the range of either contender's repeats, is a tie. */
export function rankByDifference(
  contenders: readonly Contender[],
  better: 'higher' | 'lower',
  band: number,
): Omit<Ranking<Contender>, 'tests'> {
  const order = bestFirst(contenders, better)
  const against = order.slice(1).map((other) => {
    const tie = Math.abs(other.value - order[0]!.value) <= Math.max(band, range(order[0]!), range(other))
    return tie ? ('tie' as const) : ('worse' as const)
  })
  return { ...decide(order, against), order }
}

/** Largest minus smallest repeat. */
export function range(entry: Contender): number {
  const values = entry.samples.map((sample) => sample.value)
  return Math.max(...values) - Math.min(...values)
}

function bestFirst(contenders: readonly Contender[], better: 'higher' | 'lower'): Contender[] {
  return contenders.toSorted((a, b) => (better === 'lower' ? a.value - b.value : b.value - a.value))
}

function decide(order: readonly Placed[], against: readonly ('worse' | 'tie' | 'unclear')[]): Pick<Ranking, 'outcome' | 'leaders'> {
  const level = order.filter((_, i) => i === 0 || against[i - 1] !== 'worse').map((entry) => entry.name)
  if (order.length < 2) return { outcome: order.length === 0 ? 'not measured' : 'no contest', leaders: level }
  if (against.includes('unclear')) return { outcome: 'unclear', leaders: level }
  return { outcome: level.length > 1 ? 'tie' : 'wins', leaders: level }
}

/** Values of a ranking for the verdict's table. */
export function valuesOf(name: string, order: readonly Contender[]): Verdict['values'] {
  return Object.fromEntries(order.map((entry) => [entry.name, { [name]: entry.value }]))
}

/** The verdict if there are no measurements. */
export function notMeasured(dimension: Dimension, why: string, values: Verdict['values'] = {}): Verdict {
  return { dimension, outcome: 'not measured', leaders: [], sentences: [`Not measured: ${why}.`], values }
}

/** The verdict if there is only one contender. It reports that contender's result. */
export function noContest(dimension: Dimension, only: string, fact: string, values: Verdict['values']): Verdict {
  const sentences = [`Only ${only} was measured, so there is nothing to compare: ${fact}.`]
  return { dimension, outcome: 'no contest', leaders: [only], sentences, values }
}
