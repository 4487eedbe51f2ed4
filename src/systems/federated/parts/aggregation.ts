/** How the updates of a round reach the server, and the plain way to do it. */
import type { F32, F64 } from '../../../base/memory/dtype.ts'
import { Pool, runTasks } from '../../../engine/roles/pool.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { Clients, Update, Visit } from './clients.ts'

/** A visit of a client that may drop out of secure aggregation, after it has answered `stages` stages. */
export interface PlannedVisit extends Visit {
  readonly stages: number
}

/** The weighted sums over the updates of a round: Σ n_k·Δ_k, Σ n_k and Σ n_k·loss_k. */
export interface Total {
  readonly change: F64
  readonly weight: number
  readonly loss: number
}

/** The server's side of an aggregation. */
export interface Aggregator {
  /** Lets the clients train from `w`. @returns undefined if the run must stop */
  sum(visits: readonly PlannedVisit[], w: F32): Task<Total | undefined>
  close(): Task
}

/** The code of both roles. */
export interface Aggregation {
  server(site: Site, clients: Clients): Aggregator
  host(site: Site, clients: Clients): Task
}

type Sent = Visit & { readonly w: F32 }

/** While one client is late, the server keeps this many bytes of later updates, or two for each rank. Then it starts no further client. */
const earlyBytes = 2 ** 26

/** The server gives each client to the next free worker, and receives its update. */
export const plainAggregation: Aggregation = {
  server(site, clients) {
    // The journal of a pool would put the update of every client on the disk. The server keeps a journal of its models instead.
    const journal = { next: () => undefined, append() {} }
    const pool = new Pool<Sent, Update>({ ...site, journal }, { retries: 2, run: (sent) => clients.update(sent, sent.w) })
    return {
      *sum(visits, w) {
        const total = new OrderedTotal(w.length)
        const mostOpen = Math.max(2 * site.worldSize, earlyBytes / w.byteLength)
        let started = 0
        const isDone = yield* pool.run({
          next() {
            if (started === visits.length) return undefined
            if (started - total.numAdded >= mostOpen) return 'wait'
            const { k, round, epochs } = visits[started++]
            return { k, round, epochs, w }
          },
          done: (_, update, number) => total.add(number, update),
        })
        return isDone ? total : undefined
      },
      close: () => pool.close(),
    }
  },
  host: (site, clients) => runTasks<Sent, Update>(site, (sent) => clients.update(sent, sent.w)),
}

/** Adds updates in the order of the clients, so that the sum does not depend on the workers. It keeps only those that arrive early. */
export class OrderedTotal implements Total {
  readonly change: F64
  weight = 0
  loss = 0
  numAdded = 0
  readonly #early = new Map<number, Update>()

  constructor(length: number) {
    this.change = new Float64Array(length)
  }

  /** @param number - The position of the client in its round */
  add(number: number, update: Update): void {
    const sum = this.change
    this.#early.set(number, update)
    while (this.#early.has(this.numAdded)) {
      const { change, weight, loss } = this.#early.get(this.numAdded)!
      this.#early.delete(this.numAdded++)
      for (let i = 0; i < sum.length; i++) sum[i] += weight * change[i]
      this.weight += weight
      this.loss += weight * loss
    }
  }
}
