import { defineSystem, option } from '../define.ts'
import { serverProgram, withServer } from './parts/server-program.ts'

/**
 * Use this system if workers are slow from time to time, and you want a bound on the staleness of gradients.
 *
 *   worker i at step c:   u = −η·g_i(w~);  INC(w, u);  clock_i = c + 1
 *                         read w~ once  clock_i − min_j clock_j ≤ s
 */
export const ssp = defineSystem({
  ...withServer,
  id: 'ssp',
  title: 'Stale synchronous parallel',
  summary: 'A parameter server whose workers may run at most s steps ahead of the slowest worker.',
  reference: {
    authors: 'Ho, Cipar, Cui, Lee, Kim, Gibbons, Gibson, Ganger, Xing',
    title: 'More Effective Distributed ML via a Stale Synchronous Parallel Parameter Server',
    venue: 'NIPS',
    year: 2013,
    place: 'section 3',
  },
  repeats: 'no, because gradients arrive in any order',
  maxStaleness: 's steps',
  evaluates: 'the parameters that rank 0 last read from the server',
  bytesPerStep: '2n to and from the server',
  formulas: { bytesPerStep: ({ n }) => 2 * n, maxStaleness: ({ options }) => options['staleness'] as number },
  deviations: [
    'Every pull reads the whole model. In the paper, a cache on each worker avoids pulls of rows that are fresh enough.',
    'With s = 0, a read must not see newer updates either, so pushes wait until their step is complete. This equals `bsp`.',
  ],
  tuning:
    'Raise `staleness` if workers wait for a slow one (“wait” in the report). Lower it if accuracy after the same number of epochs falls. A worker that is always slow sets the pace with any bound, so use `asp` then.',
  options: {
    staleness: option.integer({ default: 3, min: 0, doc: 's, maximum number of steps by which the fastest worker may lead the slowest' }),
    servers: option.integer({ default: 0, min: 0, doc: 'shards of the parameter server; 0: one per worker' }),
  },
  build(context, { staleness, servers }) {
    const shards = servers || context.worldSize
    return serverProgram(context, { shards, admission: staleness === 0 ? { kind: 'bsp' } : { kind: 'ssp', staleness } })
  },
})
