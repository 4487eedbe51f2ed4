import { knownCentres, layOutLocalMeans, LocalMeans } from './parts/local-means.ts'
import { u } from '../../base/rng.ts'
import { overlay } from '../../engine/program/overlay.ts'
import { Consensus } from '../../engine/roles/consensus.ts'
import { defineRoleSystem, option } from '../define.ts'
import { electCentres, layOutElection } from './parts/elect-centres.ts'
import { links, meansOptions, peerSystem } from './parts/clustering-system.ts'

/** The random stream of the election. */
const electionStream = 5

/**
 * Use this system for k-means in a sensor network, if every worker must end with exactly the same centres. A worker may have a single row,
 * and the members of a cluster need not be neighbours.
 *
 *   seeding   elect k rows as centres                                      min-consensus, k times
 *   repeat    z_i ← (x_i, 1) for the nearest centre, (0, 0) for the others summed over the rows of the worker
 *             z_i ← average over all workers                               workers outside a cluster connect its scattered parts
 *             z ← z_i of the lowest i                                      min-consensus, so that all workers have the same bits
 *             m_c ← Σ_c x / count_c                                        the number of workers cancels
 *   until     the centres have settled                                     all workers find this in the same step
 */
export const kmOliva = defineRoleSystem({
  ...peerSystem,
  id: 'km-oliva',
  title: 'K-means by max-consensus and average consensus',
  module: import.meta.url,
  summary: 'Neighbours average the sums of each cluster, and then spread one result. All workers get identical centres.',
  reference: { authors: 'Oliva, Setola, Hadjicostis', title: 'Distributed k-means algorithm', venue: 'arXiv 1312.4176', year: 2013 },
  isFromAbstract: true,
  rung: '1e-5',
  evaluates: 'the inertia of all rows, by consensus',
  bytesPerStep: '8·deg·(q(3L+2) + D(L+4)) with L = k(d+1)+1, for deg neighbours, diameter D and q rounds of averaging',
  deviations: [
    'The order of the phases is our reading of the abstract. Averages run over the whole network until `epsilon` is reached, not in a finite number of rounds.',
    'A worker may have many rows. With one row per worker, each worker is a sensor of the paper.',
    'By default, the election follows k-means++. Set `seeding` to `random` to give every row the same chance.',
    'An empty cluster keeps its centre.',
  ],
  tuning: 'The rounds of averaging grow with the square of the diameter. Choose denser `links`, or raise `epsilon`, if they take too long.',
  options: {
    ...meansOptions,
    seeding: option.choice(['k-means++', 'random'], { default: 'k-means++', doc: 'how the initial centres are elected' }),
    epsilon: option.number({ default: 1e-10, min: 1e-12, doc: 'ε, relative difference below which the averaging ends' }),
    links,
  },
  layOut: (shape, allocate) => ({
    ...layOutLocalMeans({ ...shape, rows: shape.ownRows }, shape.options.k, allocate),
    ...layOutElection(shape.ownRows, allocate),
  }),
  roles: {
    *sensor(site) {
      const { data, range, options, rank, worldSize, seed, resumed } = site
      const means = new LocalMeans(site, site.memory, options.k)
      const all = new Consensus(site, overlay(options.links, worldSize, seed))

      const known = knownCentres(resumed, site.input)
      if (known) means.startAt(known)
      else yield* electCentres(site, all, means, options.seeding, (row, c) => u(seed, electionStream, (data.firstRow ?? 0) + row, c))

      let isSettled = resumed?.['settled']?.values[0] === 1
      const saved = () => ({ ...means.state, settled: { shape: [1], values: Uint8Array.of(Number(isSettled)) } })
      const entry = new Float64Array(2 + options.k * (data.width + 1)) // [i | z_i]
      const z = entry.subarray(1)
      const stop = new Float64Array(1)
      for (let step = site.firstStep + 1; step <= site.maxSteps && !isSettled && stop[0] === 0; step++) {
        entry[0] = rank
        z.set(means.assign(range))
        yield* all.average(z, options.epsilon)
        yield* all.least(entry)
        isSettled = means.settle(z, options.tol)
        if (rank === 0) {
          site.report(step, worldSize * z[z.length - 1])
          stop[0] = (yield* site.save(saved)) ? 0 : 1
        }
        yield* all.max(stop)
      }

      const inertia = means.assign(range).slice(-1)
      yield* all.average(inertia, options.epsilon)
      site.evaluate(worldSize * inertia[0])
      return { state: means.state, ofRows: { labels: means.labels } }
    },
  },
})
