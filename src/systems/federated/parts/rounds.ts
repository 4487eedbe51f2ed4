/**
 * The loop of all federated systems. The options switch its three additions on, in any combination.
 *
 *   each round:   S ← m = max(C·K, 1) random clients              privacy:  each client with probability C
 *                 Δ_k ← ClientUpdate(k, w) − w,  k ∈ S            proximal: ClientUpdate adds μ(w_k − w) to each gradient
 *                                                                 privacy:  Δ_k ← Δ_k·min(1, S / ‖Δ_k‖)
 *                 w ← w + Σ n_k·Δ_k / Σ n_k                       secure:   the server gets only the sums
 *                                                                 privacy:  w ← w + (Σ Δ_k + N(0, z²S²)) / (C·K)
 */
import { DivergedError } from '../../../base/errors.ts'
import type { F32 } from '../../../base/memory/dtype.ts'
import { permutation } from '../../../base/rng.ts'
import { maskingStages } from '../../../engine/privacy/masking.ts'
import { defineRecord } from '../../../engine/roles/records.ts'
import type { Outcome, RoleCode, Site, State, Task } from '../../../engine/roles/role.ts'
import type { RunShape } from '../../metadata.ts'
import { type Aggregation, plainAggregation, type PlannedVisit } from './aggregation.ts'
import { Clients, type FederatedMemory, layOutClients, rowPrivacyIn } from './clients.ts'
import { checkSettings, isPrivate, numChosen, numSending, type Settings, settingsOf } from './federated-options.ts'
import { PrivacyBudget } from './privacy-budget.ts'
import { maskedTotal, secureAggregation } from './secure-aggregation.ts'

/** The random stream that selects the clients, and the purpose of the numbers that choose the epochs of stragglers. */
const [clientStream, stragglerPurpose] = [6000, 2]
/** The name of {@link PrivacyBudget.saved} in a checkpoint. */
const budgetName = 'privacy:budget'
/** The result of a round, in the journal. */
const finished = defineRecord('round', { loss: 'float64', budget: 'float64[]', w: 'float32[]' })

const aggregationOf = ({ secure }: Settings): Aggregation => (secure ? secureAggregation : plainAggregation)

function* server(site: Site<FederatedMemory>): Task<Outcome> {
  const settings = settingsOf(site.options)
  const { clients: K, share: C, clip: S } = settings
  const clients = new Clients(site)
  const w = clients.start()
  let round = site.firstStep
  function* report(loss: number): Task {
    const judged = yield* clients.score(w)
    // The loss of the clients has no noise, so a private run reports only that of the test rows.
    if (isPrivate(settings)) site.report(round, judged?.loss ?? Number.NaN, judged ?? 'later')
    else site.report(round, loss, judged)
  }

  // No round is computed twice, not even after a kill, because a second draw of its noise would spend privacy again.
  let saved: ArrayLike<number> = site.resumed?.[budgetName]?.values ?? []
  for (const earlier of journalOf(site, settings, w)) {
    w.set(earlier.w)
    saved = earlier.budget
    round++
    yield* report(earlier.loss)
  }
  const budget = isPrivate(settings) ? new PrivacyBudget(site, settings, saved) : undefined
  const state = (): State => ({ ...clients.stateOf(w), ...(budget && { [budgetName]: { shape: [2], values: budget.saved } }) })
  const aggregator = aggregationOf(settings).server(site, clients)

  let goesOn = round > site.firstStep ? yield* site.save(state) : round < site.maxSteps
  while (goesOn) {
    const secret = budget?.randomOf(round + 1)
    const visits = visitsOf(site, settings, round + 1, secret ? () => secret.uniform() < C : undefined)
    const total = yield* aggregator.sum(visits, w)
    if (total === undefined) break
    const { change, weight } = total
    round++
    if (!change.every(Number.isFinite))
      throw new DivergedError(`federated learning: the model is NaN or infinite in round ${round} (lower the learning rate)`, {
        step: round,
      })
    if (budget && secret) for (let i = 0; i < w.length; i++) w[i] += (change[i] + budget.noise * S * secret.normal()) / (C * K)
    else for (let i = 0; i < w.length; i++) w[i] += change[i] / weight
    const loss = total.loss / (weight || 1)
    site.journal.append(finished.encode({ loss, budget: budget?.saved ?? new Float64Array(0), w }), isPrivate(settings))
    yield* report(loss)
    goesOn = yield* site.save(state)
  }
  yield* aggregator.close()
  return { state: clients.stateOf(w), ...(budget && { privacy: budget.spentAfter(round) }) }
}

/** Between sites, there is no server. Each site is one client, and applies the total of every round to its own copy of the model. */
function* owner(site: Site<FederatedMemory>): Task<Outcome> {
  const { epochs } = settingsOf(site.options)
  const clients = new Clients(site)
  const w = clients.start()
  const isNoisy = rowPrivacyIn(site.input) !== undefined
  for (let round = site.firstStep + 1, goesOn = round <= site.maxSteps; goesOn; round++) {
    const visit = { k: site.rank, round, epochs }
    const update = yield* clients.update(visit, w)
    // The site writes the cost of the round to its ledger before the update leaves.
    if (isNoisy) yield* site.askDriver(round)
    const { change, weight, loss } = yield* maskedTotal(site, clients, visit, update)
    for (let i = 0; i < w.length; i++) w[i] += change[i] / weight
    goesOn = yield* site.step(isNoisy ? Number.NaN : loss / weight, () => clients.stateOf(w), isNoisy ? 'later' : undefined)
  }
  return { state: clients.stateOf(w) }
}

/**
 * The clients of a round. They are in random order, in which the stragglers come first and the dropouts last.
 * @param isSampled - Decides for each client whether it takes part (default: the first m clients do)
 */
function visitsOf(site: Site, settings: Settings, round: number, isSampled?: () => boolean): PlannedVisit[] {
  const { clients: K, epochs: E, stragglers, partialWork, dropouts, dropStage } = settings
  const order = permutation(site.seed, clientStream, K, round).subarray(0, isSampled ? K : numChosen(settings))
  const [numStragglers, numDropouts] = [stragglers, dropouts].map((fraction) => Math.round(fraction * order.length))
  const random = site.rng(stragglerPurpose, round)
  const visits = []
  for (let at = partialWork ? 0 : numStragglers; at < order.length; at++) {
    const epochs = at < numStragglers ? 1 + random.integer(E) : E
    const dropsAt = dropStage === 'any' ? (round + at) % maskingStages.length : maskingStages.indexOf(dropStage)
    if (isSampled?.() ?? true)
      visits.push({ k: order[at], round, epochs, stages: at < order.length - numDropouts ? maskingStages.length : dropsAt })
  }
  return visits
}

/** The rounds since the checkpoint of a resumed run. Notes of another length describe no round. */
function* journalOf(site: Site, settings: Settings, w: F32): Generator<ReturnType<typeof finished.decode>> {
  const { length } = finished.encode({ loss: 0, budget: new Float64Array(isPrivate(settings) ? 2 : 0), w })
  for (let note = site.journal.next(); note; note = site.journal.next()) if (note.length === length) yield finished.decode(note)
  // The first note creates a checkpoint, so that a run can be resumed even if it stops in its first round.
  site.journal.append(new Uint8Array(0))
}

/** The mean bytes that a worker sends in a round, without dropouts and without the few bytes around the arrays of a pool. */
function bytesPerStep({ n, p, options }: RunShape): number {
  const settings = settingsOf(options)
  const m = numSending(settings)
  if (p === 1) return 0
  return (settings.secure ? m * (n + 420 * m + 116) + Math.min(m, p) * (n + 20 * m + 100) : 2 * m * n) / p
}

const code: RoleCode<FederatedMemory> = {
  metric: { name: 'loss of the clients', better: 'lower' },
  mayLose: true,
  hasCompanion: () => true,
  outboxBytes: 2 ** 23,
  rows: 'all',
  epochsPerStep(options) {
    const settings = settingsOf(options)
    return (settings.epochs * numChosen(settings)) / settings.clients
  },
  layOut(shape, allocate) {
    checkSettings(settingsOf(shape.options))
    return layOutClients(shape, allocate)
  },
  roleOf: (rank, { owners }) => (owners ? 'owner' : rank === 0 ? 'server' : 'host'),
  roles: { server, owner, host: (site) => aggregationOf(settingsOf(site.options)).host(site, new Clients(site)) },
}

/** The code and the metadata that all federated systems share. */
export const federatedRounds = {
  ...code,
  family: 'federated',
  learns: 'network',
  isPrivate: (given: Readonly<Record<string, unknown>>) => isPrivate(settingsOf(given)),
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  evaluates: 'the average, on the server',
  formulas: { bytesPerStep },
  recovery: { state: 'journal' },
  faultOutcome: 3,
} as const
