/** A task pool whose workers may be lost. Rank 0 hands out numbers, and the workers return their squares. */
import { lostTag } from '../../src/fabric/communicator.ts'
import type { RankModule } from '../../src/fabric/launch.ts'

export interface LossesJob {
  readonly tasks: number
  /** The rank that gets three tasks before the others get any. */
  readonly victim?: number
  /** How the victim fails in its third task. */
  readonly way?: 'throw' | 'exit' | 'stuck'
  /** Whether rank 0 waits for a message that is never sent. */
  readonly forgets?: boolean
  /** How long the first task takes, in ms. */
  readonly longMs?: number
}

/** The sum of the squares, and the workers that rank 0 saw as lost. */
export interface LossesResult {
  readonly sum: number
  readonly lost: readonly number[]
}

const tags = { ready: 1, task: 2, end: 3, never: 4 }

export const rankModule: RankModule<LossesJob, LossesResult | undefined> = {
  prepare: async () => ({ sharedBytes: 0, bytesPerRank: 4096 }),
  *run(env) {
    const { job, rank } = env
    const post = env.comm.openPost(env.allocate('uint8', 2048, 'outbox'))
    const words = (...values: number[]) => new Uint8Array(Float64Array.from(values).buffer)
    if (rank !== 0) {
      yield post.send(0, tags.ready, words())
      for (let done = 0; ; done++) {
        yield post.arrival([tags.task, tags.end], 0)
        const { tag, bytes } = post.take([tags.task, tags.end], 0) ?? { tag: -1, bytes: words() }
        if (tag !== tags.task) break
        if (rank === job.victim && done === 2) {
          if (job.way === 'exit') process.exit(0)
          if (job.way === 'throw') throw new Error('out of ideas')
          while (job.way === 'stuck') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
        }
        const value = new Float64Array(bytes.slice().buffer)[0] as number
        if (value === 0 && job.longMs !== undefined) yield new Promise((resolve) => setTimeout(resolve, job.longMs))
        yield post.send(0, tags.ready, words(value, value * value))
      }
      yield post.leave()
      return undefined
    }
    if (job.forgets === true) yield post.arrival(tags.never)
    const waiting = Array.from({ length: job.tasks }, (_, task) => task)
    const given = new Map<number, number>()
    const idle: number[] = []
    const lost: number[] = []
    let sum = 0
    let first = job.victim === undefined ? 0 : 3
    while (waiting.length > 0 || given.size > 0) {
      yield post.arrival([tags.ready, lostTag])
      const { from, tag, bytes } = post.take([tags.ready, lostTag]) ?? { from: -1, tag: -1, bytes: words() }
      const last = given.get(from)
      given.delete(from)
      if (tag === lostTag) {
        lost.push(from)
        if (last !== undefined) waiting.unshift(last)
      } else {
        idle.push(from)
        if (bytes.length > 0) sum += new Float64Array(bytes.slice().buffer)[1] as number
      }
      while (waiting.length > 0) {
        const at = first > 0 ? idle.indexOf(job.victim as number) : idle.length - 1
        if (at < 0) break
        const [to] = idle.splice(at, 1) as [number]
        const task = waiting.shift() as number
        first--
        given.set(to, task)
        yield post.send(to, tags.task, words(task))
      }
    }
    for (let to = 1; to < env.worldSize; to++) yield post.send(to, tags.end, words())
    yield post.leave()
    return { sum, lost }
  },
}
