/**
 * The queue between a rank's thread and its service thread: a ring of bucket numbers and two counters in shared memory.
 *
 *   rank      post(b):  ring[posted mod 64] = b;  posted += 1;  wake the other thread
 *   service   takes ring[done mod 64], all-reduces that bucket, done += 1, wakes the other thread
 *   rank      join():   waits until done = posted
 */
import type { AllReduceAlgorithm, Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import { availableCores } from '../../base/memory/machine.ts'

/** Whether this machine has a spare core for the service thread of each rank. Otherwise that thread would slow a rank down. */
export function hasCoresBeside(workers: number, intraOpThreads: number): boolean {
  return workers * (intraOpThreads + 1) <= availableCores()
}

const postedWord = 0
const doneWord = 1
const closedWord = 2
const firstSlot = 16
const slots = 64

/** Allocates the queue in the rank's own region. */
export function overlapWords(allocate: Allocate): I32 {
  return allocate('int32', firstSlot + slots, 'overlap queue')
}

/** The rank's side of the queue. */
export class OverlapQueue {
  readonly #rank: RankEnvironment
  readonly #words: Int32Array<SharedArrayBuffer>

  constructor(rank: RankEnvironment, words: I32) {
    this.#rank = rank
    this.#words = rank.segment.shared(rank.segment.handleOf(words))
  }

  /** Queues a bucket. The service thread starts at once. */
  post(bucket: number): void {
    const posted = Atomics.load(this.#words, postedWord)
    Atomics.store(this.#words, firstSlot + (posted % slots), bucket)
    Atomics.store(this.#words, postedWord, posted + 1)
    this.#rank.ring()
  }

  /** Completes when everything that was posted has been exchanged. */
  join(): Request {
    const posted = Atomics.load(this.#words, postedWord)
    return this.#rank.until('overlapped all-reduce', () => Atomics.load(this.#words, doneWord) >= posted)
  }

  /** Tells the service thread to exit. */
  close(): void {
    Atomics.store(this.#words, closedWord, 1)
    this.#rank.ring()
  }
}

/** The service thread's side: sums buckets in the order in which they were posted, until the rank closes the queue. */
export function* serveOverlap(
  rank: RankEnvironment,
  words: I32,
  bucketOf: (bucket: number) => F32,
  algorithm: AllReduceAlgorithm,
): RankTask {
  const shared = rank.segment.shared(rank.segment.handleOf(words))
  for (let done = 0; ; done++) {
    yield rank.until('work for the service thread', () => Atomics.load(shared, postedWord) > done || Atomics.load(shared, closedWord) === 1)
    if (Atomics.load(shared, postedWord) === done) return
    const data = bucketOf(Atomics.load(shared, firstSlot + (done % slots)))
    yield rank.comm.start({ kind: 'allReduce', data, op: 'sum', algorithm }, { waitsAtOnce: true, phase: 'gradients' })
    Atomics.store(shared, doneWord, done + 1)
    rank.ring()
  }
}
