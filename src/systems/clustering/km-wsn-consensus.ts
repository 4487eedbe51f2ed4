import { layOutMeans, PeerMeans } from './parts/peer-means.ts'
import { Consensus } from '../../engine/roles/consensus.ts'
import { overlay } from '../../engine/program/overlay.ts'
import { defineInput, defineRoleSystem, option } from '../define.ts'
import { electCentres, layOutElection } from './parts/elect-centres.ts'
import type { CentresInput } from './parts/local-means.ts'
import { links, peerSystem } from './parts/clustering-system.ts'

/**
 * Use this system for k-means in a sensor network, where workers reach only their neighbours but must agree on the centres.
 *
 *   seeding   e_i = −ln U / D_i² for every row (D = 1 for the first centre);  the row with the least e is the next centre
 *             this samples a row with probability proportional to D², by min-consensus, k times
 *   repeat    z_i ← [sums | counts | inertia] of the local rows at the centres
 *             z ← average over all workers, by repeated weighted averages with neighbours
 *             m_c ← sums_c / counts_c                                      the number of workers cancels
 *   until     no centre moves more than γ on any worker, by max-consensus
 */
export const kmWsnConsensus = defineRoleSystem({
  ...peerSystem,
  id: 'km-wsn-consensus',
  title: 'K-means by average consensus',
  module: import.meta.url,
  summary: 'K-means by repeated averaging between neighbours. All workers end with the same centres as centralised k-means.',
  reference: {
    authors: 'Qin, Fu, Gao, Zheng',
    title: 'Distributed k-Means Algorithm and Fuzzy c-Means Algorithm for Sensor Networks Based on Multiagent Consensus Theory',
    venue: 'IEEE Transactions on Cybernetics 47',
    year: 2017,
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the inertia of all rows, by consensus',
  bytesPerStep: 'q·deg·8(k(d+1)+1) for q rounds of averaging, plus twice as much to detect agreement',
  deviations: ['Links are undirected. The paper also treats directed networks.'],
  tuning: 'Raise `epsilon` to save rounds of averaging. Workers may then disagree about rows that lie between two clusters.',
  options: {
    k: option.integer({ default: 8, min: 1, doc: 'k, number of clusters' }),
    tolerance: option.number({ default: 1e-3, min: 0, doc: 'γ, stop when no centre moves farther than this' }),
    epsilon: option.number({ default: 1e-6, min: 1e-12, doc: 'ε, relative difference below which workers agree on an average' }),
    links,
  },
  input: defineInput<CentresInput>(),
  layOut: (shape, allocate) => ({ ...layOutMeans(shape, allocate), ...layOutElection(shape.ownRows, allocate) }),
  roles: {
    *sensor(site) {
      const { options, rank, worldSize } = site
      const random = site.rng(1)
      const means = new PeerMeans(site)
      const all = new Consensus(site, overlay(options.links, worldSize, site.seed))

      if (site.resumed || site.input.initialCenters) means.centres.set(means.start)
      else yield* electCentres(site, all, means, 'k-means++', () => random.uniform())
      for (let step = site.firstStep; step < site.maxSteps; step++) {
        const z = means.assign()
        yield* all.average(z, options.epsilon)
        // Rounding to float32 removes the remaining differences, which could make workers assign borderline rows differently.
        const moved = means.move(z.map(Math.fround))
        if (rank === 0) site.report(step + 1, means.inertia(z))
        const end = Float64Array.of(moved, Number(rank === 0 && site.stopRequested()))
        yield* all.max(end)
        site.endIf(end[0] < options.tolerance)
        if (rank === 0) yield* site.save(() => means.state)
        if (end[0] < options.tolerance || end[1] === 1) break
      }
      return means.result()
    },
  },
})
