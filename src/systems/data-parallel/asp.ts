import { defineSystem, option } from '../define.ts'
import { freeAdmission, serverProgram, unequalShares, withServer } from './parts/server-program.ts'

/**
 * Use this system if workers differ much in speed, and throughput matters more than reproducible results.
 *
 *   worker:  w~ = pull();  g = ∇l(w~);  push(g)          server, on each push:  w = w − η·g
 */
export const asp = defineSystem({
  ...withServer,
  id: 'asp',
  title: 'Asynchronous SGD',
  summary: 'A parameter server applies each gradient as soon as it arrives. Workers never wait for each other.',
  reference: {
    authors: 'Recht, Ré, Wright, Niu',
    title: 'Hogwild!: A Lock-Free Approach to Parallelizing Stochastic Gradient Descent',
    venue: 'NIPS',
    year: 2011,
  },
  repeats: 'no, because gradients arrive in any order',
  maxStaleness: 'unbounded (about p − 1 with equal speeds)',
  evaluates: 'snapshots of the parameter server',
  bytesPerStep: '2n to and from the server',
  formulas: { bytesPerStep: ({ n }) => 2 * n },
  deviations: [
    'Each shard is locked while it is updated or read. A read is consistent within a shard, but not across shards.',
    unequalShares,
  ],
  tuning: 'If the loss oscillates, lower the learning rate or the momentum, because stale gradients act like additional momentum.',
  options: { servers: option.integer({ default: 0, min: 0, doc: 'shards of the parameter server; 0: one per worker' }) },
  build: (context, { servers }) => serverProgram(context, { shards: servers || context.worldSize, ...freeAdmission(context) }),
})
