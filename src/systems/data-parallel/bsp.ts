import { applyUpdate, computeGradients, sumGradients, trainingProgram } from '../../engine/program/parts.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './parts/all-reduce-option.ts'
import { synchronous } from './parts/metadata.ts'
import { serverProgram } from './parts/server-program.ts'

/**
 * Use this system first if the model fits into the memory of one worker. It is standard data parallelism, like DistributedDataParallel in
 * PyTorch.
 *
 *   g_i = Σ_{x in batch_i} w_x·∇l(w, x) / B        a partial sum, so uneven slices need no weights
 *   g   = Σ_i g_i                                  by all-reduce, or on the parameter server
 *   w   = opt(w, g)                                on every worker, or once on the server
 */
export const bsp = defineSystem({
  ...synchronous,
  id: 'bsp',
  title: 'Bulk synchronous parallel SGD',
  summary: 'All workers sum their gradients before every update. The result equals serial SGD with the same global batch.',
  reference: { authors: 'Valiant', title: 'A bridging model for parallel computation', venue: 'Communications of the ACM', year: 1990 },
  reveals: 'sums',
  rung: '1e-5',
  bytesPerStep: '2n(p−1)/p with a ring; 2n to and from a parameter server; less with large embedding tables',
  deviations: [],
  tuning:
    'If “communicate” takes more than a fifth of a step, raise `globalBatchSize` and the learning rate. Set `allReduce` to `tree` for small models on many hosts, and to `ring` for large models.',
  options: {
    allReduce: allReduceOption,
    aggregate: option.choice(['all-reduce', 'parameter-server'], { default: 'all-reduce', doc: 'how the gradients are summed' }),
    servers: option.integer({ default: 0, min: 0, doc: 'shards of the parameter server; 0: one per worker' }),
  },
  build(context, { allReduce, aggregate, servers }) {
    if (aggregate === 'parameter-server')
      return serverProgram(context, { shards: servers || context.worldSize, admission: { kind: 'bsp' } })
    const algorithm = chooseAllReduce(allReduce, context.reproducible)
    return trainingProgram(context, { evaluates: 'replica' }, ...computeGradients(), ...sumGradients(algorithm), ...applyUpdate())
  },
})
