import { layOutMeans, PeerMeans } from './parts/peer-means.ts'
import { overlay } from '../../engine/program/overlay.ts'
import type { Task } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option } from '../define.ts'
import { links, peerSystem } from './parts/clustering-system.ts'
import { addTo } from '../shared/vectors.ts'

const messages = defineMessages({
  start: { centres: 'float32[]' },
  poll: { l: 'int32' },
  answer: { sums: 'float64[]' },
  finished: {},
  end: {},
})

/**
 * Use this system for k-means in a peer-to-peer network that has no global synchronisation.
 *
 *   V(l) are the centres in iteration l;  V(1) ← centres of rank 0, passed on from neighbour to neighbour
 *   repeat:  W(l), C(l) ← means and counts of the local rows at V(l);  store them for iteration l
 *            request W_a(l), C_a(l) from every neighbour a: it replies once it has reached l, or has stopped
 *            V(l+1) ← Σ_a C_a·W_a / Σ_a C_a  over the neighbours and the worker itself
 *   until |V(l+1) − V(l)| < γ; then keep replying to requests
 */
export const kmLsp2p = defineRoleSystem({
  ...peerSystem,
  id: 'km-lsp2p',
  title: 'K-means among neighbours',
  module: import.meta.url,
  summary: 'K-means in which each worker exchanges sums with its direct neighbours only.',
  reference: {
    authors: 'Datta, Giannella, Kargupta',
    title: 'Approximate distributed K-means clustering over a peer-to-peer network',
    venue: 'IEEE Transactions on Knowledge and Data Engineering 21',
    year: 2009,
    place: 'LSP2P',
  },
  isFromAbstract: true,
  rung: 'metric',
  repeats: 'no, the last bits may differ, because replies are added in the order of their arrival',
  maxStaleness: '0: neighbours reply with values of the same iteration',
  evaluates: 'the inertia of all rows, estimated from rank 0 and its neighbours',
  bytesPerStep: 'deg·(4 + 8(k(d+1)+1))',
  deviations: ['Rank 0 counts the finished workers, so that the run can end. In the paper, workers keep replying forever.'],
  tuning:
    'If workers end with different centres, choose a denser graph with `links`. Neighbourhoods then overlap more, but every step sends more.',
  options: {
    k: option.integer({ default: 8, min: 1, doc: 'k, number of clusters' }),
    tolerance: option.number({ default: 1e-3, min: 0, doc: 'γ, a worker stops when no centre moves farther than this' }),
    links,
  },
  layOut: layOutMeans,
  roles: {
    *peer(site) {
      const { send, receive } = messages.on(site)
      const means = new PeerMeans(site)
      const neighbours = overlay(site.options.links, site.worldSize, site.seed)[site.rank]

      // The initial centres of rank 0 spread from neighbour to neighbour.
      means.centres.set(site.rank === 0 ? means.start : (yield* receive('start')).centres)
      for (const to of neighbours) yield* send(to, 'start', { centres: means.centres })

      const history: Float64Array[] = []
      const waiting: { from: number; l: number }[] = []
      let hasFinished = false
      function* answer(from: number, l: number): Task {
        const known = history[l] ?? (hasFinished ? history.at(-1) : undefined)
        if (known === undefined) waiting.push({ from, l })
        else yield* send(from, 'answer', { sums: known })
      }
      function* answerWaiting(): Task {
        for (const { from, l } of waiting.splice(0)) yield* answer(from, l)
      }

      for (let l = 0; l < site.maxSteps - site.firstStep && !site.stopRequested(); l++) {
        const merged = means.assign() // C_i·W_i
        history.push(merged.slice())
        yield* answerWaiting()
        for (const to of neighbours) yield* send(to, 'poll', { l })
        for (let missing = neighbours.length; missing > 0;) {
          const message = yield* receive(['poll', 'answer'])
          if (message.kind === 'poll') yield* answer(message.from, message.l)
          else {
            addTo(merged, message.sums)
            missing--
          }
        }
        const moved = means.move(merged)
        if (site.rank === 0) {
          site.report(site.firstStep + l + 1, means.inertia(merged))
          yield* site.save(() => means.state)
        }
        if (moved < site.options.tolerance) break
      }

      // Other workers may still send requests. Rank 0 announces the end when all have finished.
      hasFinished = true
      yield* answerWaiting()
      yield* send(0, 'finished')
      for (let running = site.worldSize; ;) {
        const message = yield* receive(['poll', 'finished', 'end'])
        if (message.kind === 'poll') yield* answer(message.from, message.l)
        else if (message.kind === 'end') return means.result()
        else if (--running === 0) for (let peer = 0; peer < site.worldSize; peer++) yield* send(peer, 'end')
      }
    },
  },
})
