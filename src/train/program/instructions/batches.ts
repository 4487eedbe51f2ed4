/** What a network computes on a batch. */
import type { RankTask } from '../../../fabric/launch.ts'
import { bytesOf } from '../../../memory/bytes-of.ts'
import { recv } from './exchanges.ts'
import { atLeast, bucket, flag, optional, wordOf } from './fields.ts'
import { nextEntry, type Replays, replaysField } from './replays.ts'
import type { AnyRank, InstructionRule, ShortForm, WorkingRank } from './rule.ts'

/** Begins a frame with rows of the next global batch. */
export interface Batch {
  readonly do: 'batch'
  /** Part `part` of `of` (default: this rank's of all ranks'). */
  readonly part?: number
  readonly of?: number
  /** Of so many batches later, where a pipeline has several under way. */
  readonly ahead?: number
  /** Not the next one, but one that another rank has written. */
  readonly replays?: Replays
}

export const batch: InstructionRule<Batch, WorkingRank> = {
  fields: { part: optional(atLeast(0)), of: optional(atLeast(1)), ahead: optional(atLeast(0)), replays: optional(replaysField) },
  activity: 'compute',
  *perform(instruction, rank) {
    yield* rank.exchanges.beginFrame()
    const { replays } = instruction
    if (replays === undefined) return rank.frames.begin(instruction, rank.step)
    const entry = yield* nextEntry(replays, rank)
    rank.frames.begin(instruction, entry.batch)
    let at = 0
    for (const bytes of replays.values.map((name) => bytesOf(rank.array(name)))) {
      bytes.set(entry.values.subarray(at, at + bytes.length))
      at += bytes.length
    }
  },
  checked: begun,
  *simulated(instruction, rank) {
    yield* begun(instruction, rank)
    rank.spend(rank.costs.batch?.(rank.rows) ?? 0)
  },
}

function* begun({ replays }: Batch, rank: AnyRank): RankTask {
  yield* rank.exchanges.beginFrame()
  if (replays) yield* recv.perform({ do: 'recv', values: replays.values, from: replays.from }, rank) as RankTask
}

/** Runs a piece of the Program's graphs on a frame. */
export interface Run {
  readonly do: 'run'
  readonly piece: string
  readonly ago?: number
  /** The array that it reads as parameters (default `parameters`). */
  readonly weights?: string
  /** Loss and gradients are added to what is there. */
  readonly adds?: boolean
  /** Part `part` of `of` of the frame's rows (default: all). */
  readonly part?: number
  readonly of?: number
}

export const run: InstructionRule<Run, WorkingRank> = {
  fields: {
    piece: wordOf(({ pieces }) => pieces),
    ago: optional(atLeast(0)),
    weights: optional(wordOf(({ own }) => own)),
    adds: optional(flag),
    part: optional(atLeast(0)),
    of: optional(atLeast(1)),
  },
  activity: 'compute',
  perform: (instruction, rank) => rank.run(instruction),
  simulated: ({ piece, of = 1 }, rank) => rank.spend(rank.costs.run(piece, rank.rows / of)),
}

/** Forward and backward: writes loss and gradients. With several micro-batches, one after another, added up. */
export interface Gradients {
  readonly do: 'gradients'
  /** Segment k of a model cut by `bucket`, all of it when absent. */
  readonly segment?: number
  /** Added to what is there, as where a rank has several portions of a batch. */
  readonly adds?: boolean
}

export const gradients: ShortForm<Gradients> = {
  fields: { segment: optional(bucket), adds: optional(flag) },
  activity: 'compute',
  learned: ({ segment = 0 }) => (segment === 0 ? 'gradients' : undefined),
  standsFor({ segment, adds = false }, { segments, microBatches: of }) {
    const piece = (name: string, part: number): Run => ({
      do: 'run',
      piece: name,
      ...(of > 1 ? { part, of } : {}),
      ...(part > 0 || adds ? { adds: true } : {}),
    })
    const whole = (parts: number): Run[] => Array.from({ length: parts }, (_, part) => segments.map((name) => piece(name, part))).flat()
    if (segment === undefined) return whole(of)
    // What a bucket is summed with over the ranks is complete after the last micro-batch: only that one comes bucket by bucket.
    return [...(segment === 0 ? whole(of - 1) : []), piece(segments[segment] as string, of - 1)]
  },
}
