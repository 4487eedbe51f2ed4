import { add, layOutMeans, PeerMeans, toBytes, toNumbers } from '../../learners/clustering/peer-means.ts'
import { overlay } from '../../train/program/overlay.ts'
import type { Task } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'

const tags = { start: 0, poll: 1, answer: 2, finished: 3, end: 4 } as const

/**
 * K-means without a common clock: a peer merges its statistic with those that its neighbours had in the same iteration.
 *
 *   V(1) ← centres of the initiator, passed on from neighbour to neighbour
 *   repeat:  W(l), C(l) ← means and counts of own rows at V(l);  keep them under l
 *            ask every neighbour a for W_a(l), C_a(l): it answers when it has been there, and after its end with its last
 *            V(l+1) ← Σ_a C_a·W_a / Σ_a C_a  over neighbours and itself
 *   until |V(l+1) − V(l)| < γ; go on answering
 */
export const kmLsp2p = defineRoleSystem({
  id: 'km-lsp2p',
  title: 'K-means among neighbours',
  family: 'clustering',
  learns: 'centres',
  module: import.meta.url,
  summary: 'Every peer merges sums with its direct neighbours only; nobody waits for more than them.',
  reference: {
    authors: 'Datta, Giannella, Kargupta',
    title: 'Approximate distributed K-means clustering over a peer-to-peer network',
    venue: 'IEEE Transactions on Knowledge and Data Engineering 21',
    year: 2009,
    place: 'LSP2P',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0: neighbours answer for the same iteration',
  evaluates: 'the inertia of all rows, estimated by the neighbourhood of rank 0',
  bytesPerStep: 'deg·(4 + 8(k(d+1)+1))',
  faultOutcome: 2,
  workloads: ['kmeans/blobs-small', 'kmeans/mnist'],
  deviations: ['Rank 0 counts who has finished, so that a run can end; peers of the paper go on answering for ever.'],
  tuning: 'Raise links where peers end with different centres: neighbourhoods then overlap more, and every step sends more.',
  options: {
    k: option.integer({ default: 8, min: 1, doc: 'clusters' }),
    tolerance: option.number({ default: 1e-3, min: 0, doc: 'γ: a peer has finished when no centre moves farther' }),
    links: option.choice(['scale-free', 'ring', 'full'], { default: 'scale-free', doc: 'who is whose neighbour' }),
  },
  metric: { name: 'inertia', better: 'lower' },
  layOut: layOutMeans,
  roles: {
    *peer(site) {
      const means = new PeerMeans(site)
      const neighbours = overlay(site.options.links, site.worldSize, site.seed)[site.rank]

      // The initiator's centres go from neighbour to neighbour.
      means.centres.set(site.rank === 0 ? means.start : new Float32Array((yield* site.receive(tags.start)).bytes.slice().buffer))
      for (const to of neighbours) yield* site.send(to, tags.start, toBytes(means.centres))

      const history: Float64Array[] = []
      const waiting: { from: number; l: number }[] = []
      let hasFinished = false
      function* answer(from: number, l: number): Task {
        const known = history[l] ?? (hasFinished ? history.at(-1) : undefined)
        if (known === undefined) waiting.push({ from, l })
        else yield* site.send(from, tags.answer, toBytes(known))
      }
      function* answerWaiting(): Task {
        for (const { from, l } of waiting.splice(0)) yield* answer(from, l)
      }

      for (let l = 0; l < site.maxSteps - site.firstStep && !site.stopRequested(); l++) {
        const merged = means.assign() // C_i·W_i
        history.push(merged.slice())
        yield* answerWaiting()
        for (const to of neighbours) yield* site.send(to, tags.poll, toBytes(Int32Array.of(l)))
        for (let missing = neighbours.length; missing > 0; ) {
          const { tag, from, bytes } = yield* site.receive([tags.poll, tags.answer])
          if (tag === tags.poll) yield* answer(from, new Int32Array(bytes.slice().buffer)[0])
          else {
            add(merged, toNumbers(bytes))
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

      // Others may not be there yet: rank 0 knows when nobody asks any more.
      hasFinished = true
      yield* answerWaiting()
      yield* site.send(0, tags.finished, new Uint8Array(0))
      for (let running = site.worldSize; ; ) {
        const { tag, from, bytes } = yield* site.receive([tags.poll, tags.finished, tags.end])
        if (tag === tags.poll) yield* answer(from, new Int32Array(bytes.slice().buffer)[0])
        else if (tag === tags.end) return means.result()
        else if (--running === 0) for (let peer = 0; peer < site.worldSize; peer++) yield* site.send(peer, tags.end, new Uint8Array(0))
      }
    },
  },
})
