/** The decoder of a GPU. The weights and the key-value cache stay there, and a step returns only the logits of the likely tokens. */
import { setImmediate } from 'node:timers/promises'
import type { F32 } from '../../../base/memory/dtype.ts'
import { availableCores } from '../../../base/memory/machine.ts'
import { upTo } from '../../../base/up-to.ts'
import { parameterPrefix } from '../../graph/graph.ts'
import type { Weighted } from '../../replace-head.ts'
import type { Precision } from '../../runtime/choice/driver-plan.ts'
import { distance, requireClose } from '../../runtime/device/check/on-cpu.ts'
import { notedOnce } from '../../runtime/device/compile-once.ts'
import type { DeviceProgram } from '../../runtime/device/device-program.ts'
import { ModelOnDevice } from '../../runtime/device/for-predictions.ts'
import { nextPrefix } from '../../runtime/device/hlo/signature.ts'
import { peekValues } from '../unseen-values.ts'
import { type CachedDecoder, Decoder } from './decoder.ts'
import { cachesOf, groupsOf, groupTokens, lowerClearing, lowerPass, type PassSizes, promptTokens, vocabularyOf } from './device-passes.ts'
import { SharedWeights } from './shared-weights.ts'

/** Each capacity needs its own programs, so it is a power of two from this one on. */
const leastCapacity = 256

/** The largest relative difference between the logits of the device and those of the CPU. */
const limits = { float32: 1e-3, tf32: 0.01, bfloat16: 0.08 }

/** The inputs of a pass. */
const numbersFor = (count: number) => ({ tokens: new Int32Array(count), positions: new Int32Array(count), slots: new Int32Array(count) })

export class DeviceDecoder implements CachedDecoder {
  readonly ids: Int32Array
  readonly #logits: Float32Array
  readonly #weights: SharedWeights<ModelOnDevice>
  readonly #sizes: PassSizes
  readonly #vocabulary: number
  /** They only name the arrays on the device, so they never get memory on the host. */
  readonly #caches: readonly F32[]
  readonly #releases: readonly (() => void)[]
  readonly #prompt = numbersFor(promptTokens)
  readonly #step: ReturnType<typeof numbersFor>
  readonly #candidates: F32
  readonly #programs: Readonly<Record<'prompt' | 'step', DeviceProgram>>
  readonly #runs: Readonly<Record<'prompt' | 'step', () => void>>
  /** For each slot of the caller, the slot in the cache. So a text moves without a copy. */
  readonly #places: number[]

  /** @throws {BackendError} BACKEND without a GPU, or if its logits differ from those of the CPU */
  static async open(source: Weighted, needed: PassSizes, precision: Precision = 'float32'): Promise<DeviceDecoder> {
    const parameters = Object.values(peekValues(source)) as F32[]
    const weights = SharedWeights.of(source, `gpu ${precision}`, () => new ModelOnDevice(parameters, precision))!
    using unlessOpened = new DisposableStack()
    unlessOpened.defer(() => weights.release())
    const capacity = Math.max(leastCapacity, 2 ** Math.ceil(Math.log2(needed.capacity)))
    const sizes = { ...needed, capacity }
    const clearing = weights.copy.program(`clear ${sizes.slots} ${capacity}`, () => lowerClearing(source.model, sizes, precision))
    // The other programs block this thread for much longer, so the note about compiling gets its turn now.
    await setImmediate()
    const decoder = new DeviceDecoder(source, weights, sizes, clearing)
    unlessOpened.defer(() => decoder.#freeCaches())
    await decoder.#check(source, needed.capacity)
    unlessOpened.move()
    return decoder
  }

  private constructor(source: Weighted, weights: SharedWeights<ModelOnDevice>, sizes: PassSizes, clearing: DeviceProgram) {
    const { model } = source
    const { mirror, precision } = weights.copy
    const key = `${sizes.slots} ${sizes.capacity}`
    this.#programs = {
      prompt: weights.copy.program(`prompt ${key}`, () => lowerPass(model, sizes, precision, 'prompt')),
      step: weights.copy.program(`step ${key} ${sizes.topK}`, () => lowerPass(model, sizes, precision, 'step')),
    }
    const caches = cachesOf(model, sizes).map(({ name, length }) => [name, new Float32Array(length)] as const)
    this.#weights = weights
    this.#sizes = sizes
    this.#vocabulary = vocabularyOf(model)
    this.#caches = caches.map(([, values]) => values)
    this.#releases = this.#caches.map((values) => mirror.keep(values))
    this.#step = numbersFor(sizes.slots)
    this.#places = upTo(sizes.slots)
    this.#step.slots.set(this.#places)
    const groups = groupsOf(model, sizes.topK)
    this.#candidates = new Float32Array(sizes.slots * groups * (1 + groupTokens))
    this.#logits = new Float32Array(groups * groupTokens)
    this.ids = new Int32Array(groups * groupTokens)
    const arrays = Object.fromEntries([
      ...Object.entries(peekValues(source)).map(([name, values]) => [parameterPrefix + name, values]),
      ...caches.flatMap(([name, values]) => [name, nextPrefix + name].map((each) => [each, values])),
    ])
    clearing.bind(arrays).run()
    this.#runs = {
      prompt: this.#programs.prompt.bind({ ...arrays, ...this.#prompt }).run,
      step: this.#programs.step.bind({ ...arrays, ...this.#step, candidates: this.#candidates }).run,
    }
  }

  async #check(source: Weighted, capacity: number): Promise<void> {
    const { mirror, checked } = this.#weights.copy
    const { step } = this.#programs
    if (checked.has(step)) return
    const compare = async () => ({ error: this.#compareWithCpu(source, capacity) })
    mirror.log.addCheck(await notedOnce(step.compiled, compare, ({ error }) => error > 0))
    mirror.log.endStep('token')
    checked.add(step)
  }

  begin(slot: number, prompt: readonly number[]): void {
    const [place, length] = [this.#places[slot]!, prompt.length - 1]
    const { tokens, positions, slots } = this.#prompt
    for (let start = 0; start < length; start += promptTokens) {
      const part = prompt.slice(start, Math.min(length, start + promptTokens))
      tokens.fill(0).set(part)
      positions.fill(0).set(part.map((_, at) => start + at))
      slots.fill(this.#sizes.slots).fill(place, 0, part.length)
      this.#runs.prompt()
    }
    this.#step.tokens[place] = prompt[length]!
    this.#step.positions[place] = length
  }

  /** The program always computes all slots. A free one repeats its last token. */
  step(): void {
    this.#runs.step()
  }

  /** The tokens are in ascending order, so the same random number draws the same token as on the CPU. */
  logits(slot: number): Float32Array {
    const groups = this.ids.length / groupTokens
    const own = this.#candidates.subarray(this.#places[slot]! * groups * (1 + groupTokens))
    const starts = upTo(groups).map((group) => group * (1 + groupTokens))
    for (const [at, start] of starts.sort((a, b) => own[a]! - own[b]!).entries()) {
      this.#logits.set(own.subarray(start + 1, start + 1 + groupTokens), at * groupTokens)
      for (let token = 0; token < groupTokens; token++) this.ids[at * groupTokens + token] = own[start]! * groupTokens + token
    }
    return this.#logits
  }

  append(slot: number, token: number): void {
    this.#step.tokens[this.#places[slot]!] = token
    this.#step.positions[this.#places[slot]!]!++
  }

  move(from: number, to: number): void {
    const free = this.#places[to]!
    this.#places[to] = this.#places[from]!
    this.#places[from] = free
  }

  [Symbol.dispose](): void {
    this.#freeCaches()
    this.#weights.release()
  }

  #freeCaches(): void {
    this.#weights.copy.mirror.forget([...this.#caches, this.#candidates])
    for (const release of this.#releases) release()
  }

  /** Continues a made-up prompt in the last slot. @returns the relative difference of the logits, or 0 if the CPU's are not finite */
  #compareWithCpu(source: Weighted, capacity: number): number {
    const { mirror, precision } = this.#weights.copy
    const vocabulary = this.#vocabulary
    const prompt = upTo(Math.min(capacity, promptTokens + 4)).map((at) => (7 * at + 3) % vocabulary)
    using cpu = new Decoder(source, { slots: 1, capacity: prompt.length, vocabulary, intraOpThreads: availableCores() })
    cpu.begin(0, prompt)
    cpu.step(1)
    this.begin(this.#sizes.slots - 1, prompt)
    this.step()
    const [all, logits] = [cpu.logits(0), this.logits(this.#sizes.slots - 1)]
    const highest = (values: Float32Array): number => values.reduce((a, b) => Math.max(a, b))
    // The last group is filled up with tokens that do not exist, and `distance` skips their NaN.
    const expected = Float32Array.of(highest(all), ...Array.from(this.ids, (id) => all[id] ?? Number.NaN))
    const error = distance(expected, Float32Array.of(highest(logits), ...logits)) / (distance(expected) || 1)
    requireClose(['the next token'], [error], () => limits[precision], mirror.device.name)
    return error
  }
}
