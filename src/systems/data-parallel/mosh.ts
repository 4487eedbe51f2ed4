import type { F32 } from '../../base/memory/dtype.ts'
import { Batches } from '../../data/rows/batches.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import { GridAverage, splitInto } from '../../engine/roles/grid-average.ts'
import { goOn, learned } from '../../engine/roles/learned.ts'
import { learningIn, type LearningMemory, layOutLearning, LocalTraining, ownLearning } from '../../engine/roles/local-training.ts'
import { trainedPart } from '../../engine/roles/network.ts'
import type { Site, State, Task } from '../../engine/roles/role.ts'
import { runSeconds, updateSeconds } from '../../engine/job/virtual-costs.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Use this system if workers are unreliable. A slow or lost worker affects only its small group.
 *
 *   worker i on a grid of size M^d, with n_i rows:
 *     round t:      w_i ← τ optimiser steps from w_i
 *                   w_i ← Σ n_j·w_j / Σ n_j   over the workers j in line with i along axis t mod d
 *     at the end:   the same along every axis, which gives the mean of all workers
 */
export const mosh = defineRoleSystem({
  id: 'mosh',
  title: 'Moshpit SGD',
  family: 'data-parallel',
  module: import.meta.url,
  learns: 'network',
  summary: 'Workers train for τ steps, then average in small, changing groups. The run continues if workers are lost.',
  reference: {
    authors: 'Ryabinin, Gorbunov, Plokhotnyuk, Pekhimenko',
    title: 'Moshpit SGD: Communication-Efficient Decentralized Training on Heterogeneous Unreliable Devices',
    venue: 'NeurIPS',
    year: 2021,
    url: 'https://arxiv.org/abs/2103.03239',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: 'τ·d steps',
  evaluates: 'the average of the group of rank 0; at the end, the average of all workers',
  bytesPerStep: '2n(1 + s)(M−1)/(M·τ), where s is the number of optimiser states per parameter',
  faultOutcome: 3,
  workloads: ['mlp/waveform', 'mlp/mnist', 'lenet-5/mnist'],
  options: {
    localSteps: option.integer({ default: 8, min: 1, doc: 'τ, steps between two averages' }),
    axes: option.integer({
      default: 2,
      min: 1,
      doc: 'd, axes of the grid; the group size is the d-th root of the number of workers, so 1 gives a single group',
    }),
  },
  deviations: [
    'The rank fixes the position in the grid; the paper reassigns positions with a distributed hash table. The position of a lost worker stays empty, and no new workers join.',
    'All members of a group average equally large parts of the parameters, regardless of their bandwidth.',
    'On `mpi` and `hybrid`, all peers restart from the last checkpoint if one is lost.',
  ],
  tuning:
    'Raise `localSteps` as long as accuracy after the same number of epochs does not fall. Raise `axes` for many workers or slow links. Lower it if the score jumps between evaluations.',
  metric: { name: 'loss', better: 'lower' },
  mayLose: true,
  outboxBytes: 2 ** 23,
  partition: { kind: 'iid' },
  epochsPerStep: (_, rows, input) => learningIn(input).batchSize / rows,
  layOut: (shape, allocate): LearningMemory => layOutLearning(ownLearning(shape), allocate),
  roles: {
    *peer(site) {
      const { rank, firstStep, maxSteps, options } = site
      const { localSteps: tau, axes } = options
      const { training, step: train, epochOf } = localSteps(site)
      const { network } = training
      goOn(network, site.resumed)
      const averaged = [trainedPart(network.memory), ...network.memory.slots]
      const n = site.range.end - site.range.start
      const replica = site.resumed?.[`replica:${rank}`]
      if (replica) splitInto(averaged, replica.values as F32)
      const first = Number(site.resumed?.['rounds:']?.values[0] ?? 0)
      const group = new GridAverage(site, axes, first + Math.ceil((maxSteps - firstStep) / tau))
      const saved = (): State => learned(network)
      for (let t = first; t <= group.last; t++) {
        const start = firstStep + (t - first) * tau
        const end = Math.min(start + tau, maxSteps)
        const loss = new Float32Array(1)
        for (let step = start; step < end; step++) loss[0] = loss[0] + (yield* train(step)) / (end - start)
        yield* group.average(t, [...averaged, loss], n)
        if (rank !== 0) continue
        const isJudged = t === group.last || epochOf(end) > epochOf(start)
        site.report(end, loss[0], isJudged ? yield* training.score() : 'later')
        // One more round averages over all workers before the run stops.
        if (!(yield* site.save(saved, () => gridState(group, t)))) yield* group.endWith(t + 1)
      }
      return { state: network.state }
    },
  },
})

/** The state that a restart after round `t` needs besides the replica of rank 0. */
function* gridState(group: GridAverage, t: number): Task<State> {
  const replicas = Array.from(yield* group.collect(t), ([rank, values]) => [`replica:${rank}`, { shape: [values.length], values }])
  return { ...Object.fromEntries(replicas), 'rounds:': { shape: [1], values: Int32Array.of(t + 1) } }
}

/** Trains this worker's replica on its own rows. */
function localSteps(site: Site<LearningMemory>) {
  const learning = ownLearning(site)
  const { batchSize, optimizer, schedule } = learning
  const training = new LocalTraining(site, site.memory, learning)
  const overhead = runSeconds + training.network.memory.layout.length * updateSeconds(optimizer)
  const { start, end } = site.range
  const own = Int32Array.from({ length: end - start }, (_, i) => start + i)
  const batches = new Batches({ rows: [own], globalBatchSize: batchSize, seed: site.seed, lastBatch: 'pad' })
  const epochOf = (step: number): number => Math.floor(step / batches.batchesPerEpoch)
  return {
    training,
    epochOf,
    /** Takes one step. @returns its loss */
    *step(step: number): Task<number> {
      const { rows, count } = batches.at(epochOf(step), step % batches.batchesPerEpoch)
      const learningRate = learningRateAt(schedule, optimizer.learningRate, step, site.maxSteps)
      site.advance(overhead + count * site.secondsPerRow)
      return yield* training.learn(rows.subarray(0, count), { epochs: 1, learningRate, rng: site.rng(0, step) })
    },
  }
}
