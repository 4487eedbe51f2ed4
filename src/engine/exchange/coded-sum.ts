/**
 * Sums of compressed gradients. Most codes cannot be added directly, so the ranks exchange them (compression/code-exchange.ts), and add the
 * decoded values in rank order. This gives the same bits on every rank. Low-rank factors are summed by all-reduce.
 */
import { ConfigError } from '../../base/errors.ts'
import type { AllReduceAlgorithm, Communicator } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { F32, I32, U8 } from '../../base/memory/dtype.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { TrainJob } from '../job/job.ts'
import { type ParameterLayout, tailLength } from '../parameters/layout.ts'
import { instructionsOf, type Program } from '../program/program.ts'
import type { WorkingRank } from '../program/instructions/rule.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import { CodeExchange } from '../compression/code-exchange.ts'
import { type Draw, layersOf } from '../compression/codec.ts'
import { LowRankSum } from '../compression/low-rank.ts'
import type { Message } from '../compression/message.ts'
import { type CodecSpec, correctsMomentum } from '../compression/table.ts'

/** The buffers for compression, in a rank's own region. */
export interface CodedMemory {
  /** Holds the messages or the low-rank factors. */
  readonly room: U8
  readonly words: I32
}

export type CodedForm = CodeExchange | LowRankSum

/** The wire format of a flat buffer for a codec, among `size` ranks. */
export function formOf(spec: CodecSpec, layout: ParameterLayout, size: number): CodedForm {
  const layers = layersOf(layout)
  return spec.kind === 'low-rank' ? new LowRankSum(spec, layers, layout.length) : new CodeExchange(spec, layers, layout.length, size)
}

/** Returns a {@link formOf} for one layout that keeps its results. */
export function keptForms(layout: ParameterLayout): (spec: CodecSpec, size: number) => CodedForm {
  const known = new Map<CodecSpec, CodedForm[]>()
  return (spec, size) => {
    const bySize = known.get(spec) ?? []
    known.set(spec, bySize)
    bySize[size] ??= formOf(spec, layout, size)
    return bySize[size]
  }
}

/** The codecs that a Program uses. */
export function specsOf(program: Program): CodecSpec[] {
  return [...instructionsOf(program)].flatMap((each) => (each.do === 'allReduce' && each.codec ? [each.codec] : []))
}

/** Allocates the buffers for the largest of the given codecs, among all ranks or in any of `groups`. */
export function roomForCodes(
  specs: readonly CodecSpec[],
  layout: ParameterLayout,
  worldSize: number,
  allocate: Allocate,
  groups: Program['groups'] = {},
): CodedMemory | undefined {
  if (specs.length === 0) return undefined
  const sizes = new Set([worldSize, ...Object.values(groups).flatMap((grouping) => grouping.map(({ length }) => length))])
  const forms = [...sizes].flatMap((size) => specs.map((spec) => formOf(spec, layout, size)))
  return {
    room: allocate('uint8', Math.max(...forms.map(({ roomBytes }) => roomBytes)), 'codes'),
    words: allocate('int32', 4096, 'random words'),
  }
}

/** The part of a rank that a compressed sum needs. */
export interface CodingRank extends Pick<WorkingRank, 'flat' | 'kernels' | 'step'> {
  readonly job: Pick<TrainJob, 'layout' | 'seed' | 'optimizer' | 'gradClipNorm' | 'gradClipValue'>
}

const exchanging = { waitsAtOnce: true, phase: 'gradients' } as const

/** Computes compressed sums on one rank. */
export class CodedSum {
  readonly #memory: CodedMemory
  readonly #rank: CodingRank
  readonly #formOf: ReturnType<typeof keptForms>
  /** The arrays of server errors that {@link #passOn} has seen. */
  readonly #passedOn = new Set<F32>()
  /** The optimiser for the update, if the sum has already applied the momentum and the weight decay. It has no state. */
  remainingRule: { readonly optimizer: OptimizerSpec; readonly slots: readonly F32[] } | undefined

  constructor(memory: CodedMemory, rank: CodingRank) {
    this.#memory = memory
    this.#rank = rank
    this.#formOf = keptForms(rank.job.layout)
  }

  /** data ← Σ decode(encode(data of rank r)). The tail is summed without compression. */
  *sum(comm: Communicator, spec: CodecSpec, data: F32, algorithm: AllReduceAlgorithm): RankTask {
    const form = this.#formOf(spec, comm.size)
    const { kernels, job } = this.#rank
    const { length } = job.layout
    const error = this.#declared(spec.error)
    if (form instanceof LowRankSum) {
      const lost = error?.subarray(0, length)
      if (lost) kernels.axpy(1, lost, data.subarray(0, length))
      const summed = { data, basis: this.#rank.flat(form.spec.basis), lost }
      return yield* form.sum(comm, algorithm, this.#memory.room, summed, kernels, (into, first) => this.#fill(into, first))
    }

    if (error) {
      if (correctsMomentum(spec)) this.#addVelocity(data, error, comm.size)
      else kernels.axpy(1, data.subarray(0, length), error.subarray(0, length))
      for (let i = length; i < length + tailLength; i++) error[i] = data[i]!
    }
    yield* this.#exchange(comm, form, data, error)
  }

  /** @param error - Already includes `data`, and keeps what the codes leave out */
  *#exchange(comm: Communicator, form: CodeExchange, data: F32, error: F32 | undefined): RankTask {
    const { rank, size } = comm
    const { spec, sent, replies, stride } = form
    const [terms, sums] = form.exchanges(this.#memory.room, rank)
    const served = sent[sums ? rank : 0] as Message
    const serverError = this.#declared(spec.server?.error)
    if (serverError && !this.#passedOn.has(serverError)) this.#passOn(form, served, serverError, error ?? data)

    for (let block = 0; block < sent.length; block++) {
      const message = sent[block] as Message
      this.#write(message, data, error, terms.data, block * stride, rank)
      if (spec.correctsMomentum) message.clearChosen(terms.data, block * stride, this.#rank.flat('slot 0'))
    }
    yield comm.start(terms, exchanging)

    data.fill(0)
    for (let from = 0; from < size; from++) served.add(terms.into, from * stride, serverError ?? data, 1)
    if (sums === undefined) return
    this.#write(replies[rank] as Message, data, serverError, sums.data, 0, size)
    yield comm.start(sums, exchanging)

    for (const { start, end } of served.parts) data.fill(0, start, end)
    let at = 0
    for (const reply of replies) {
      reply.add(sums.into, at, data, 1)
      at += reply.bytes
    }
  }

  #declared(name: string | undefined): F32 | undefined {
    return name === undefined ? undefined : this.#rank.flat(name)
  }

  /** Encodes `error` and leaves the rest in it, or else encodes `data`. */
  #write(message: Message, data: F32, error: F32 | undefined, codes: U8, at: number, stream: number): void {
    const { job, kernels, step } = this.#rank
    const draw: Draw = (first, into) => kernels.philox(job.seed, codeStream + stream, step, first, into)
    message.write(error ?? data, codes, at, draw, this.#memory.words)
    if (error) message.add(codes, at, error, -1)
  }

  /** A checkpoint may give this rank server errors of blocks that other ranks now serve. It sends them with its first gradient. */
  #passOn({ sent }: CodeExchange, served: Message, serverError: F32, into: F32): void {
    this.#passedOn.add(serverError)
    for (const { start, end } of sent.flatMap((message) => (message === served ? [] : message.parts))) {
      this.#rank.kernels.axpy(1, serverError.subarray(start, end), into.subarray(start, end))
      serverError.fill(0, start, end)
    }
  }

  /** u ← m·u + g, and e ← e + u. The velocity u is the optimiser's own state, and each rank adds its share of the weight decay to g. */
  #addVelocity(data: F32, error: F32, size: number): void {
    const { kernels, job } = this.#rank
    const { optimizer, layout } = job
    if (optimizer.kind !== 'sgd' || optimizer.momentum === 0 || (job.gradClipNorm ?? job.gradClipValue) !== undefined)
      throw new ConfigError(
        'sumCodes: correctsMomentum does not fit the optimiser — expected SGD with momentum and no clipping (leave it out)',
      )
    const { momentum, nesterov, weightDecay } = optimizer
    this.remainingRule ??= { optimizer: { ...optimizer, momentum: 0, nesterov: false, weightDecay: 0 }, slots: [] }
    for (const { offset, length, update, decay } of layout.ranges) {
      const end = offset + length
      const g = data.subarray(offset, end)
      const e = error.subarray(offset, end)
      if (update === 'statistic') kernels.axpy(1, g, e)
      if (update !== 'optimizer') continue
      if (decay && weightDecay > 0) kernels.axpy(weightDecay / size, this.#rank.flat('parameters').subarray(offset, end), g)
      kernels.momentum(e, g, this.#rank.flat('slot 0').subarray(offset, end), -1, momentum, 0, nesterov)
    }
  }

  /** Fills `into` with random numbers that are the same on every rank, beginning with number `first`. */
  #fill(into: F32, first: number): void {
    const { words } = this.#memory
    for (let i = 0; i < into.length; i++) {
      if (i % words.length === 0) this.#rank.kernels.philox(this.#rank.job.seed, codeStream, 0, first + i, words)
      into[i] = words[i % words.length]! / 2 ** 31
    }
  }
}

/** The first random stream for compression. There is one per rank, and one for the sums of the blocks. */
const codeStream = 1 << 16
