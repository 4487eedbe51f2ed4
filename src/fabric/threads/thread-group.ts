import { groupHead, groupHeadWords, maxGroups } from '../control/control-layout.ts'
import type { Lane } from '../control/lane.ts'

/** A group of threads: its entry in the group table, and the lanes of its members. */
export interface ThreadGroup {
  readonly index: number
  readonly generation: number
  readonly members: readonly number[]
  /** World rank of each member. */
  readonly worldRanks: readonly number[]
  readonly hostOf: readonly number[]
}

/** The groups of the rank threads and of the service threads come first, and are never freed. */
export const firstSplitGroup = 2

/** First word of a group in the table. */
export function groupAt(lane: Lane, index: number): number {
  return lane.control.layout.group(index) / 4
}

/** Takes an entry of the group table for `size` members; -1 when all are in use. */
export function takeGroup(lane: Lane, size: number): number {
  const { words, layout } = lane.control
  for (let index = firstSplitGroup; index < maxGroups; index++) {
    const at = groupAt(lane, index)
    if (Atomics.compareExchange(words, at + groupHead.inUse, 0, 1) !== 0) continue
    words.fill(0, at + groupHeadWords, at + layout.groupBytes / 4)
    words[at + groupHead.generation] = (words[at + groupHead.generation] as number) + 1
    Atomics.store(words, at + groupHead.open, size)
    return index
  }
  return -1
}
