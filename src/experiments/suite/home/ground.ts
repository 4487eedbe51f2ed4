/**
 * The home ground of a system is the situation that its paper addresses. Its baseline is what a user would otherwise run there. A loss is a
 * result, so never change a situation, a baseline or a rule to make a system gain.
 */
import { networkProfiles } from '../../../fabric/link-costs.ts'
import type { CompareCase } from '../../compare/spec.ts'

/** The figure that a system should lower. */
export type Measure = 'time to target' | 'time' | 'time of a step' | 'error' | 'memory'

/** Settings that replace those of a situation. */
export type Changes = Partial<Omit<CompareCase, 'system'>>

export interface Baseline extends Changes {
  readonly title: string
  /** The default is the system that it is compared with. */
  readonly system?: string
}

export interface Ground {
  /** Names the groups of its runs. */
  readonly id: string
  readonly systems: readonly string[]
  /** The words that follow the workload in the table. */
  readonly situation: string
  readonly setting: Omit<CompareCase, 'system'>
  /** Settings of single systems, which the baseline does not get. */
  readonly own?: Readonly<Record<string, Changes>>
  readonly baseline: Baseline
  readonly measure: Measure
}

export const oneWorker: Baseline = { title: 'itself on one worker', workers: 1 }

export const against = (system: string): Baseline => ({ title: system, system })

export const simulated = (workers: number, link: keyof typeof networkProfiles) =>
  ({ fabric: 'virtual', workers, network: networkProfiles[link] }) as const

export const twoThreads = { fabric: 'threads', workers: 2 } as const

export const oneSlowWorker = { faults: [{ kind: 'slow', rank: -1, afterOperations: 0, factor: 3 }] } as const

/** The run of a system on a ground, and that of its baseline. */
export function pairOf({ id, setting, own, baseline }: Ground, system: string): readonly [own: HomeCase, baseline: HomeCase] {
  const { title: _, ...changes } = baseline
  return [
    { ...setting, system, ...own?.[system], group: `home: ${id}` },
    { ...setting, system, ...changes, group: `home: ${id}, baseline` },
  ]
}

export interface HomeCase extends CompareCase {
  readonly system: string
  readonly group: string
}
