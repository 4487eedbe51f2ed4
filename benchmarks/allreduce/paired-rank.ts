/** The job of one MPI process: it alternates between short batches of tutti's all-reduce, of bare calls from JavaScript and of a loop in C. */
import { createRequire } from 'node:module'
import type Koffi from 'koffi'
import type { RankModule, RankTask } from '../../dist/fabric/index.js'

export interface PairedJob {
  readonly length: number
  readonly batches: number
  /** The compiled `peers/loop.c`. */
  readonly library: string
  /** A file from which the package koffi can be found. */
  readonly origin: string
}

/** Microseconds per call, by batch. */
export interface PairedTimes {
  readonly ours: number[]
  readonly bare: number[]
  readonly peer: number[]
}

const iterations = 500

export const rankModule: RankModule<PairedJob, PairedTimes> = {
  prepare: async ({ length }) => ({ sharedBytes: 4096, bytesPerRank: 4 * length + 4096 }),
  *run(rank): RankTask<PairedTimes> {
    const { comm, job } = rank
    const data = rank.allocate('float32', job.length, 'data').fill(0)
    const koffi = createRequire(job.origin)('koffi') as typeof Koffi
    const library = koffi.load(job.library)
    const loop = library.func('void loop(void *, int, int)')
    const allReduce = library.func('int MPI_Allreduce(void *, void *, int, void *, void *, void *)')
    const [type, sum, world] = ['ompi_mpi_float', 'ompi_mpi_op_sum', 'ompi_mpi_comm_world'].map((name): unknown => library.symbol(name))
    const [inPlace, address] = [1n, koffi.address(data)]
    const timed = (batch: () => void): number => {
      const started = performance.now()
      batch()
      return ((performance.now() - started) / iterations) * 1000
    }
    const ours = (): void => {
      for (let i = 0; i < iterations; i++) comm.run({ kind: 'allReduce', data, op: 'sum' })
    }
    const bare = (): void => {
      for (let i = 0; i < iterations; i++) allReduce(inPlace, address, data.length, type, sum, world)
    }
    const peer = (): void => loop(data, data.length, iterations)
    yield comm.agree('allreduce benchmark')
    const times: PairedTimes = { ours: [], bare: [], peer: [] }
    for (let batch = 0; batch < job.batches; batch++) {
      times.ours.push(timed(ours))
      times.bare.push(timed(bare))
      times.peer.push(timed(peer))
    }
    return times
  },
}
