/** The clients of federated learning. Any worker can run any client, so there may be more clients than workers. */
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F32, I32 } from '../../../base/memory/dtype.ts'
import { learningRateAt } from '../../../nn/schedule.ts'
import { rng } from '../../../base/rng.ts'
import { privateGradient, type RowPrivacy, rowsByPerson } from '../../../engine/privacy/private-steps.ts'
import { clientRows } from '../../../engine/roles/client-rows.ts'
import { learningIn, type LearningMemory, layOutLearning, LocalTraining } from '../../../engine/roles/local-training.ts'
import type { Judged, RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { isPrivate, type Settings, settingsOf } from './federated-options.ts'

/** The arrays of a worker. `anchor` is the global model of the proximal term. */
export interface FederatedMemory extends LearningMemory {
  readonly anchor: F32
  /** With privacy for rows: the sum of their clipped gradients. */
  readonly clipped: F32
  /** With privacy for rows: the gradient of one person. */
  readonly ofPerson: F32
}

/** Present in the input of a site that protects its rows with noise. */
export const rowPrivacyIn = (input: object): RowPrivacy | undefined => (input as { readonly rowPrivacy?: RowPrivacy }).rowPrivacy

/** With privacy for rows, each row needs its own gradient. */
const clientLearning = (input: object): ReturnType<typeof learningIn> => ({
  ...learningIn(input),
  ...(rowPrivacyIn(input) && { batchSize: 1 }),
})

/** The task of client k in one round. */
export interface Visit {
  readonly k: number
  readonly round: number
  readonly epochs: number
}

/** The result of a client. */
export interface Update {
  /** Δ_k = w_k − w */
  readonly change: F32
  /** n_k, the number of its rows. With privacy, all clients have the weight 1. */
  readonly weight: number
  /** Its mean loss. With privacy it is 0, because it would leave the client without noise. */
  readonly loss: number
}

/** The assumed speed of a client on `virtual`. It only advances the simulated clock. */
const virtualRowsPerSecond = 1e5

/** Allocates the arrays of {@link Clients}. */
export function layOutClients({ options, input }: RoleShape, allocate: Allocate): FederatedMemory {
  const memory = layOutLearning(clientLearning(input), allocate)
  const flat = (isNeeded: boolean, label: string): F32 => allocate('float32', isNeeded ? memory.layout.length : 0, label)
  return {
    ...memory,
    anchor: flat(settingsOf(options).mu > 0, 'global model'),
    clipped: flat(rowPrivacyIn(input) !== undefined, 'clipped gradients'),
    ofPerson: flat(rowPrivacyIn(input) !== undefined, 'gradient of a person'),
  }
}

/** Runs clients on this worker. A model w is the flat array of the parameters that are trained, so frozen ones are never sent. */
export class Clients {
  readonly #site: Site<FederatedMemory>
  readonly #settings: Settings
  readonly #learning: ReturnType<typeof learningIn>
  readonly #training: LocalTraining
  readonly #rows: readonly I32[]
  /** Each trained parameter of the network, and its position in w. */
  readonly #trained: { readonly values: F32; readonly at: number }[] = []
  readonly #freshSlots: readonly F32[]
  /** The length of w. */
  readonly length: number = 0
  /** The highest weight that an {@link Update} can have. */
  readonly mostWeight: number

  constructor(site: Site<FederatedMemory>) {
    this.#site = site
    this.#settings = settingsOf(site.options)
    this.#learning = clientLearning(site.input)
    this.#training = new LocalTraining(site, site.memory, this.#learning)
    this.#rows = site.owners ? ownRows(site) : clientRows(site, this.#settings.clients, this.#learning.partition)
    const mostRows = site.owners ? site.ownRows : this.#rows.reduce((most, { length }) => Math.max(most, length), 0)
    this.mostWeight = isPrivate(this.#settings) ? 1 : mostRows
    const { layout, parameters, slots } = site.memory
    this.#freshSlots = slots.map((slot) => slot.slice())
    for (const { offset, length, update } of layout.ranges) {
      if (update === 'nothing') continue
      this.#trained.push({ values: parameters.subarray(offset, offset + length), at: this.length })
      this.length += length
    }
  }

  /** The model of a checkpoint, or else the initial model. */
  start(): F32 {
    const { resumed } = this.#site
    if (resumed) this.#training.network.state = resumed
    return this.#read()
  }

  /** ClientUpdate(k, w). */
  *update({ k, round, epochs }: Visit, w: Float32Array): Task<Update> {
    const { seed, maxSteps, memory } = this.#site
    const { optimizer, schedule } = this.#learning
    const { mu, clip } = this.#settings
    const rows = this.#rows[k]
    this.#write(w)
    this.#training.network.updates = 0
    for (const [at, slot] of memory.slots.entries()) slot.set(this.#freshSlots[at])
    memory.anchor.set(memory.parameters.subarray(0, memory.anchor.length))
    const learningRate = learningRateAt(schedule, optimizer.learningRate, round - 1, maxSteps)
    const passes = {
      epochs,
      learningRate,
      rng: rng(seed, 1e6 + 1e4 * k + round),
      ...(mu > 0 && { proximal: { mu, anchor: memory.anchor } }),
    }
    const privacy = rowPrivacyIn(this.#site.input)
    const loss = yield* privacy ? this.#learnPrivately(rows, privacy, learningRate) : this.#training.learn(rows, passes)
    this.#site.advance((epochs * rows.length) / virtualRowsPerSecond)
    const change = this.#read()
    for (let i = 0; i < change.length; i++) change[i] -= w[i]
    return isPrivate(this.#settings) ? { change: clipped(change, clip), weight: 1, loss: 0 } : { change, weight: rows.length, loss }
  }

  /** Evaluates a model on the validation or test rows, if the run has any. */
  score(w: F32): Task<Judged | undefined> {
    this.#write(w)
    return this.#training.score()
  }

  /** All parameters of a model by name, including the frozen ones. */
  stateOf(w: F32): State {
    this.#write(w)
    return this.#training.network.state
  }

  /** Returns 0, because the loss would leave the client without noise. */
  *#learnPrivately(rows: I32, privacy: RowPrivacy, learningRate: number): Task<number> {
    const { memory, kernels, owners } = this.#site
    const own = { rows, persons: rowsByPerson(owners?.persons ?? rows), ofPerson: memory.ofPerson, sum: memory.clipped, kernels }
    for (let step = 0; step < privacy.steps; step++) {
      yield* privateGradient(this.#training, own, privacy)
      this.#training.network.update(this.#learning.optimizer, learningRate, this.#learning)
    }
    return 0
  }

  #read(): F32 {
    const w = new Float32Array(this.length)
    for (const { values, at } of this.#trained) w.set(values, at)
    return w
  }

  #write(w: Float32Array): void {
    for (const { values, at } of this.#trained) values.set(w.subarray(at, at + values.length))
  }
}

/** Between sites, client k is the worker of rank k. It does not have the rows of the others. */
function ownRows({ blocks, rank, range }: Site): I32[] {
  return blocks.map((_, k) => Int32Array.from({ length: k === rank ? range.end - range.start : 0 }, (_, at) => range.start + at))
}

/** Δ·min(1, S / ‖Δ‖), in place. The factor is slightly smaller, so that rounding to float32 cannot exceed S. */
function clipped(change: F32, S: number): F32 {
  let squares = 0
  for (let i = 0; i < change.length; i++) squares += change[i] ** 2
  const factor = ((1 - 2 ** -22) * S) / Math.sqrt(squares)
  if (factor < 1) for (let i = 0; i < change.length; i++) change[i] *= factor
  return change
}
