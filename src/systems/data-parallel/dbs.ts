import { applyUpdate, sumGradients, trainingProgram } from '../../engine/program/parts.ts'
import { every, type Instruction } from '../../engine/program/program.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './parts/all-reduce-option.ts'
import { synchronous } from './parts/metadata.ts'

/**
 * Use this system if some workers are always slower than others, for example on different machines.
 *
 * The size B of the global batch stays the same. Its rows are assigned so that all workers finish at the same time.
 *
 *   v_i = rows / seconds of computing                  speed of worker i, without waiting
 *   b_i = B·v_i / Σ_j v_j                              rounded to whole micro-batches
 *   g   = Σ_i Σ_{x in b_i} ∇l(w, x) / B                partial sums, so uneven batches need no weights
 */
export const dbs = defineSystem({
  ...synchronous,
  id: 'dbs',
  title: 'Dynamic batch size',
  summary: 'Faster workers get more rows of each global batch. The result equals serial SGD with the same global batch.',
  reference: {
    authors: 'Ye, Zhou, Shi, Sun, Lv',
    title: 'DBS: Dynamic Batch Size For Distributed Deep Neural Network Training',
    venue: 'arXiv',
    year: 2020,
    url: 'https://arxiv.org/abs/2007.11831',
  },
  isFromAbstract: true,
  rung: '1e-5',
  repeats: 'no, the last bits differ, because measured times decide the assignment of rows',
  bytesPerStep: '2n(p−1)/p with a ring, plus 8 bytes per worker whenever speeds are exchanged',
  deviations: [
    'Compiled graphs have a fixed number of rows, so a worker gets whole micro-batches and accumulates their gradients. The paper changes the batch size itself.',
    'Workers exchange their speeds every few steps instead of after every epoch. This costs 8 bytes per worker.',
    'The assignment of rows depends on measured times. On real clocks, two runs therefore differ in their last bits, even with `reproducible`.',
  ],
  tuning:
    'Raise `portions` if workers still wait for a slow one (“wait” in the report). Lower it if “compute” takes longer than with `bsp`, because micro-batches of fewer than about 16 rows are slow.',
  options: {
    portions: option.integer({ default: 4, min: 1, doc: 'micro-batches per worker if all workers are equally fast' }),
    period: option.integer({ default: 20, min: 1, doc: 'steps between two measurements of the speeds' }),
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
      // Every worker computes at least one micro-batch.
      { do: 'batch', of },
      { do: 'gradients' },
      ...Array.from({ length: of - worldSize }, further),
      ...sumGradients(chooseAllReduce(allReduce, reproducible)),
      ...applyUpdate(),
      every(period, { do: 'deal', portions: of }),
    )
  },
})
