import { elementCount } from '../../graph/graph.ts'
import type { Weighted } from '../../replace-head.ts'
import { OrtSession, type OrtTensor } from '../../runtime/ort.ts'
import { type Cache, DecoderGraph, type Phase } from './decoder-graph.ts'
import { PackedStep } from './decoder-packed.ts'

/** The sizes of a {@link Decoder}. */
export interface DecoderOptions {
  /** The most texts that are computed at once. */
  readonly slots: number
  /** The most tokens of one text. */
  readonly capacity: number
  readonly vocabulary: number
  readonly intraOpThreads: number
  /** Whether rounding may depend on the number of texts, which is faster. */
  readonly mayVary?: boolean
}

/** Computes a language model token by token. Each text has a slot in the key-value cache. */
export interface CachedDecoder extends Disposable {
  /** Starts a text in a slot. All tokens except the last are computed at once; that is the input of the next step. */
  begin(slot: number, prompt: readonly number[]): void
  /** Computes the {@link logits} of the first `count` slots. */
  step(count: number): void
  /** The scores of the next token of a text. Use them before the next call. */
  logits(slot: number): Float32Array
  /** The token of each of the last {@link logits}, if only the likely tokens have one. */
  readonly ids?: Int32Array
  /** Adds a token to a text, as the input of the next step. */
  append(slot: number, token: number): void
  /** Moves a text to a free slot, because a step computes the first slots without gaps. */
  move(from: number, to: number): void
}

/** From this many texts on, arithmetic limits a step instead of memory, so a matrix product is fastest. */
const manyTexts = 5

/** The decoder of the CPU. Close it to free its native memory. */
export class Decoder implements CachedDecoder {
  readonly #source: Weighted
  readonly #options: DecoderOptions
  readonly #graphs: Partial<Record<Phase, DecoderGraph>> = {}
  /** If it is present, it replaces the graph of a step. It has only one thread. */
  readonly #packed: PackedStep | undefined
  readonly #sessions: Partial<Record<Phase, OrtSession>> = {}
  /** A prompt is bound once for each slot, and a step once for each number of texts. */
  readonly #runs: Readonly<Record<'prompt' | 'step', (() => void)[]>> = { prompt: [], step: [] }
  readonly #caches: readonly (Cache & { readonly data: Float32Array<ArrayBuffer> })[]
  readonly #prompt: Int32Array<ArrayBuffer>
  readonly #length = new Int32Array(1)
  readonly #tokens: Int32Array<ArrayBuffer>
  readonly #positions: Int32Array<ArrayBuffer>
  readonly #logits: Float32Array<ArrayBuffer>

  constructor(source: Weighted, options: DecoderOptions) {
    const { slots, capacity, vocabulary } = options
    this.#source = source
    this.#options = options
    this.#graphs.prompt = new DecoderGraph(source, 'prompt', capacity)
    this.#caches = this.#graphs.prompt.caches.map((cache) => ({ ...cache, data: new Float32Array(slots * elementCount(cache.shape)) }))
    this.#prompt = new Int32Array(capacity)
    this.#tokens = new Int32Array(slots)
    this.#positions = new Int32Array(slots)
    this.#logits = new Float32Array(slots * vocabulary)
    const arrays = { tokens: this.#tokens, positions: this.#positions, logits: this.#logits, caches: this.#caches }
    this.#packed = options.intraOpThreads === 1 ? PackedStep.open(source, arrays) : undefined
  }

  begin(slot: number, prompt: readonly number[]): void {
    const length = prompt.length - 1
    this.#tokens[slot] = prompt[length]!
    this.#positions[slot] = length
    if (length === 0) return
    this.#prompt.set(prompt)
    this.#length[0] = length
    this.#runs.prompt[slot] ??= this.#bind('prompt', slot, 1, { tokens: this.#prompt, length: this.#length }, new Map())
    this.#runs.prompt[slot]()
  }

  step(count: number): void {
    this.#runs.step[count] ??= this.#bindStep(count)
    this.#runs.step[count]()
  }

  logits(slot: number): Float32Array {
    const { vocabulary } = this.#options
    return this.#logits.subarray(slot * vocabulary, (slot + 1) * vocabulary)
  }

  append(slot: number, token: number): void {
    this.#tokens[slot] = token
    this.#positions[slot]!++
  }

  move(from: number, to: number): void {
    this.#tokens[to] = this.#tokens[from]!
    this.#positions[to] = this.#positions[from]!
    for (const { data, shape } of this.#caches) {
      const length = elementCount(shape)
      data.copyWithin(to * length, from * length, (from + 1) * length)
    }
  }

  [Symbol.dispose](): void {
    for (const session of Object.values(this.#sessions)) session.close()
    this.#packed?.[Symbol.dispose]()
  }

  #bindStep(count: number): () => void {
    const { vocabulary, mayVary } = this.#options
    const isWide = mayVary && count >= manyTexts
    if (this.#packed && !isWide) return this.#packed.bind(count)
    const logits: OrtTensor = { shape: [count, vocabulary], type: 'float32', data: this.#logits.subarray(0, count * vocabulary) }
    const integers = { tokens: this.#tokens.subarray(0, count), positions: this.#positions.subarray(0, count) }
    return this.#bind(isWide ? 'wideStep' : 'step', 0, count, integers, new Map([['logits', logits]]))
  }

  #bind(
    phase: Phase,
    first: number,
    count: number,
    integers: Readonly<Record<string, Int32Array<ArrayBuffer>>>,
    outputs: Map<string, OrtTensor>,
  ): () => void {
    this.#graphs[phase] ??= new DecoderGraph(this.#source, phase, this.#options.capacity)
    const { onnx, weights } = this.#graphs[phase]
    const inputs = new Map(weights)
    for (const [name, data] of Object.entries(integers)) inputs.set(name, { shape: [data.length], type: 'int32', data })
    for (const { input, output, shape, data } of this.#caches) {
      const length = elementCount(shape)
      const tensor: OrtTensor = { shape: [count, ...shape], type: 'float32', data: data.subarray(first * length, (first + count) * length) }
      inputs.set(input, tensor)
      outputs.set(output, tensor)
    }
    const { intraOpThreads } = this.#options
    // ONNX Runtime's rewrites make the products of a wide step slower.
    this.#sessions[phase] ??= OrtSession.create(onnx.finish(phase), { intraOpThreads, arena: 'own', asWritten: phase === 'wideStep' })
    return this.#sessions[phase].bind(inputs, outputs)
  }
}
