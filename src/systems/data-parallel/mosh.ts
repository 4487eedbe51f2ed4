import { Batches } from '../../data/batches.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import { GridAverage } from '../../train/roles/grid-average.ts'
import { goOn, learned } from '../../train/roles/learned.ts'
import { learningIn, type LearningMemory, layOutLearning, LocalTraining } from '../../train/roles/local-training.ts'
import type { RoleShape, Site, Task } from '../../train/roles/role.ts'
import { runSeconds } from '../../train/job/virtual-costs.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Moshpit SGD: peers train alone and average in small groups that change with every round, so that nobody waits for all, and who is lost is missed by few.
 *
 *   peer i of the grid M^d, with n_i rows:
 *     round t:   w_i ← τ optimiser steps from w_i
 *                w_i ← Σ n_j·w_j / Σ n_j   over the line of i along axis t mod d
 *     at last:   the same along every axis: the mean of all
 */
export const mosh = defineRoleSystem({
  id: 'mosh',
  title: 'Moshpit SGD',
  family: 'data-parallel',
  module: import.meta.url,
  learns: 'network',
  summary:
    'Peers train alone for τ steps, then average in a small group that changes with every round; the run goes on without those that are lost.',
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
  evaluates: 'the average of rank 0 and its group; at the end that of all',
  bytesPerStep: '2n(1 + s)(M−1)/(M·τ), s slots of the optimiser',
  faultOutcome: 3,
  workloads: ['mlp/waveform', 'mlp/mnist', 'lenet-5/mnist'],
  options: {
    localSteps: option.integer({ default: 8, min: 1, doc: 'τ, steps between two averagings' }),
    axes: option.integer({
      default: 2,
      min: 1,
      doc: 'd, axes of the grid: groups have the d-th root of the workers; 1 puts all into one group',
    }),
  },
  deviations: [
    'Places in the grid are those of the ranks, not drawn anew through a distributed hash table: the place of a lost peer stays empty, and nobody joins.',
    'Parts of the parameters are equal for all members of a group, whatever their links carry.',
    'On mpi and hybrid a lost rank ends the run; it goes on from its last checkpoint.',
  ],
  tuning:
    'Raise localSteps while accuracy at the same number of epochs holds. Raise axes for many workers, or slow links; lower it where the score jumps from one evaluation to the next.',
  metric: { name: 'loss', better: 'lower' },
  mayLose: true,
  outboxBytes: 2 ** 23,
  partition: { kind: 'iid' },
  epochsPerStep: (options, rows) => learningIn(options).batchSize / rows,
  layOut: (shape, allocate): LearningMemory => layOutLearning(learningOf(shape), allocate),
  roles: {
    *peer(site) {
      const { rank, firstStep, maxSteps, options } = site
      const { localSteps: tau, axes } = options
      const { training, step: train, epochOf } = localSteps(site)
      const { network } = training
      goOn(network, site.resumed)
      const { parameters, slots } = network.memory
      const n = site.range.end - site.range.start
      const group = new GridAverage(site, axes, Math.ceil((maxSteps - firstStep) / tau))
      for (let t = 0; t <= group.last; t++) {
        const start = firstStep + t * tau
        const end = Math.min(start + tau, maxSteps)
        const loss = new Float32Array(1)
        for (let step = start; step < end; step++) loss[0] = loss[0] + (yield* train(step)) / (end - start)
        yield* group.average(t, [parameters, ...slots, loss], n)
        if (rank !== 0) continue
        const isJudged = t === group.last || epochOf(end) > epochOf(start)
        site.report(end, loss[0], isJudged ? yield* training.score() : 'later')
        // What is left is the mean of all: it comes with one more round.
        if (!(yield* site.save(() => learned(network)))) yield* group.endWith(t + 1)
      }
      return { state: network.state }
    },
  },
})

/** What is asked for, with this peer's share of the batch. */
function learningOf({ options, worldSize }: Pick<RoleShape, 'options' | 'worldSize'>): ReturnType<typeof learningIn> {
  const learning = learningIn(options)
  return { ...learning, batchSize: Math.ceil(learning.batchSize / worldSize) }
}

/** This peer's network, trained on its own rows. */
function localSteps(site: Site<LearningMemory>) {
  const learning = learningOf(site)
  const { batchSize, optimizer, schedule } = learning
  const training = new LocalTraining(site, site.memory, learning)
  const { start, end } = site.range
  const own = Int32Array.from({ length: end - start }, (_, i) => start + i)
  const batches = new Batches({ rows: [own], globalBatchSize: batchSize, seed: site.seed, lastBatch: 'pad' })
  const epochOf = (step: number): number => Math.floor(step / batches.batchesPerEpoch)
  return {
    training,
    epochOf,
    /** One step on own rows. @returns its loss */
    *step(step: number): Task<number> {
      const { rows, count } = batches.at(epochOf(step), step % batches.batchesPerEpoch)
      const learningRate = learningRateAt(schedule, optimizer.learningRate, step, site.maxSteps)
      site.advance(runSeconds + count * site.secondsPerRow)
      return yield* training.learn(rows.subarray(0, count), { epochs: 1, learningRate, rng: site.rng(0, step) })
    },
  }
}
