import type { Lane } from '../control/lane.ts'

/** The part of a channel that is the same for all ranks with their own thread. */
export abstract class LaneChannel {
  readonly rank: number
  readonly size: number
  readonly hostOf: readonly number[]
  readonly engine: Lane['progress']
  readonly workspace: Lane
  readonly worldRanks: readonly number[]

  constructor(lane: Lane, rank: number, { worldRanks, hostOf }: Readonly<Record<'worldRanks' | 'hostOf', readonly number[]>>) {
    this.rank = rank
    this.size = worldRanks.length
    this.hostOf = hostOf
    this.engine = lane.progress
    this.workspace = lane
    this.worldRanks = worldRanks
  }

  begin(): void {
    this.workspace.beginOperation()
  }

  worldRank(rank: number): number {
    return this.worldRanks[rank] as number
  }
}
