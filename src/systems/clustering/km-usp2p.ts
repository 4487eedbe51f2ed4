import { layOutMeans, PeerMeans } from './parts/peer-means.ts'
import { overlay } from '../../engine/program/overlay.ts'
import { rankTree } from '../../engine/roles/rank-tree.ts'
import type { Task } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option } from '../define.ts'
import { links, peerSystem } from './parts/clustering-system.ts'
import { addTo } from '../shared/vectors.ts'

const messages = defineMessages({
  walk: { left: 'float64' },
  here: {},
  // The receiver is the first of `peers`, and asks the others. `walks` has the number of walks that ended at each.
  centres: { peers: 'int32[]', walks: 'int32[]', centres: 'float32[]' },
  received: {},
  sums: { sums: 'float64[]' },
  end: { centres: 'float32[]' },
})

/**
 * Use this system for k-means in a large peer-to-peer network, where asking every worker would be too expensive.
 *
 *   repeat:  s random walks of L steps start at rank 0
 *              at worker i, a walk moves to a neighbour j with probability min(1, deg_i/deg_j), or stays
 *            the workers where the walks end get the centres, and reply with the sums and counts of their rows
 *            centres ← Σ sums / Σ counts
 *   until the centres move less than γ;  then all workers get them
 */
export const kmUsp2p = defineRoleSystem({
  ...peerSystem,
  id: 'km-usp2p',
  title: 'K-means with uniformly sampled peers',
  module: import.meta.url,
  summary: 'K-means in which one worker asks a random sample of all workers in each iteration.',
  reference: {
    authors: 'Datta, Giannella, Kargupta',
    title: 'Approximate distributed K-means clustering over a peer-to-peer network',
    venue: 'IEEE Transactions on Knowledge and Data Engineering 21',
    year: 2009,
    place: 'USP2P',
  },
  isFromAbstract: true,
  rung: 'metric',
  repeats: 'no, because random walks arrive in any order',
  evaluates: 'the inertia of all rows, estimated from the sampled workers',
  bytesPerStep: '(8sL + q·(4kd + 8(k(d+1)+1))) / p, if the walks end at q other workers',
  deviations: [
    'The length of a walk is 10·ln N; the paper estimates it from the network.',
    'A worker at which several walks end replies once, with that weight. The sampled workers pass on the centres and add their sums in a binary tree.',
  ],
  tuning: 'Raise `sample` if the inertia jumps from step to step. Communication grows with it.',
  options: {
    k: option.integer({ default: 8, min: 1, doc: 'k, number of clusters' }),
    tolerance: option.number({
      default: 0.1,
      min: 0,
      doc: 'γ, stop when no centre moves farther than this; sampling noise always moves the centres a little',
    }),
    sample: option.integer({ default: 50, min: 1, doc: 's, number of random walks per iteration' }),
    links,
  },
  layOut: layOutMeans,
  roles: {
    *peer(site) {
      const { rank, worldSize, options, maxSteps, firstStep } = site
      const { send, receive } = messages.on(site)
      const means = new PeerMeans(site)
      const network = overlay(options.links, worldSize, site.seed)
      const random = site.rng(2)
      const length = worldSize === 1 ? 0 : Math.ceil(10 * Math.log(worldSize))
      const degree = (peer: number): number => network[peer].length

      /** Continues a walk until it leaves this worker or ends. A walk rarely moves to a neighbour with many more links. */
      function walk(left: number): Task {
        for (; left > 0; left--) {
          const to = network[rank][random.integer(degree(rank))]
          if (random.uniform() < degree(rank) / degree(to)) return send(to, 'walk', { left: left - 1 })
        }
        return send(0, 'here')
      }

      /** The number of walks that end at each worker. No worker computes meanwhile, because it would hold up the walks. */
      function* sample(): Task<Map<number, number>> {
        const ends = new Map([[0, 0]])
        for (let n = 0; n < options.sample; n++) yield* walk(length)
        for (let missing = options.sample; missing > 0;) {
          const message = yield* receive(['walk', 'here'])
          if (message.kind === 'walk') yield* walk(message.left)
          else {
            ends.set(message.from, (ends.get(message.from) ?? 0) + 1)
            missing--
          }
        }
        return ends
      }

      /** The weighted sums of `peers`, whose first is this worker. It gives each half of the others to the first of that half. */
      function* sumsOf(peers: Int32Array, walks: Int32Array): Task<Float64Array> {
        const middle = Math.ceil(peers.length / 2)
        const part = (start: number, end?: number) => ({ peers: peers.subarray(start, end), walks: walks.subarray(start, end) })
        const halves = [part(1, middle), part(middle)].filter((half) => half.peers.length > 0)
        for (const half of halves) yield* send(half.peers[0], 'centres', { ...half, centres: means.centres })
        // A long message advances only while its sender waits.
        for (const half of halves) yield* receive('received', half.peers[0])
        const sums = walks[0] > 0 ? means.assign().map((sum) => walks[0] * sum) : new Float64Array(options.k * (site.width + 1) + 1)
        for (const half of halves) addTo(sums, (yield* receive('sums', half.peers[0])).sums)
        return sums
      }

      function* lead(): Task {
        means.centres.set(means.start)
        for (let step = firstStep + 1, goesOn = step <= maxSteps; goesOn; step++) {
          const ends = yield* sample()
          const sums = yield* sumsOf(Int32Array.from(ends.keys()), Int32Array.from(ends.values()))
          const moved = means.move(sums)
          site.report(step, means.inertia(sums))
          goesOn = (yield* site.save(() => means.state)) && moved >= options.tolerance
        }
      }

      function* answer(): Task {
        for (;;) {
          const message = yield* receive(['walk', 'centres', 'end'])
          if (message.kind === 'walk') {
            yield* walk(message.left)
            continue
          }
          means.centres.set(message.centres)
          yield* send(message.from, 'received')
          if (message.kind === 'end') return
          yield* send(message.from, 'sums', { sums: yield* sumsOf(message.peers, message.walks) })
        }
      }

      yield* rank === 0 ? lead() : answer()
      const children = rankTree(site, 2).children.map(({ start }) => start)
      for (const child of children) yield* send(child, 'end', { centres: means.centres })
      for (const child of children) yield* receive('received', child)
      return means.result()
    },
  },
})
