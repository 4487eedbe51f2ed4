/** The workers' side of MapReduce, and the messages between them and the master in `map-reduce.ts`. */
import { ConfigError, DataError, messageOf } from '../../base/errors.ts'
import type { JobTasks, MapReduceJob } from './job.ts'
import { receiveRelayed } from './relay.ts'
import type { Site, Task } from '../roles/role.ts'
import { defineMessages } from '../roles/typed-messages.ts'

const kinds = {
  // From the master. `holders` has the rank that stores each split's pairs, and `reducers` the rank for each partition, or `nobody`.
  start: { job: 'int32', partitions: 'int32', broadcast: 'uint8[]' },
  map: { split: 'int32' },
  reduce: { holders: 'int32[]', reducers: 'int32[]' },
  end: {},
  // From a mapper to a reducer.
  pairs: { bytes: 'uint8[]' },
  // To the master, one for each task. `missed` says that a mapper was lost before it sent its pairs.
  mapped: {},
  reduced: { partition: 'int32', outputs: 'uint8[]' },
  missed: {},
  failed: { task: 'int32', error: 'text', cause: 'text' },
  // Replaces `start` if the broadcast comes from another worker.
  relay: { job: 'int32', partitions: 'int32', parent: 'int32', children: 'int32[]' },
} as const

export const messages = defineMessages(kinds, 121)

/** The rank of a task that no worker has. */
export const nobody = -1

/** A worker does not send larger pairs to itself, because they would keep those for the others out of its outbox. */
const mostOwnBytes = 2 ** 16

/** Another attempt cannot help with these errors, so they end the run as they are. */
export const finalErrors = { ConfigError, DataError } as const

export type Failure = Readonly<{ task: number; error: string; cause: string }>

/** Describes an error of a task for the master. `error` is a name in {@link finalErrors}, or empty. */
export function failureOf(task: number, thrown: unknown): Failure {
  const [error = ''] = Object.entries(finalErrors).find(([, Class]) => thrown instanceof Class) ?? []
  return { task, error, cause: messageOf(thrown).split('\n', 1)[0] as string }
}

/**
 * Returns a function that executes the next message of the master, and returns false if that ends the work.
 * @param onLost - Is called if the shuffle has received the message that a worker was lost
 */
export function taskRunner(site: Site, jobs: readonly MapReduceJob[], onLost?: (rank: number) => void): () => Task<boolean> {
  const { send, receive } = messages.on(site)
  let tasks!: JobTasks
  let partitions = 0
  /** The pairs of this worker's map tasks, by split and partition. They stay until the next job, in case a reducer is lost. */
  const stored = new Map<number, Uint8Array[]>()
  return function* () {
    const message = yield* receive(['start', 'relay', 'map', 'reduce', 'end'], 0)
    if (message.kind === 'end') return false
    if (message.kind === 'start' || message.kind === 'relay') {
      const broadcast = message.kind === 'start' ? message.broadcast : yield* receiveRelayed(site, message)
      tasks = (jobs[message.job] as MapReduceJob).tasksOf(broadcast)
      partitions = message.partitions
      stored.clear()
    } else if (message.kind === 'map') {
      const { split } = message
      yield* attempt(split, () => {
        stored.set(split, tasks.map(split, partitions))
        return send(0, 'mapped')
      })
    } else
      for (const [partition, parts] of yield* shuffle(site, stored, message.holders, message.reducers, onLost))
        yield* attempt(partition, () =>
          parts.includes(undefined) ? send(0, 'missed') : send(0, 'reduced', { partition, outputs: tasks.reduce(parts as Uint8Array[]) }),
        )
    return true
  }

  /** Computes a task, and returns the sending of its answer. Errors of that sending are not errors of the task. */
  function attempt(task: number, compute: () => Task): Task {
    try {
      return compute()
    } catch (thrown) {
      return send(0, 'failed', failureOf(task, thrown))
    }
  }
}

/**
 * Sends this worker's pairs to their reducers. Both sides go through the partitions and splits in the same order, so messages need no labels.
 * @returns the pairs of this worker's partitions, by split; undefined for those of a lost mapper
 */
function* shuffle(
  site: Site,
  stored: ReadonlyMap<number, Uint8Array[]>,
  holders: Int32Array,
  reducers: Int32Array,
  onLost?: (rank: number) => void,
): Task<Map<number, (Uint8Array | undefined)[]>> {
  const { send, receive, poll } = messages.on(site)
  const staysHere = (split: number, partition: number): boolean =>
    holders[split] === site.rank && reducers[partition] === site.rank && stored.get(split)![partition]!.length > mostOwnBytes
  for (const [partition, reducer] of reducers.entries())
    for (const [split, holder] of holders.entries())
      if (holder === site.rank && reducer !== nobody && !staysHere(split, partition))
        yield* send(reducer, 'pairs', { bytes: stored.get(split)?.[partition] as Uint8Array })
  const received = new Map<number, (Uint8Array | undefined)[]>()
  for (const [partition, reducer] of reducers.entries()) {
    if (reducer !== site.rank) continue
    const parts: (Uint8Array | undefined)[] = []
    for (const [split, holder] of holders.entries()) {
      if (staysHere(split, partition)) {
        parts.push(stored.get(split)![partition]!.slice())
        continue
      }
      const message = site.lost.has(holder) ? yield* poll('pairs', holder) : yield* receive(['pairs', 'lost'], holder)
      if (message?.kind === 'lost') onLost?.(holder)
      parts.push(message?.kind === 'pairs' ? message.bytes : undefined)
    }
    received.set(partition, parts)
  }
  return received
}
