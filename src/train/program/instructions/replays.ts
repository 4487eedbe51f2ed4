/** Batches that one rank writes and another learns from whenever it likes. */
import { edgePrefix } from '../../../graph/graph.ts'
import type { RankTask } from '../../../fabric/launch.ts'
import { bytesOf } from '../../../memory/bytes-of.ts'
import { type Entry, entryTag, ReplayBuffer, valueTag } from '../replay-buffer.ts'
import type { Letters } from '../exchanges.ts'
import { send } from './exchanges.ts'
import { atLeast, isWhole, like, names } from './fields.ts'
import type { InstructionRule, WorkingRank } from './rule.ts'
import { skip } from './stores.ts'

/** Writes values of the last frame to another rank, which reads them in a `batch` with `replays`. Waits only while many letters lie unread. */
export interface Write {
  readonly do: 'write'
  readonly values: readonly string[]
  readonly to: number
}

export const write: InstructionRule<Write, WorkingRank> = {
  fields: { values: names, to: atLeast(0) },
  activity: 'exchange',
  *perform({ values, to }, rank) {
    const { post } = rank.exchanges.letters as Letters
    yield post.send(to, entryTag, bytesOf(Int32Array.of(rank.step, rank.frames.number)))
    for (const name of values) yield post.send(to, valueTag, bytesOf(rank.array(name)))
  },
  // Ranks that only count steps keep pace: there, an entry is a message.
  checked: ({ values, to }, rank) => send.perform({ do: 'send', values, to }, rank),
  simulated: ({ values, to }, rank) => send.perform({ do: 'send', values, to }, rank),
}

/** A batch is one of the last `entries` that rank `from` has written, with these values of it: the one that was used least, and not more than `uses` times. */
export interface Replays {
  readonly values: readonly string[]
  readonly from: number
  readonly entries: number
  readonly uses: number
}

export const replaysField = like('{ values, from, entries, uses }', (value) => {
  if (typeof value !== 'object' || value === null) return false
  const { values, from, entries, uses } = value as Replays
  const areEdges =
    Array.isArray(values) && values.length > 0 && values.every((name) => typeof name === 'string' && name.startsWith(edgePrefix))
  return areEdges && isWhole(from, 0) && isWhole(entries, 1) && isWhole(uses, 1)
})

/** What to learn from next. This rank's steps are those of the writer: it makes more while nothing new comes, and fewer where it is slower. */
export function* nextEntry({ from, entries, uses }: Replays, rank: WorkingRank): RankTask<Entry> {
  const { exchanges, clock } = rank
  const { post, room } = exchanges.letters as Letters
  exchanges.replays ??= new ReplayBuffer(room, entries, uses)
  const { replays } = exchanges
  for (;;) {
    for (let letter = post.take(undefined, from); letter !== undefined; letter = post.take(undefined, from)) replays.add(letter)
    const entry = replays.next()
    if (entry !== undefined) {
      skip(rank, replays.step - rank.step)
      return entry
    }
    const since = clock.now()
    yield post.arrival(undefined, from)
    clock.bookWait(since)
  }
}
