/** All-reduces over the link between two hosts. */
import { execFileSync } from 'node:child_process'
import type { RankModule } from '../../src/fabric/launch.ts'

export interface WireJob {
  readonly length: number
  /** A list gives the block lengths for a reduce-scatter and an all-gather. */
  readonly algorithm: 'native' | 'ring' | 'hierarchical' | readonly number[]
  readonly times: number
  /** The link that rank 1 takes down after the first sum. */
  readonly cut?: string
}

export interface WireResult {
  readonly seconds: number
  readonly sum: number
  readonly hostOf: readonly number[]
}

export const rankModule: RankModule<WireJob, WireResult> = {
  prepare: async (job) => ({ sharedBytes: 0, bytesPerRank: 4 * job.length + 4096 }),
  *run(env) {
    const { comm, job } = env
    const data = env.allocate('float32', job.length, 'data').fill(0)
    yield comm.start({ kind: 'barrier' }, { waitsAtOnce: true })
    const started = env.now()
    for (let turn = 0; turn < job.times; turn++) {
      data.fill(env.rank + 1)
      if (typeof job.algorithm === 'string')
        yield comm.start({ kind: 'allReduce', data, op: 'sum', algorithm: job.algorithm }, { waitsAtOnce: true })
      else {
        const lengths = job.algorithm
        const block = new Float32Array(lengths[env.rank] as number)
        yield comm.start({ kind: 'reduceScatter', data, into: block, op: 'sum', lengths }, { waitsAtOnce: true })
        yield comm.start({ kind: 'allGather', data: block, into: data, lengths }, { waitsAtOnce: true })
      }
      if (job.cut !== undefined && env.rank === 1 && turn === 0) execFileSync('ip', ['link', 'set', job.cut, 'down'])
    }
    return {
      seconds: env.now() - started,
      sum: data[job.length - 1] as number,
      hostOf: comm.hostOf,
    }
  },
}
