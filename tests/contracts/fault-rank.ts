/** A worker that reports its process id and sums in a loop. Its control thread saves when another worker is lost. */
import { writeFileSync } from 'node:fs'
import type { RankModule } from '../../src/fabric/launch.ts'

export interface FaultJob {
  readonly steps: number
  /** Whether the workers stop on request, as a Program does. */
  readonly stoppable?: boolean
  readonly pauseMs?: number
  /** The rank whose `prepare` throws. */
  readonly badPrepare?: number
  /** The rank whose `prepare` never finishes. */
  readonly endlessPrepare?: number
  /** The rank that enters an endless loop. */
  readonly endless?: number
  /** Whether the workers synchronise through shared memory instead of a collective. */
  readonly meet?: boolean
  /** How long `onPeerLost` blocks its thread, in ms. */
  readonly savingMs?: number
  /** The folder in which each process writes a file if the driver is lost. */
  readonly folder?: string
}

export const rankModule: RankModule<FaultJob, number> = {
  prepare: async (job, process) => {
    if (job.badPrepare !== undefined && process.ranks.includes(job.badPrepare)) throw new Error('no data here')
    if (job.endlessPrepare !== undefined && process.ranks.includes(job.endlessPrepare)) await new Promise(() => {})
    return { sharedBytes: 4096, bytesPerRank: 65536 }
  },
  *run(env) {
    env.emit({ pid: process.pid, rank: env.rank })
    const data = env.allocate('float32', 1000, 'sum')
    const wishes = env.allocate('int32', 1, 'wishes')
    const arrived = env.segment.shared(env.segment.handleOf(env.shared('int32', 1, 'arrived')))
    let step = 0
    for (; step < env.job.steps; step++) {
      data.fill(1)
      while (env.rank === env.job.endless && step === 3) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
      env.status(`step ${step + 1}`, step)
      if (env.job.meet === true) {
        Atomics.add(arrived, 0, 1)
        env.ring()
        yield env.until('all ranks', () => Atomics.load(arrived, 0) >= (step + 1) * env.worldSize)
      } else yield env.comm.start({ kind: 'allReduce', data, op: 'sum' }, { waitsAtOnce: true })
      env.committing(true)
      env.committing(false)
      if (env.job.stoppable !== true) continue
      wishes[0] = env.stopRequested() ? 1 : 0
      yield env.comm.start({ kind: 'allReduce', data: wishes, op: 'max' }, { waitsAtOnce: true })
      if (wishes[0] === 1) break
      if (env.rank === 0 && step === 0) env.emit({ stepping: true })
      if (env.job.pauseMs !== undefined) yield new Promise((resolve) => setTimeout(resolve, env.job.pauseMs))
    }
    return step
  },
  onPeerLost: async (job, process, error) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, job.savingMs ?? 0)
    if (process.isDriverLost && job.folder) for (const rank of process.ranks) writeFileSync(`${job.folder}/${rank}`, '')
    process.emit({ saved: process.ranks, lost: error.details['ranks'], steps: process.steps, handles: Object.keys(process.handles) })
  },
}
