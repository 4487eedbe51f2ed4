import { defineSystem, option } from '../define.ts'
import { serverProgram, withServer } from './parts/server-program.ts'

/**
 * Use this system if a few workers are sometimes slow, and you want to avoid stale gradients.
 *
 *   worker:  w, t = pull();  push(g(w), t)               a late worker continues with the newest parameters
 *   server:  at step t, once N gradients for step t have arrived:  w = opt(w, mean of these N);  t = t + 1
 *            gradients for earlier steps are discarded
 */
export const backup = defineSystem({
  ...withServer,
  id: 'backup',
  title: 'Synchronous SGD with backup workers',
  summary: 'Each step uses the first N gradients and discards those of the b slowest workers.',
  reference: {
    authors: 'Chen, Pan, Monga, Bengio, Jozefowicz',
    title: 'Revisiting Distributed Synchronous SGD',
    venue: 'ICLR workshop track',
    year: 2016,
    place: 'algorithms 3 and 4',
    url: 'https://arxiv.org/abs/1604.00981',
  },
  repeats: 'no, because timing decides which gradients are dropped',
  maxStaleness: '0',
  evaluates: 'the model, which is the same on all workers at each evaluation',
  bytesPerStep: '2n to and from the server',
  formulas: { bytesPerStep: ({ n }) => 2 * n, maxStaleness: () => 0 },
  deviations: [
    'Between processes, each shard takes its own first N gradients, as in the paper, so the shards in a checkpoint may be from different steps. Within one process, all shards take the same N.',
    'The global batch is split across all N + b workers. A step learns from the rows of N workers, and the other rows are skipped in that epoch.',
    'Workers synchronise for each evaluation and at the end. There they do wait for the slowest worker.',
    'All workers restart if one is lost. The server of the paper continues with the remaining workers.',
  ],
  tuning:
    'Raise `spare` if workers wait for a slow one (“wait” in the report). Lower it if all are equally fast, because every discarded gradient is wasted work.',
  options: {
    spare: option.integer({
      default: 1,
      min: 0,
      doc: 'b, number of gradients that a step does not wait for; a step always uses at least one',
    }),
    servers: option.integer({ default: 0, min: 0, doc: 'shards of the parameter server; 0: one per worker, or one for two workers' }),
  },
  build(context, { spare, servers }) {
    // With two workers, a second shard would add messages and save no bytes.
    const shards = servers || (context.worldSize > 2 ? context.worldSize : 1)
    return serverProgram(context, { shards, admission: { kind: 'backup', spare } })
  },
})
