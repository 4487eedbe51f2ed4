/**
 * Chooses what is compared in a case. If several modes were measured, each is represented by its fastest configuration of the system that
 * ran in the most modes. This compares the modes and not the systems. Systems are compared within one mode, each by its fastest
 * configuration. If a case ran in only one mode, that is its main contest. Solo takes part in both kinds of contest.
 * Simulated runs are compared only with each other.
 */
import type { RunRow } from '../../../engine/records/summary.ts'
import { bySpeed, successOf } from '../answers/standing.ts'
import { type Case, type Cell, comparedParadigms, fastest, nameOfSystem, paradigms } from './case.ts'

/** The configuration that represents each contender, in the order of the report. */
export type Chosen = Readonly<Record<string, Cell>>

/** One comparison within a case: between modes, or between systems. */
export interface Contest {
  readonly among: 'ways of running' | 'systems'
  /** The mode in which systems are compared, such as `parallel`. It is absent if they are compared across modes. */
  readonly on?: Cell['paradigm']
  readonly chosen: Chosen
  /** The contender that a run belongs to, if any. */
  nameOf(run: Pick<RunRow, 'paradigm' | 'fabric' | 'system' | 'variant' | 'workers' | 'slowed'>): string | undefined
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
    const cell = bestOf(of, same) ?? bestOf(of, pool)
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
  return { among: 'systems', on, chosen: chosenBy(of, nameOf), nameOf }
}

/**
 * The contest between all measured systems in all modes. It exists only if both vary, because each of the other contests then leaves out
 * some systems or modes, and their winners may differ.
 */
export function amongAll(of: Case): Contest | undefined {
  const measured = of.cells.filter((cell) => cell.done.length > 0 && cell.paradigm !== 'virtual')
  const spread = measured.filter((cell) => cell.paradigm !== 'solo')
  if (new Set(spread.map(nameOfSystem)).size < 2 || contestsOf(of)[0].among === 'systems') return undefined
  const nameOf: Contest['nameOf'] = (one) => {
    if (one.paradigm === 'virtual') return undefined
    return one.paradigm === 'solo' ? 'solo' : `${nameOfSystem(one)} on ${one.fabric}${one.slowed ? ' slowed' : ''}`
  }
  return { among: 'systems', chosen: chosenBy(of, nameOf), nameOf }
}

function chosenBy(of: Case, nameOf: Contest['nameOf']): Chosen {
  const names = inOrder([...new Set(of.cells.flatMap((cell) => nameOf(cell) ?? []))])
  const chosen = names.flatMap((name) => {
    const cell = bestOf(
      of,
      poolOf(of, (candidate) => nameOf(candidate) === name),
    )
    return cell ? [[name, cell] as const] : []
  })
  return Object.fromEntries(chosen)
}

/** The finished configurations. Those with a core for every worker are preferred. */
function poolOf(of: Case, belongs: (cell: Cell) => boolean): readonly Cell[] {
  const cells = of.cells.filter((cell) => belongs(cell) && cell.done.length > 0)
  const fitting = cells.filter((cell) => !cell.oversubscribed)
  return fitting.length > 0 ? fitting : cells
}

/** Chooses by the rules of the verdict on cost: the most successful runs, and then the shortest time, up to the target if there is one. */
function bestOf(of: Case, cells: readonly Cell[]): Cell | undefined {
  const standings = cells.map((cell) => ({ of, cell })).sort(bySpeed)
  const [first] = standings
  if (first === undefined || (of.target !== undefined && successOf(first) > 0)) return first?.cell
  return fastest(standings.filter((each) => successOf(each) === successOf(first)).map(({ cell }) => cell))
}

/** The system with finished multi-worker runs in the most modes. In a tie, the one with the best configuration. */
function commonSystem(of: Case): string | undefined {
  const spread = of.cells.filter((cell) => cell.done.length > 0 && cell.paradigm !== 'solo' && cell.paradigm !== 'virtual')
  const systems = [...new Set(spread.map((cell) => cell.system))].map((system) => {
    const cells = spread.filter((cell) => cell.system === system)
    return { system, reach: new Set(cells.map((cell) => cell.paradigm)).size, best: bestOf(of, cells) as Cell }
  })
  const reach = Math.max(...systems.map((entry) => entry.reach))
  return bestOf(
    of,
    systems.filter((entry) => entry.reach === reach).map((entry) => entry.best),
  )?.system
}
