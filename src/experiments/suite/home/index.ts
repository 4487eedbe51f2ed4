import { present } from '../../../base/present.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { agentGrounds } from './agents.ts'
import { exactGrounds, searchGrounds, specialGrounds } from './classical.ts'
import { type Ground, pairOf } from './ground.ts'
import { dataParallelGrounds, splitModelGrounds } from './networks.ts'
import { ownerGrounds } from './owners.ts'

interface HomePart {
  readonly name: string
  readonly grounds: readonly Ground[]
  readonly secondsPerRun: number
  readonly isUntimed?: boolean
  readonly numSeeds?: number
}

/** The parts of the suite that run the home grounds. */
export const homeParts: readonly HomePart[] = [
  { name: 'home-replicas', grounds: dataParallelGrounds, secondsPerRun: 40 },
  { name: 'home-splits', grounds: splitModelGrounds, secondsPerRun: 13 },
  { name: 'home-exact', grounds: exactGrounds, secondsPerRun: 15 },
  { name: 'home-special', grounds: specialGrounds, secondsPerRun: 8 },
  { name: 'home-searches', grounds: searchGrounds, secondsPerRun: 10 },
  { name: 'home-owners', grounds: ownerGrounds, secondsPerRun: 25, isUntimed: true },
  { name: 'home-agents', grounds: agentGrounds, secondsPerRun: 12, isUntimed: true, numSeeds: 5 },
]

export const homeGrounds: readonly Ground[] = homeParts.flatMap(({ grounds }) => grounds)

/** The baseline of a case, if that runs on a home ground. */
export function homeBaselines({ system, group, seed }: CompareCase): CompareCase[] {
  const pairs = homeGrounds.flatMap((ground) => ground.systems.filter((id) => id === system).map((id) => pairOf(ground, id)))
  return pairs.flatMap(([own, baseline]) => (own.group === group ? [{ ...baseline, ...present({ seed }) }] : []))
}
