/** An experiment tests one statement of the surveys. A refuted statement is a result, so never change an experiment to make it pass. */
import { groupBy } from '../../../base/group-by.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Clock, race, type Standing, standingsOf } from '../../compare/answers/standing.ts'
import type { CompareCase } from '../../compare/spec.ts'
import type { Case, Cell } from '../../compare/verdict/case.ts'
import { type Basis, clockOf, type Line, type Section } from '../../publish/section.ts'
import type { Differences, Missing } from '../part-file.ts'
import { suiteVersion } from '../presets.ts'

/** Undefined if the runs do not decide. */
export type Truth = boolean | undefined

export interface Experiment {
  readonly id: string
  readonly statement: string
  /** The surveys that make the statement. */
  readonly surveys: readonly ('algorithms' | 'principles' | 'efficiency')[]
  /** The set-up, and the condition under which the statement is confirmed. */
  readonly method: string
  /** The bases of the numbers that decide, such as `measured and simulated`. */
  readonly basis: string
  /** The part that runs its cases. It has none if it uses only the runs of the table. */
  readonly part?: string
  /** Whether its verdict needs a run of the table or of another experiment. */
  readonly borrows?: (run: Pick<RunRow, 'group' | 'workload' | 'fabric'>) => boolean
  /** Other programs cannot change its results, so its runs need not wait for a quiet machine. */
  readonly isUntimed?: boolean
  readonly numSeeds?: number
  readonly secondsPerRun?: number
  /** The cases of one seed. The suite puts the id in front of their groups. The preset `smoke` runs the first two. */
  cases?(seed: number): CompareCase[]
  /** The tables and figures of whatever runs there are. */
  views(results: Results): Pick<Section, 'tables' | 'figures'>
  /** All truths must hold. @throws {MissingRuns} through {@link needed} */
  judge(results: Results): { readonly truths: readonly Truth[]; readonly sentence: string }
}

/** The runs that a verdict needs are not there. */
export class MissingRuns extends Error {}

export function needed<T>(value: T | undefined): T {
  if (value === undefined) throw new MissingRuns()
  return value
}

/** All runs of one version of the suite. */
export class Results {
  readonly cases: readonly Case[]
  readonly missing: readonly Missing[]
  /** The margin of simulated times: a smaller relative difference decides nothing. */
  readonly error: number
  readonly version: number
  readonly differences: Differences

  constructor(cases: readonly Case[], missing: readonly Missing[], error: number, version = suiteVersion, differences: Differences = {}) {
    this.cases = cases
    this.missing = missing
    this.error = error
    this.version = version
    this.differences = differences
  }

  /** The cases of a group, or of all groups of an experiment. */
  casesOf(group: string, workload?: string): Case[] {
    return this.cases.filter((of) => isInGroup(of.group, group) && (workload ?? of.workload) === of.workload)
  }

  standings(group: string, workload?: string): Standing[] {
    return this.casesOf(group, workload).flatMap(standingsOf)
  }

  /** The first configuration of a group with these properties. @throws {MissingRuns} */
  find(group: string, wanted: Partial<Cell>, workload?: string): Standing {
    const fits = ({ cell }: Standing): boolean => Object.entries(wanted).every(([name, value]) => cell[name as keyof Cell] === value)
    return needed(this.standings(group, workload).find(fits))
  }

  /** Whether `a` is faster than `b`. A tie of measured times counts as false. */
  isFaster(a: Standing, b: Standing, clock: Clock = 'train'): Truth {
    const { outcome } = race(a, b, { clock, error: this.error })
    const isWithinMargin = outcome === 'tie' && clockOf(a.cell) === 'simulated'
    return outcome === 'unclear' || isWithinMargin ? undefined : outcome === 'faster'
  }

  /** Whether a ratio of simulated times is above 1. Undefined within the margin. */
  isAboveOne(ratio: number): Truth {
    return Math.abs(Math.log(ratio)) >= Math.log1p(this.error) ? ratio > 1 : undefined
  }
}

export const isInGroup = (own: string | undefined, group: string): boolean => own === group || own?.startsWith(`${group}: `) === true

/** The name of a case's group within its experiment. */
export const pointOf = ({ group = '' }: Case): string => group.slice(group.indexOf(': ') + 2)

/** The difference between the best and the worst score over the seeds. */
export function scoreRange({ cell }: Standing): number {
  const scores = cell.done.flatMap((run) => run.score?.value ?? [])
  return Math.max(...scores) - Math.min(...scores)
}

/** The truth on which all workloads or systems agree. */
export const unanimous = (truths: readonly Truth[]): Truth => (truths.every((truth) => truth === truths[0]) ? truths[0] : undefined)

export const some = (truths: readonly Truth[]): Truth => (truths.includes(true) ? true : truths.includes(undefined) ? undefined : false)

/** The lines of a figure: one for each system, with a point for each of its configurations. */
export function systemLines<T extends Standing>(all: readonly T[], basis: Basis, pointFor: (each: T) => Line['points'][number]): Line[] {
  return groupBy(all, ({ cell }) => cell.system).map((alike) => ({ name: alike[0].cell.system, basis, points: alike.map(pointFor) }))
}
