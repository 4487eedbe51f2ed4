/**
 * Workers with service threads. The workers sum among themselves while the services do the same. Each worker synchronises with its service
 * in shared memory. On fabrics with processes, each worker also queries all services through the mailbox.
 */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Request } from '../../src/fabric/communicator.ts'
import type { RankEnvironment, RankModule, RankTask } from '../../src/fabric/launch.ts'

const rounds = 50
const askTag = 1
const answerTag = 2

/** The result of a worker. */
export interface ServiceResult {
  readonly ranksSum: number
  readonly servicesSum: number
  readonly answers: readonly number[]
}

export interface ServiceJob {
  /** The services are idle for `ms` after all threads have started. These meet in `folder`, because a slow start must not time out. */
  readonly idle?: { readonly ms: number; readonly folder: string }
}

export const rankModule: RankModule<ServiceJob, ServiceResult> = {
  prepare: async (_job, process) => ({ sharedBytes: 4096 * process.ranks.length, bytesPerRank: 4096, service: true }),

  *run(env) {
    const { comm } = env
    const words = meetingPlace(env)
    const data = env.allocate('float32', 100, 'sum')
    yield leaveServicesIdle(env)
    for (let round = 1; round <= rounds; round++) {
      data.fill(comm.rank + 1)
      Atomics.store(words, 0, round)
      env.ring()
      yield comm.start({ kind: 'allReduce', data, op: 'sum' }, { waitsAtOnce: true })
      yield env.until('the service', () => Atomics.load(words, 1) >= round)
    }
    const answers = env.mailbox === undefined ? [] : yield* ask(env)
    return { ranksSum: data[0] as number, servicesSum: Atomics.load(words, 2), answers }
  },

  *serve(env) {
    const words = meetingPlace(env)
    const data = new Float32Array(37)
    if (env.job.idle) writeFileSync(join(env.job.idle.folder, `service ${env.rank}`), '')
    for (let round = 1; round <= rounds; round++) {
      yield env.until('the rank', () => Atomics.load(words, 0) >= round)
      data.fill(10 * (env.comm.rank + 1))
      yield env.comm.start({ kind: 'allReduce', data, op: 'sum' })
      Atomics.store(words, 2, data[36] as number)
      Atomics.store(words, 1, round)
      env.ring()
    }
    if (env.mailbox !== undefined) yield* answer(env)
  },
}

async function leaveServicesIdle({ job: { idle }, rank, worldSize }: RankEnvironment<ServiceJob>): Promise<void> {
  if (!idle) return
  writeFileSync(join(idle.folder, `worker ${rank}`), '')
  while (readdirSync(idle.folder).length < 2 * worldSize) await setTimeout(20)
  await setTimeout(idle.ms)
}

/** An array that a worker shares with its service: [round of the worker, round of the service, sum of the services]. */
function meetingPlace(env: RankEnvironment<ServiceJob>): Int32Array<SharedArrayBuffer> {
  let own: Int32Array<SharedArrayBuffer> | undefined
  // All workers make the same calls, and each keeps its own array.
  for (let localRank = 0; (localRank + 1) * 4096 <= 4096 * (env.localRank + 1); localRank++) {
    const words = env.shared('int32', 1024, `meeting ${localRank}`)
    own = env.segment.shared(env.segment.handleOf(words))
  }
  return own as Int32Array<SharedArrayBuffer>
}

function* ask(env: RankEnvironment<ServiceJob>): Generator<Request, number[], unknown> {
  const mailbox = env.mailbox as NonNullable<typeof env.mailbox>
  const replies = Array.from({ length: env.worldSize }, () => new Int32Array(1))
  const receiving = replies.map((into, from) => mailbox.start({ kind: 'recv', into, from, tag: answerTag }))
  for (let to = 0; to < env.worldSize; to++) yield mailbox.start({ kind: 'send', data: Int32Array.of(env.rank), to, tag: askTag })
  for (const each of receiving) yield each
  return replies.map((reply) => reply[0] as number)
}

/** Replies once to each worker, with 100 × its own rank + the rank of that worker. */
function* answer(env: RankEnvironment<ServiceJob>): RankTask {
  const mailbox = env.mailbox as NonNullable<typeof env.mailbox>
  const asked = Array.from({ length: env.worldSize }, () => new Int32Array(1))
  const receiving = asked.map((into, from) => mailbox.start({ kind: 'recv', into, from, tag: askTag }))
  for (const [to, each] of receiving.entries()) {
    yield each
    yield mailbox.start({ kind: 'send', data: Int32Array.of(100 * env.rank + (asked[to]?.[0] as number)), to, tag: answerTag })
  }
}
