import { bytesOf } from '../../../../base/memory/bytes-of.ts'
import type { F32 } from '../../../../base/memory/dtype.ts'
import { inferenceGraph } from '../../../../nn/training-graph.ts'
import type { Network } from '../../../../engine/roles/network.ts'
import type { Site, Task } from '../../../../engine/roles/role.ts'
import { type EnvironmentInfo, widthOf } from '../environment.ts'
import type { Exam } from '../exam.ts'
import { BatchedPass } from './batched-pass.ts'
import { type Behaviour, Client, type ClientSizes, type Recording } from './client.ts'
import { ActorLines, type Experience } from './exchange.ts'
import { memoryWidthOf, outputWidthOf } from './greedy-play.ts'

/** Is told the policy lag and the returns of the training episodes. */
type Log = Pick<Exam, 'noteLag' | 'noteEpisodes'>

/** Computes the network for a policy server. */
export interface Inference {
  /** Fills the `output` of these clients, and lowers their `version` if older parameters took part. */
  run(clients: readonly Client[]): Task
  /** Returns the reply to a client, if it has more than the actions. */
  replyTo?(client: Client): F32
}

/** The settings of a {@link PolicyServer}. */
export interface PolicyServerOptions {
  /** E, the environments of each actor. */
  readonly environments: number
  /** T, the new steps of each unroll. */
  readonly unroll: number
  /** An unroll begins with this many of the steps before it (default: 0). */
  readonly overlap?: number
  /** Creates the behaviour of an actor. @param actor - Its position among the actors, from 0 */
  behaviourOf(actor: number): Behaviour
  /** Default: the server computes the whole network. */
  readonly inference?: Inference | undefined
  /** The ranks that this server serves (default: all actors). */
  readonly actors?: readonly number[]
}

/**
 * Chooses the actions of all `ServedActor`s with the network of its worker, and records their unrolls and their recurrent memory.
 *
 * A batch consists of all requests that have arrived. So batches grow while the server is busy, and it never waits for a particular
 * actor, which may be slow or lost. A replaced actor starts with a new unroll and an empty memory.
 */
export class PolicyServer {
  readonly #network: Network
  readonly #exam: Log
  readonly #options: PolicyServerOptions
  readonly #lines: ActorLines
  readonly #inference: Inference
  readonly #sizes: ClientSizes
  readonly #ranks: readonly number[]
  /** By rank. */
  readonly #clients: Client[] = []
  readonly #batch: Client[] = []
  readonly #complete: Recording[] = []

  constructor(site: Site, environment: EnvironmentInfo, network: Network, exam: Log, options: PolicyServerOptions) {
    const { environments, unroll, overlap = 0 } = options
    const { model } = network
    this.#network = network
    this.#exam = exam
    this.#options = options
    this.#lines = new ActorLines(site, network, options.actors)
    this.#inference = options.inference ?? new BatchedPass(site, network, inferenceGraph(model), environments)
    const widths = { width: widthOf(environment), memoryWidth: memoryWidthOf(model), columns: outputWidthOf(model) }
    this.#sizes = { steps: overlap + unroll, environments, overlap, ...widths }
    this.#ranks = site.ranksOf('actor')
  }

  /** Serves the actors until an unroll is complete. The result is valid until the next call. */
  *unroll(): Task<Recording> {
    while (this.#complete.length === 0) yield* this.#serve()
    const recording = this.#complete.shift() as Recording
    if (recording.taken > 0) this.#exam.noteLag(this.#network.updates - recording.versions / recording.taken)
    return recording
  }

  /** Like {@link unroll}, but it serves at most one batch, and notes no lag. */
  *step(): Task<Recording | undefined> {
    if (this.#complete.length === 0) yield* this.#serve()
    return this.#complete.shift()
  }

  /** Tells all actors that learning is over. */
  dismiss(): Task {
    return this.#lines.dismiss()
  }

  *#serve(): Task {
    const batch = this.#batch
    batch.length = 0
    let request: Experience | undefined = yield* this.#lines.receive()
    while (request !== undefined) {
      this.#admit(request)
      request = batch.length < this.#ranks.length ? yield* this.#lines.poll() : undefined
    }
    yield* this.#inference.run(batch)
    for (const client of batch) {
      client.act()
      yield* this.#lines.reply(client.request, bytesOf(this.#inference.replyTo?.(client) ?? client.actions))
    }
  }

  #admit(request: Experience): void {
    const { from, isFirst } = request
    if (isFirst) {
      // The last request of the replaced actor may be in this batch.
      const stale = this.#batch.indexOf(this.#clients[from])
      if (stale >= 0) this.#batch.splice(stale, 1)
      this.#clients[from] = new Client(request, this.#sizes, this.#options.behaviourOf(this.#ranks.indexOf(from)))
    }
    const client = this.#clients[from]
    const complete = client.observe(request, this.#exam)
    if (complete !== undefined) this.#complete.push(complete)
    client.version = this.#network.updates
    this.#batch.push(client)
  }
}
