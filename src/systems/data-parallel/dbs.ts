import { applyUpdate, sumGradients, trainingProgram } from '../../train/program/parts.ts'
import { every, type Instruction } from '../../train/program/program.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './all-reduce-option.ts'

/**
 * Dynamic batch size: who computes faster gets more rows of every global batch, which stays as large, so all ranks are done at the same time.
 *
 *   v_i = rows / seconds of computing                  of rank i, without waiting
 *   b_i = B·v_i / Σ_j v_j                              in whole portions of B
 *   g   = Σ_i Σ_{x in b_i} ∇l(w, x) / B                partial sums: uneven shares need no weights
 */
export const dbs = defineSystem({
  id: 'dbs',
  title: 'Dynamic batch size',
  family: 'data-parallel',
  summary: 'Ranks share every global batch by how fast they compute; equal to serial SGD with the same global batch.',
  reference: {
    authors: 'Ye, Zhou, Shi, Sun, Lv',
    title: 'DBS: Dynamic Batch Size For Distributed Deep Neural Network Training',
    venue: 'arXiv',
    year: 2020,
    url: 'https://arxiv.org/abs/2007.11831',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share',
  bytesPerStep: '2n(p−1)/p (ring), and 8 bytes a rank whenever speeds are told',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'Shares are whole portions of the global batch, one after another and added up, because compiled graphs have a fixed number of rows; the paper changes the batch size itself.',
    'Speeds are told every few steps instead of after every epoch: that costs 8 bytes a rank.',
    'Who computes what follows from measured times: on real clocks two runs differ in their last bits, also with `reproducible`.',
  ],
  tuning:
    'Raise `portions` when ranks still wait for a slow one (“wait” in the report); lower it when “compute” takes longer than with bsp: portions of fewer than about 16 rows are slow.',
  options: {
    portions: option.integer({ default: 4, min: 1, doc: 'portions of the global batch for each rank, were all as fast' }),
    period: option.integer({ default: 20, min: 1, doc: 'steps between two looks at how fast ranks are' }),
    allReduce: allReduceOption,
  },
  build(context, { portions, period, allReduce }) {
    const { worldSize, reproducible } = context
    const of = worldSize * portions
    const further = (_: unknown, n: number): Instruction => {
      const portion = worldSize + n
      return {
        loop: 'taken',
        portion,
        body: [
          { do: 'batch', part: portion, of },
          { do: 'gradients', adds: true },
        ],
      }
    }
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial' },
      // The first portions are one for each rank.
      { do: 'batch', of },
      { do: 'gradients' },
      ...Array.from({ length: of - worldSize }, further),
      ...sumGradients(chooseAllReduce(allReduce, reproducible)),
      ...applyUpdate(),
      every(period, { do: 'deal', portions: of }),
    )
  },
})
