import type { Communicator, Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { kernelsFor } from '../../base/kernels/load.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { TrainJob } from '../job/job.ts'
import { type ParameterLayout, tail, tailLength } from '../parameters/layout.ts'
import { isAsynchronous, type StoreSpec } from '../program/program.ts'
import { kinds, serverCount, type ShardMemory, shardOf, tags } from './served-store.ts'
import { retired } from './store.ts'
import { type Message, messageHead as head, pushesAsk, tailAt, turnAt } from './store-messages.ts'
import { pushesPerStep, type RateAt, storeRule, storeUpdate, sumPushes } from './store-rule.ts'
import { TurnBook } from './turn-book.ts'
import { upTo } from '../../base/up-to.ts'

/**
 * The server's side of a parameter server between processes. It runs on the service thread of a rank that holds a shard, until every worker
 * has closed. It always waits for one push and one control message per worker. A push is applied on arrival, or kept until there are enough
 * for a sum in rank order.
 */
export function* serveStore(rank: RankEnvironment, job: TrainJob, memory: ShardMemory, rateAt: RateAt): RankTask {
  const { worldSize } = rank
  if (rank.rank >= serverCount(job, worldSize)) return
  const mailbox = rank.mailbox as Communicator
  const kernels = kernelsFor(rank.segment)
  const rule = storeRule(job)
  const layout = shardLayout(job, shardOf(job, rank.rank, worldSize).start, memory.parameters.length)
  const applyRule = storeUpdate(kernels, rule, layout, memory, rateAt)
  const spec = job.program.store as StoreSpec
  const { admission } = spec
  const isSum = !isAsynchronous(job.program)
  const isAnswered = rule.kind === 'elastic' || pushesAsk(job.program)
  const receive = (into: readonly Message[], worker: number, tag: number, phase: string): Request =>
    mailbox.start({ kind: 'recv', into: (into[worker] as Message).values, from: worker, tag }, { phase })
  const nextPush = (worker: number) => receive(memory.inbox, worker, tags.push, 'push')
  const nextWord = (worker: number) => receive(memory.words, worker, tags.word, 'ask')
  const workers = upTo(worldSize)
  const pushes: (Request | undefined)[] = workers.map(nextPush)
  const words: (Request | undefined)[] = workers.map(nextWord)
  /** The last reply to each worker. The server does not wait for it, because one slow link would then delay all workers. */
  const replies: (Request | undefined)[] = []
  /** The number of pushes received from each worker. */
  const taken = new Int32Array(worldSize)
  /** The workers that wait for a reply, and their clocks. */
  const waiting = new Map<number, number>()
  /** The number of updates so far. It is -1 until the first push. */
  let applied = -1
  /** The number of updates since the last push of each worker. */
  const missed = new Int32Array(worldSize)
  const tailSum = new Float32Array(tailLength)
  const book = memory.turns && new TurnBook(job, worldSize, memory.turns)
  let open = 2 * worldSize

  while (open > 0) {
    let [pusher, speaker] = [-1, -1]
    yield rank.until('requests of workers', () => {
      pusher = pushes.findIndex((request) => request?.test() === true)
      if (pusher < 0) speaker = words.findIndex((request, worker) => request?.test() === true && isInOrder(worker))
      return pusher >= 0 || speaker >= 0 || (waiting.size > 0 && isReleased())
    })
    if (pusher >= 0) takePush(pusher)
    else if (speaker >= 0) yield* takeWord(speaker)
    yield* answer()
  }
  for (const reply of replies) if (reply) yield reply

  /**
   * After a stop, a worker must not wait for pushes that never come. If pushes are summed they do come, because all workers stop at the
   * same step.
   */
  function isReleased(): boolean {
    return !isSum && rank.stopRequested()
  }

  /** A control message is handled only after the pushes that were sent before it. */
  function isInOrder(worker: number): boolean {
    return memory.words[worker]?.head[2] === taken[worker]
  }

  function takePush(worker: number): void {
    const { values, head: words } = memory.inbox[worker] as Message
    const [kind, clock] = words as unknown as readonly [number, number]
    pushes[worker] = undefined
    taken[worker]!++
    if (kind === kinds.close) return void open--
    if (applied < 0) applied = isSum ? (memory.clocks[worker] as number) : memory.clocks.reduce((sum, each) => sum + each, 0)
    if (isAnswered) waiting.set(worker, clock)
    // A push that arrives after its step was completed is dropped.
    const isLate = isSum && clock <= applied
    if (!isLate) memory.clocks[worker] = clock
    if (isSum && !isLate) return makeStep(clock)
    if (!isSum) {
      update(values, missed[worker]!)
      for (const other of workers) missed[other] = other === worker ? 0 : missed[other]! + 1
    }
    // With the `elastic` rule, the updated push is the reply, so its buffer stays in use until `answer` has copied it.
    if (rule.kind !== 'elastic') pushes[worker] = nextPush(worker)
  }

  /** Completes the step if enough workers have pushed for it. */
  function makeStep(clock: number): void {
    const taken = workers.filter((worker) => memory.clocks[worker] === clock)
    if (taken.length < pushesPerStep(spec, worldSize)) return
    const gradients = taken.map((worker) => (memory.inbox[worker] as Message).values)
    const sums = gradients.map((values) => values.subarray(tailAt))
    sumPushes(kernels, sums[0] as F32, sums, tail.share, worldSize)
    tailSum.set((sums[0] as F32).subarray(0, tailLength))
    update(gradients[0] as F32, 0)
    // The step counts as done for late workers, too.
    memory.clocks.fill(clock)
    for (const worker of taken) pushes[worker] = nextPush(worker)
  }

  function* takeWord(worker: number): RankTask {
    const [kind, clock] = (memory.words[worker] as Message).head as unknown as readonly [number, number]
    words[worker] = undefined
    if (kind === kinds.close) return void open--
    if (kind === kinds.pull) waiting.set(worker, clock)
    else if (kind === kinds.retire) memory.clocks[worker] = retired
    else if (kind === kinds.turn) yield* sendTurn(worker, clock)
    else yield* snapshot(worker)
    words[worker] = nextWord(worker)
  }

  function* sendTurn(worker: number, clock: number): RankTask {
    const { head: data } = memory.outbox[worker] as Message
    if (replies[worker]) yield replies[worker]
    data.set(book!.turnAt(worker, clock), turnAt)
    replies[worker] = mailbox.start({ kind: 'send', data, to: worker, tag: tags.reply }, { phase: 'ask' })
  }

  function* snapshot(worker: number): RankTask {
    const { snapshot: into, clocks, parameters, slots } = memory
    for (const [index, flat] of [parameters, ...slots].entries()) into.set(flat, index * parameters.length)
    const send = (data: F32 | typeof clocks, tag: number) => mailbox.start({ kind: 'send', data, to: worker, tag }, { phase: 'checkpoint' })
    yield send(into, tags.snapshot)
    // All servers have the same clocks, so only server 0 sends them.
    if (rank.rank === 0) yield send(clocks, tags.clocks)
  }

  /** Replies to every worker that the admission rule allows to continue. */
  function* answer(): RankTask {
    const slowest = memory.clocks.reduce((least, clock) => Math.min(least, clock), retired)
    for (const [worker, clock] of waiting) {
      const isDue = isSum ? clock <= applied : admission.kind !== 'ssp' || clock - slowest <= admission.staleness
      if (!isDue && !isReleased()) continue
      waiting.delete(worker)
      const isSpring = rule.kind === 'elastic' && pushes[worker] === undefined
      const reply = memory.outbox[worker] as Message
      if (replies[worker]) yield replies[worker]
      reply.head[0] = Math.max(0, clock - slowest)
      reply.head[1] = isSum ? applied : clock
      if (book) reply.head.set(book.turnAt(worker, clock), turnAt)
      if (isSum) reply.values.set(tailSum, tailAt)
      reply.values.set(isSpring ? (memory.inbox[worker] as Message).values.subarray(head) : memory.parameters, head)
      replies[worker] = mailbox.start({ kind: 'send', data: reply.values, to: worker, tag: tags.reply }, { phase: 'pull' })
      if (isSpring) pushes[worker] = nextPush(worker)
    }
  }

  function update(message: F32, numMissed: number): void {
    applyRule(message.subarray(head), 0, memory.parameters.length, ++applied, numMissed)
  }
}

/** The parameter layout of one shard. */
function shardLayout(job: TrainJob, start: number, length: number): ParameterLayout {
  const ranges = job.layout.ranges.flatMap((range) => {
    const from = Math.max(range.offset, start)
    const to = Math.min(range.offset + range.length, start + length)
    return from < to ? [{ ...range, offset: from - start, length: to - from }] : []
  })
  return { ranges, length, wholeLength: length, buckets: [{ start: 0, end: length }] }
}
