import { layOutMeans, PeerMeans } from './parts/peer-means.ts'
import { overlay } from '../../engine/program/overlay.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option } from '../define.ts'
import { links, peerSystem } from './parts/clustering-system.ts'
import { addTo } from '../shared/vectors.ts'

const messages = defineMessages({
  walk: { left: 'float64' },
  here: {},
  centres: { centres: 'float32[]' },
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
  summary: 'K-means on one worker, which asks a random sample of the others in each iteration.',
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
  bytesPerStep: 's·(8L + 4kd + 8(k(d+1)+1)) / p',
  deviations: ['The length of a walk is 10·ln N; the paper estimates it from the network.'],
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
      const walk = (left: number): { readonly left: number; readonly to: number } => {
        for (; left > 0; left--) {
          const to = network[rank][random.integer(degree(rank))]
          if (random.uniform() < degree(rank) / degree(to)) return { left: left - 1, to }
        }
        return { left: 0, to: rank }
      }
      let last: { readonly centres: Float32Array; readonly sums: Float64Array } | undefined
      /** With few workers, many walks end at the same one, which then reads its rows only once. */
      const sumsFor = (centres: Float32Array): Float64Array => {
        if (last?.centres.every((value, at) => value === centres[at])) return last.sums
        means.centres.set(centres)
        last = { centres: centres.slice(), sums: means.assign().slice() }
        return last.sums
      }

      if (rank === 0) means.centres.set(means.start)
      let merged: Float64Array | undefined
      let missing = 0
      for (let step = firstStep; ; ) {
        if (rank === 0 && missing === 0) {
          const moved = merged === undefined ? Number.POSITIVE_INFINITY : means.move(merged)
          let goesOn = step < maxSteps
          if (merged) {
            site.report(++step, means.inertia(merged))
            goesOn = yield* site.save(() => means.state)
          }
          if (!goesOn || moved < options.tolerance) {
            for (let peer = 1; peer < worldSize; peer++) yield* send(peer, 'end', { centres: means.centres })
            return means.result()
          }
          merged = undefined
          missing = options.sample
          for (let n = 0; n < options.sample; n++) {
            const { left, to } = walk(length)
            yield* send(to, 'walk', { left })
          }
        }
        const message = yield* receive()
        if (message.kind === 'walk') {
          const { left, to } = walk(message.left)
          if (to === rank) yield* send(0, 'here')
          else yield* send(to, 'walk', { left })
        } else if (message.kind === 'here') yield* send(message.from, 'centres', { centres: means.centres })
        else if (message.kind === 'centres') {
          yield* send(0, 'sums', { sums: sumsFor(message.centres) })
        } else if (message.kind === 'end') {
          means.centres.set(message.centres)
          return means.result()
        } else {
          if (merged) addTo(merged, message.sums)
          else merged = message.sums
          missing--
        }
      }
    },
  },
})
