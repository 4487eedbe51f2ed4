/**
 * Sums of compressed gradients. Most codes cannot be added directly, so the ranks gather each other's codes and add the decoded values in
 * rank order. This gives the same bits on every rank. Alternatively, rank 0 computes the sum and sends it back compressed. Low-rank factors
 * are summed by all-reduce.
 */
import type { AllReduceAlgorithm, Communicator, Operation } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { F32, I32, U8 } from '../../base/memory/dtype.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { TrainJob } from '../job/job.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import { instructionsOf, type Program } from '../program/program.ts'
import type { WorkingRank } from '../program/instructions/rule.ts'
import { type Draw, layersOf } from '../compression/codec.ts'
import { LowRankSum } from '../compression/low-rank.ts'
import { Message } from '../compression/message.ts'
import type { CodecSpec } from '../compression/table.ts'

/** The buffers for compression, in a rank's own region. */
export interface CodedMemory {
  /** Holds the messages or the low-rank factors. */
  readonly room: U8
  readonly words: I32
}

/** The wire format of a flat buffer for a codec. */
export function formOf(spec: CodecSpec, layout: ParameterLayout): Message | LowRankSum {
  const layers = layersOf(layout)
  return spec.kind === 'low-rank' ? new LowRankSum(spec, layers, layout.length) : new Message(spec, layers, layout.length)
}

/** The codecs that a Program uses. */
export function specsOf(program: Program): CodecSpec[] {
  return [...instructionsOf(program)].flatMap((each) => (each.do === 'allReduce' && each.codec ? [each.codec] : []))
}

/** Allocates the buffers for the largest of the given codecs. */
export function roomForCodes(
  specs: readonly CodecSpec[],
  layout: ParameterLayout,
  worldSize: number,
  allocate: Allocate,
): CodedMemory | undefined {
  if (specs.length === 0) return undefined
  return {
    room: allocate('uint8', Math.max(...specs.map((spec) => formOf(spec, layout).roomFor(worldSize))), 'codes'),
    words: allocate('int32', 4096, 'random words'),
  }
}

/** The part of a rank that a compressed sum needs. */
export interface CodingRank extends Pick<WorkingRank, 'flat' | 'kernels' | 'step'> {
  readonly job: Pick<TrainJob, 'layout' | 'seed'>
}

/** Computes compressed sums on one rank. */
export class CodedSum {
  readonly #memory: CodedMemory
  readonly #rank: CodingRank
  readonly #forms = new Map<CodecSpec, Message | LowRankSum>()

  constructor(memory: CodedMemory, rank: CodingRank) {
    this.#memory = memory
    this.#rank = rank
  }

  /** data ← Σ decode(encode(data of rank r)). The tail is summed without compression. */
  *sum(comm: Communicator, spec: CodecSpec, data: F32, algorithm: AllReduceAlgorithm): RankTask {
    const form = this.#forms.get(spec) ?? formOf(spec, this.#rank.job.layout)
    this.#forms.set(spec, form)
    const { kernels } = this.#rank
    const lost = this.#remembered(spec.error)
    if (lost) kernels.axpy(1, lost, data.subarray(0, lost.length))
    const { room } = this.#memory
    if (form instanceof LowRankSum) {
      const basis = this.#rank.flat(form.spec.basis)
      return yield* form.sum(comm, algorithm, room, { data, basis, lost }, kernels, (into, first) => this.#fill(into, first))
    }

    const { own, all } = form.partsOf(room, comm.size)
    const [gather, answer] = form.exchanges(room, comm.size) as [Operation, Operation?]
    this.#write(form, data, own, lost, comm.rank)
    yield comm.start(gather, { waitsAtOnce: true, phase: 'gradients' })
    if (answer === undefined) return this.#add(form, all, data)
    if (comm.rank === 0) {
      this.#add(form, all, data)
      const rest = this.#remembered(form.spec.server?.error)
      if (rest) kernels.axpy(1, rest, data.subarray(0, rest.length))
      this.#write(form, data, own, rest, comm.size)
    }
    yield comm.start(answer, { waitsAtOnce: true, phase: 'gradients' })
    this.#add(form, own, data)
  }

  /** The accumulated compression error, without the tail. */
  #remembered(name: string | undefined): F32 | undefined {
    return name === undefined ? undefined : this.#rank.flat(name).subarray(0, this.#rank.job.layout.length)
  }

  /** @param lost - Receives the compression error */
  #write(form: Message, data: F32, codes: U8, lost: F32 | undefined, stream: number): void {
    const { job, kernels, step } = this.#rank
    const draw: Draw = (first, into) => kernels.philox(job.seed, codeStream + stream, step, first, into)
    form.write(data, codes, draw, this.#memory.words)
    if (!lost) return
    form.add(codes, data, -1)
    kernels.copy(data.subarray(0, lost.length), lost)
  }

  #add(form: Message, all: U8, data: F32): void {
    data.fill(0)
    for (let at = 0; at < all.length; at += form.bytes) form.add(all.subarray(at, at + form.bytes), data, 1)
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

/** The first random stream for compression. There is one per rank, and one for the reply of rank 0. */
const codeStream = 1 << 16
