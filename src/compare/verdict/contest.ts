/**
 * Who stands against whom in a case. Where several ways of running were measured, they are compared, each by one configuration: its fastest one of the
 * system that most of them ran, so that the spreading is compared and not the system. Systems are compared on one way of running, each by its fastest
 * configuration there; where a case ran in one way only, that is its main question. Solo takes part in both.
 * @packageDocumentation
 */
import type { RunRow } from '../../records/summary.ts'
import { type Case, type Cell, comparedParadigms, fastest, paradigms } from './case.ts'

/** Name → the configuration that stands for it, in the order of the report. */
export type Chosen = Readonly<Record<string, Cell>>

/** One question to a case: which way of running, or which system? */
export interface Contest {
  readonly among: 'ways of running' | 'systems'
  /** Where systems are compared: `parallel`. */
  readonly on?: Cell['paradigm']
  readonly chosen: Chosen
  /** For whom a run speaks, if for anybody here. */
  nameOf(run: Pick<RunRow, 'paradigm' | 'system'>): string | undefined
}

/** The contests of a case, the main one first. */
export function contestsOf(of: Case): readonly [Contest, ...Contest[]] {
  const ways = amongWays(of)
  const finished = of.cells.filter((cell) => cell.done.length > 0 && cell.paradigm !== 'solo')
  const spread = paradigms.filter((paradigm) => finished.some((cell) => cell.paradigm === paradigm))
  const several = spread.filter((paradigm) => new Set(finished.flatMap((cell) => (cell.paradigm === paradigm ? cell.system : []))).size > 1)
  const systems = several.map((paradigm) => amongSystems(of, paradigm))
  const [first, ...others] = systems
  return first !== undefined && spread.length === 1 ? [first, ...others] : [ways, ...systems]
}

/** Whether a name is that of a way of running, not of a system. */
export function isWay(name: string): boolean {
  return (comparedParadigms as readonly string[]).includes(name)
}

/** Names in the order of the report: ways of running as they always stand, then systems. */
export function inOrder(names: readonly string[]): string[] {
  const place = (name: string): number => (comparedParadigms as readonly string[]).indexOf(name) + 1 || comparedParadigms.length + 1
  return [...names].sort((a, b) => place(a) - place(b) || (a < b ? -1 : 1))
}

/** Ways of running against each other. */
export function amongWays(of: Case): Contest {
  const system = commonSystem(of)
  const chosen = comparedParadigms.flatMap((paradigm) => {
    const pool = poolOf(of, (cell) => cell.paradigm === paradigm)
    const same = paradigm === 'solo' ? pool : pool.filter((candidate) => candidate.system === system)
    const cell = fastest(same) ?? fastest(pool)
    return cell ? [[paradigm, cell] as const] : []
  })
  return {
    among: 'ways of running',
    chosen: Object.fromEntries(chosen),
    nameOf: ({ paradigm }) => (paradigm === 'virtual' ? undefined : paradigm),
  }
}

function amongSystems(of: Case, on: Cell['paradigm']): Contest {
  const nameOf: Contest['nameOf'] = ({ paradigm, system }) => (paradigm === on ? system : paradigm === 'solo' ? 'solo' : undefined)
  const names = inOrder([...new Set(of.cells.flatMap((cell) => nameOf(cell) ?? []))])
  const chosen = names.flatMap((name) => {
    const cell = fastest(poolOf(of, (candidate) => nameOf(candidate) === name))
    return cell ? [[name, cell] as const] : []
  })
  return { among: 'systems', on, chosen: Object.fromEntries(chosen), nameOf }
}

/** Finished configurations; of these, those with a core for every rank, if there are any. */
function poolOf(of: Case, belongs: (cell: Cell) => boolean): readonly Cell[] {
  const cells = of.cells.filter((cell) => belongs(cell) && cell.done.length > 0)
  const fitting = cells.filter((cell) => !cell.oversubscribed)
  return fitting.length > 0 ? fitting : cells
}

/** The spread system with finished runs in most paradigms; among equals the one whose fastest run is fastest. */
function commonSystem(of: Case): string | undefined {
  const spread = of.cells.filter((cell) => cell.done.length > 0 && cell.paradigm !== 'solo' && cell.paradigm !== 'virtual')
  const systems = [...new Set(spread.map((cell) => cell.system))].map((system) => {
    const cells = spread.filter((cell) => cell.system === system)
    return { system, reach: new Set(cells.map((cell) => cell.paradigm)).size, best: fastest(cells) as Cell }
  })
  const reach = Math.max(...systems.map((entry) => entry.reach))
  return fastest(systems.filter((entry) => entry.reach === reach).map((entry) => entry.best))?.system
}
