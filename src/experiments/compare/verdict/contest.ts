/**
 * Chooses what is compared in a case. If several modes were measured, each is represented by its fastest configuration of the system that
 * ran in the most modes. This compares the modes and not the systems. Systems are compared within one mode, each by its fastest
 * configuration. If a case ran in only one mode, that is its main contest. Solo takes part in both kinds of contest.
 * Simulated runs are compared only with each other.
 */
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Case, type Cell, comparedParadigms, fastest, nameOfSystem, paradigms } from './case.ts'

/** The configuration that represents each contender, in the order of the report. */
export type Chosen = Readonly<Record<string, Cell>>

/** One comparison within a case: between modes, or between systems. */
export interface Contest {
  readonly among: 'ways of running' | 'systems'
  /** The mode in which systems are compared, such as `parallel`. */
  readonly on?: Cell['paradigm']
  readonly chosen: Chosen
  /** The contender that a run belongs to, if any. */
  nameOf(run: Pick<RunRow, 'paradigm' | 'system' | 'variant' | 'workers' | 'slowed'>): string | undefined
}

/** The contests of a case, the main one first. */
export function contestsOf(of: Case): readonly [Contest, ...Contest[]] {
  const ways = amongWays(of)
  const finished = paradigms.filter((paradigm) => of.cells.some((cell) => cell.paradigm === paradigm && cell.done.length > 0))
  const spread = finished.length > 1 ? finished.filter((paradigm) => paradigm !== 'solo') : finished
  const systems = spread
    .map((paradigm) => amongSystems(of, paradigm))
    .filter(({ on, chosen }) => {
      const contenders = Object.values(chosen).filter((cell) => cell.paradigm === on)
      // The contest between modes leaves out `virtual`, so it cannot show a case that has nothing else.
      return contenders.length > 1 || (on === 'virtual' && finished.length === 1)
    })
  const [first, ...others] = systems
  return first !== undefined && spread.length === 1 ? [first, ...others] : [ways, ...systems]
}

/** Whether a name is a mode rather than a system. */
export function isWay(name: string): boolean {
  return (comparedParadigms as readonly string[]).includes(name)
}

/** Sorts names for the report: modes in their fixed order, then systems. */
export function inOrder(names: readonly string[]): string[] {
  const place = (name: string): number => (comparedParadigms as readonly string[]).indexOf(name) + 1 || comparedParadigms.length + 1
  return [...names].sort((a, b) => place(a) - place(b) || (a < b ? -1 : 1))
}

/** The contest between modes. */
export function amongWays(of: Case): Contest {
  const system = commonSystem(of)
  const chosen = comparedParadigms.flatMap((paradigm) => {
    const pool = poolOf(of, (cell) => cell.paradigm === paradigm)
    const same = paradigm === 'solo' ? pool : pool.filter((candidate) => candidate.system === system)
    const cell = bestOf(same) ?? bestOf(pool)
    return cell ? [[paradigm, cell] as const] : []
  })
  return {
    among: 'ways of running',
    chosen: Object.fromEntries(chosen),
    nameOf: ({ paradigm }) => (paradigm === 'virtual' ? undefined : paradigm),
  }
}

function amongSystems(of: Case, on: Cell['paradigm']): Contest {
  const runs = of.cells.flatMap((cell) => (cell.paradigm === on ? cell.done : []))
  const nameOf: Contest['nameOf'] = (one) => {
    const [{ paradigm, workers, slowed }, system] = [one, nameOfSystem(one)]
    if ((paradigm === 'virtual') !== (on === 'virtual')) return undefined
    if (workers === 1 && runs.some((run) => run.workers > 1)) return 'solo'
    if (paradigm !== on) return undefined
    return slowed && runs.some((run) => nameOfSystem(run) === system && run.workers > 1 && !run.slowed) ? `${system} slowed` : system
  }
  const names = inOrder([...new Set(of.cells.flatMap((cell) => nameOf(cell) ?? []))])
  const chosen = names.flatMap((name) => {
    const cell = bestOf(poolOf(of, (candidate) => nameOf(candidate) === name))
    return cell ? [[name, cell] as const] : []
  })
  return { among: 'systems', on, chosen: Object.fromEntries(chosen), nameOf }
}

/** The finished configurations. Those with a core for every worker are preferred. */
function poolOf(of: Case, belongs: (cell: Cell) => boolean): readonly Cell[] {
  const cells = of.cells.filter((cell) => belongs(cell) && cell.done.length > 0)
  const fitting = cells.filter((cell) => !cell.oversubscribed)
  return fitting.length > 0 ? fitting : cells
}

/** Chooses by the rules of the verdict on cost: the most successful runs, and then the shortest time, up to the target if there is one. */
function bestOf(cells: readonly Cell[]): Cell | undefined {
  const successOf = ({ reached, done, runs }: Cell): number => (reached ?? done.length) / runs.length
  const reliable = cells.filter((cell) => successOf(cell) === Math.max(...cells.map(successOf)))
  const shortest = Math.min(...reliable.flatMap((cell) => cell.secondsToTarget?.median ?? []))
  return reliable.find((cell) => cell.secondsToTarget?.median === shortest) ?? fastest(reliable)
}

/** The system with finished multi-worker runs in the most modes. In a tie, the one with the best configuration. */
function commonSystem(of: Case): string | undefined {
  const spread = of.cells.filter((cell) => cell.done.length > 0 && cell.paradigm !== 'solo' && cell.paradigm !== 'virtual')
  const systems = [...new Set(spread.map((cell) => cell.system))].map((system) => {
    const cells = spread.filter((cell) => cell.system === system)
    return { system, reach: new Set(cells.map((cell) => cell.paradigm)).size, best: bestOf(cells) as Cell }
  })
  const reach = Math.max(...systems.map((entry) => entry.reach))
  return bestOf(systems.filter((entry) => entry.reach === reach).map((entry) => entry.best))?.system
}
