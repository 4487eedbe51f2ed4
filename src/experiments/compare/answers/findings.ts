/** The result of a comparison in a few plain sentences, for the top of the report and the end of `npm start`. */
import { counted, formatFactor } from '../../../base/text/format.ts'
import { type Case, type Cell, nameOfSystem } from '../verdict/case.ts'
import type { Contest } from '../verdict/contest.ts'
import { costRanking } from '../verdict/cost.ts'
import type { JudgedCase } from '../verdict/judge.ts'
import type { Placed, Runner } from '../verdict/verdict.ts'
import { race, successOf, timeText } from './standing.ts'

/** The verdict on cost of one contest. */
export interface Finding {
  readonly of: Case
  readonly title: string
  /** `train time to accuracy 95.00 %`. */
  readonly quantity: string
  readonly text: string
}

export function findingsOf(judged: readonly JudgedCase[]): Finding[] {
  return judged.flatMap(({ case: of, shown }) =>
    shown.map(({ title, ...given }) => {
      const contest = amongConfigurations(of, given)
      const cost = costRanking(of, contest)
      const caveat = cost.basis.wholeRun ? cost.basis.why : ''
      return { of, title, quantity: `train time ${cost.basis.words}`, text: findingText(cost, contest) + caveat }
    }),
  )
}

/** A contender may have several configurations, such as numbers of workers. */
function amongConfigurations(of: Case, contest: Contest): Contest {
  const cells = of.cells.filter((cell) => cell.done.length > 0 && contest.nameOf(cell) !== undefined)
  return { ...contest, chosen: Object.fromEntries(cells.map((cell) => [cell.label, cell])) }
}

/** Compares the first with one worker, or else with the second. Then says whether it beats the rest. */
function findingText({ ranking, fitting }: ReturnType<typeof costRanking>, { chosen }: Contest): string {
  const cells = Object.values(chosen)
  const [first, ...others] = ranking.order
  if (cells.length === 0) return 'No run finished.'
  if (fitting.length === 0) return 'The workers shared cores, so their times are not judged.'
  if (first === undefined) return 'No run reached the target.'
  if (successOf(first) <= 0.5) return 'No winner, because too many runs failed or missed the target.'
  const nameOf = (cell: Cell): string => {
    const name = plainName(cell, cells)
    return cells.some((each) => each !== cell && plainName(each, cells) === name) ? cell.label : name
  }
  const named = ({ cell, value }: Runner & Placed): string => `${nameOf(cell)} (${timeText(value)})`
  const other = others.find(({ cell }) => cell.workers === 1) ?? others[0]
  if (other === undefined) return `Only ${named(first)} has a time that counts.`

  const { outcome, speedup, doubt = 'the times are too close' } = race(first, other)
  if (outcome === 'tie') return `A tie between ${named(first)} and ${named(other)}.`
  if (outcome !== 'faster') return `No winner between ${named(first)} and ${named(other)}, because ${doubt}.`
  const lead =
    successOf(other) < successOf(first)
      ? `beats ${nameOf(other.cell)}, which succeeded less often`
      : `is ${formatFactor(speedup)} as fast as ${named(other)}`
  const close = others.filter(({ name }) => ranking.leaders.includes(name))
  if (close.length === 0) return `The winner, ${named(first)}, ${lead}.`
  const rivals = close.length === 1 ? named(close[0]!) : `${close.length} other configurations`
  return `Training with ${named(first)} ${lead}, but has no clear lead over ${rivals}.`
}

/** `one worker`, `bsp on 2 threads`, or only `bsp` if all run in the same place. */
function plainName(cell: Cell, all: readonly Cell[]): string {
  const { workers, paradigm, slowed } = cell
  const system = `${slowed ? 'slowed ' : ''}${nameOfSystem(cell)}`
  if (all.every((other) => other.paradigm === paradigm && other.workers === workers)) return system
  if (workers === 1 && (paradigm === 'solo' || paradigm === 'virtual')) return 'one worker'
  if (paradigm === 'distributed') return `${system} on ${workers} ${workers === 1 ? 'process' : 'processes'}`
  return `${system} on ${counted(workers, paradigm === 'parallel' ? 'thread' : 'worker')}`
}
