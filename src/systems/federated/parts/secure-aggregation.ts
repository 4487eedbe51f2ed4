/**
 * The updates of a round as a masked sum. A client keeps its keys during the round, so it stays on one worker. Its vector of integers is
 *
 *     n_k·Δ_k in fixed point  |  n_k  |  n_k·loss_k in three words of 24 bits
 */
import { ConfigError, DivergedError, PeerLostError } from '../../../base/errors.ts'
import type { F32 } from '../../../base/memory/dtype.ts'
import { answerMaskedSum, collectMaskedSum } from '../../../engine/privacy/masked-sum.ts'
import { type MaskingClient, maskingClient } from '../../../engine/privacy/masking-client.ts'
import { maskingStages, mostMaskingClients } from '../../../engine/privacy/masking.ts'
import { meetSigners, Signers } from '../../../engine/privacy/signers.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { defineMessages } from '../../../engine/roles/typed-messages.ts'
import { type Aggregation, OrderedTotal, type PlannedVisit, type Total } from './aggregation.ts'
import type { Clients, Update, Visit } from './clients.ts'
import { isPrivate, numSending, type Settings, settingsOf } from './federated-options.ts'

const messages = defineMessages({
  round: { visits: [{ k: 'int32', round: 'int32', epochs: 'int32', stages: 'int32', rank: 'int32' }], w: 'float32[]' },
  end: {},
})

/** A visit, and the worker that runs it. */
type HostedVisit = PlannedVisit & { readonly rank: number }

/** The value of one unit in each word of the loss. */
const lossUnits = [2 ** -24, 1, 2 ** 24]
/** The assumed costs on `virtual` of the keys and of each masked word, for each pair of clients, in seconds. */
const virtualSeconds = { pair: 2e-4, word: 2e-9 }

/** The server learns only the sum of the updates. */
export const secureAggregation: Aggregation = {
  server(site, clients) {
    const { send } = messages.on(site)
    const settings = settingsOf(site.options)
    const signers = new Signers(0)
    const liveHosts = () => (site.worldSize === 1 ? [0] : site.ranksOf('host').filter((rank) => !site.lost.has(rank)))
    return {
      *sum(planned, w) {
        if (planned.length === 0) return new OrderedTotal(w.length)
        const t = thresholdOf(planned.length, settings)
        // If lost workers took too many clients with them, the others repeat the round with new keys.
        for (let hosts = liveHosts(); hosts.length > 0; hosts = liveHosts()) {
          const visits = planned.map((visit, at) => ({ ...visit, rank: hosts[at % hosts.length] }))
          for (const to of hosts.slice(0, visits.length)) if (to !== 0) yield* send(to, 'round', { visits, w })
          const own = yield* trainedClients(site, clients, signers, visits, w)
          const { sum, clients: left } = yield* collectMaskedSum(site, new Map(visits.map(({ k, rank }) => [k, rank])), t, own)
          if (sum) return totalIn(sum, unitOf(clients, settings))
          if (liveHosts().length === hosts.length)
            throw new PeerLostError(
              `secure aggregation: too few clients are left in round ${visits[0].round} — expected at least ${t} of ${visits.length}, got ${left.length} (lower dropouts or threshold)`,
            )
        }
        throw new PeerLostError('secure aggregation: no worker is left to run the clients', { lost: 'all' })
      },
      *close() {
        for (const to of liveHosts()) if (to !== 0) yield* send(to, 'end')
      },
    }
  },

  *host(site, clients) {
    const { receive } = messages.on(site)
    const signers = yield* meetSigners(site, site.ranksOf('host'))
    for (;;) {
      const message = yield* receive(['round', 'end'], 0)
      if (message.kind === 'end') return
      yield* answerMaskedSum(site, yield* trainedClients(site, clients, signers, message.visits, message.w))
    }
  },
}

/** The total of a round between sites, whose fabric masks every sum. Each site passes its own update. */
export function* maskedTotal(site: Site, clients: Clients, visit: Visit, update: Update): Task<Total> {
  const settings = settingsOf(site.options)
  const x = integersOf(update, visit, clients, settings)
  yield* site.sum(x)
  return totalIn(x, unitOf(clients, settings))
}

/** t, the least number of `m` clients that must answer every stage. */
const thresholdOf = (m: number, { threshold }: Settings): number => Math.min(m, Math.floor(threshold * m) + 1)

/** Trains the clients of this worker, and prepares them for the masked sum. */
function* trainedClients(
  site: Site,
  clients: Clients,
  signers: Signers,
  visits: readonly HostedVisit[],
  w: Float32Array,
): Task<Map<number, MaskingClient>> {
  const settings = settingsOf(site.options)
  const ranks = new Map(visits.map(({ k, rank }) => [k, rank]))
  const trust = {
    signers,
    signerOf: (k: number) => ranks.get(k),
    // With privacy, only the server knows the size of a round.
    leastThreshold: (listed: number) => thresholdOf(isPrivate(settings) ? listed : numSending(settings), settings),
  }
  const own = new Map<number, MaskingClient>()
  for (const visit of visits.filter(({ rank }) => rank === site.rank)) {
    const sendsUpdate = visit.stages > maskingStages.indexOf('masked')
    const x = sendsUpdate ? integersOf(yield* clients.update(visit, w), visit, clients, settings) : new Int32Array(0)
    own.set(visit.k, maskingClient(visit.k, x, trust, visit.stages))
    site.advance(visits.length * (virtualSeconds.pair + x.length * virtualSeconds.word))
  }
  return own
}

/** The maximum change of one parameter. With privacy, clipping limits it. */
const rangeOf = (settings: Settings): number => (isPrivate(settings) ? settings.clip : settings.range)

/** The value of 1 in fixed point. It is so large that the sum of a round cannot overflow int32. */
function unitOf({ mostWeight }: Clients, settings: Settings): number {
  const mostClients = isPrivate(settings) ? Math.min(settings.clients, mostMaskingClients) : numSending(settings)
  return (mostClients * mostWeight * rangeOf(settings)) / (2 ** 31 - 1)
}

/** The change is rounded towards 0, so its norm stays within that of clipping. */
function integersOf({ change, weight, loss }: Update, { k, round }: Visit, clients: Clients, settings: Settings): Int32Array<ArrayBuffer> {
  const x = new Int32Array(change.length + 1 + lossUnits.length)
  const factor = weight / unitOf(clients, settings)
  requireInRange(change, rangeOf(settings), k, round)
  for (let i = 0; i < change.length; i++) x[i] = change[i] * factor
  const weightedLoss = Math.min(weight * loss, 2 ** 48 - 1)
  x.set([weight, ...lossUnits.map((unit) => (weightedLoss / unit) % 2 ** 24)], change.length)
  return x
}

function totalIn(sum: Int32Array<ArrayBuffer>, unit: number): Total {
  const length = sum.length - 1 - lossUnits.length
  const change = new Float64Array(length)
  for (let i = 0; i < length; i++) change[i] = sum[i] * unit
  return { change, weight: sum[length], loss: lossUnits.reduce((loss, each, at) => loss + each * (sum[length + 1 + at] >>> 0), 0) }
}

function requireInRange(change: F32, range: number, k: number, round: number): void {
  let largest = 0
  for (let i = 0; i < change.length; i++) largest = Math.max(largest, Math.abs(change[i]))
  if (largest <= range) return
  const where = `secure aggregation: the update of client ${k} in round ${round}`
  if (!Number.isFinite(largest)) throw new DivergedError(`${where} is NaN or infinite (lower the learning rate)`, { step: round })
  throw new ConfigError(`${where} is too large — expected changes of at most ${range}, got ${largest.toPrecision(3)} (raise range)`)
}
