import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import type { DataProgress } from '../../read-context.ts'
import { closedWithRun } from '../../../base/memory/run-scope.ts'
import type { Origin } from '../../origin.ts'
import { type Computing, type Encoded, type EncoderOptions, EncoderThread } from './encoder-thread.ts'
import { availableCores } from '../../../base/memory/machine.ts'
import { type EncoderFiles, receivedEncoder } from './sent-encoders.ts'
import { encoderGpu } from './encoder-device.ts'

/** Identifies an encoder in a saved model, which does not contain its weights. */
export interface EncoderFacts {
  /** `hf:NAME@COMMIT`, or the absolute path of a folder. */
  readonly source: string
  readonly origin: Origin
  /** The number of values in an embedding. */
  readonly width: number
  /** The first values for {@link probeText}. A folder has no commit, so only they show whether it still has the same model. */
  readonly probe: readonly number[]
  /** Whether it was read with only its basic settings. */
  readonly isBasic: boolean
  /** Absent if long texts are always cut. */
  readonly poolsLong?: true
}

const probeText = 'A quiet, moving film about 2 old friends.'
const probeValues = 16

/** The number of texts whose embeddings are remembered, in addition to those of training columns. */
const recentTexts = 20_000
/** The most texts and characters in one request to the thread. Progress is reported between requests. */
const largestRequest = { texts: 256, characters: 50_000 } as const
/** The texts in one request to a GPU. They fill whole batches. */
const gpuRequestTexts = 2048
/** Each encoder has a thread and its weights, so only this many are kept. */
const mostEncoders = 4

/** The encoders of this thread, in order of last use. */
const encoders = new Set<Encoder>()

/** A pretrained text encoder. It remembers its results, so that folds, trials and scores share the embedding of each text. */
export class Encoder {
  readonly facts: EncoderFacts
  readonly files: EncoderFiles
  /** The name that it was opened with, and its exact version. */
  readonly #keys: readonly string[]
  readonly #options: EncoderOptions
  /** A GPU has the results of the CPU, unless it has a lower precision. */
  readonly #byPrecision = new Map<string, Map<string, Float32Array>>()
  /** The number of distinct texts in each training column. */
  readonly #reserved = new Map<string, number>()
  #source: string
  #thread: EncoderThread | undefined

  /**
   * Returns the encoder for `hf:NAME` or a folder, and loads it if necessary.
   * @param onProgress - Receives the progress of downloads
   */
  static of(name: string, options: EncoderOptions = {}, onProgress?: (progress: DataProgress) => void): Encoder {
    const key = keyOf(name, options)
    const encoder = [...encoders].find((each) => each.#keys.includes(key)) ?? new Encoder(name, options, onProgress)
    encoders.delete(encoder)
    encoders.add(encoder)
    for (const oldest of [...encoders].slice(0, -mostEncoders)) {
      oldest.release()
      encoders.delete(oldest)
    }
    return encoder
  }

  private constructor(name: string, options: EncoderOptions, onProgress?: (progress: DataProgress) => void) {
    this.#source = name
    this.#options = options
    const { origin, files, values } = this.#encode([probeText], { intraOpThreads: defaultThreads() }, onProgress)
    this.#source = origin.commit === undefined ? (receivedEncoder(name)?.source ?? resolve(name)) : `${origin.name}@${origin.commit}`
    this.files = { source: this.#source, origin, files }
    this.#keys = [name, this.#source].map((each) => keyOf(each, options))
    const probe = [...unitLength(values).subarray(0, probeValues)]
    this.facts = {
      source: this.#source,
      origin,
      width: values.length,
      probe,
      isBasic: options.isBasic === true,
      ...(!options.cutsLong && { poolsLong: true }),
    }
  }

  get #vectors(): Map<string, Float32Array> {
    return this.#byPrecision.getOrInsertComputed(encoderGpu()?.precision ?? 'float32', () => new Map())
  }

  /** Makes room to remember all texts of a training column. */
  reserve(column: string, texts: number): void {
    this.#reserved.set(column, Math.max(texts, this.#reserved.get(column) ?? 0))
  }

  /** The embedding of each text, with length 1. The caller must not change them. */
  vectorsOf(texts: readonly string[]): Float32Array[] {
    for (const _ of this.compute(texts));
    const known = this.#vectors
    const vectors = texts.map((text) => known.get(text)!)
    const room = [...this.#reserved.values()].reduce((sum, count) => sum + count, recentTexts)
    for (const oldest of known.keys()) {
      if (known.size <= room) break
      known.delete(oldest)
    }
    return vectors
  }

  /** Computes the embeddings that are not remembered, and yields the progress in texts. */
  *compute(texts: Iterable<string>, threads = defaultThreads()): Generator<{ readonly done: number; readonly total: number }> {
    const [known, gpu] = [this.#vectors, encoderGpu()]
    // A batch is padded to its longest text, so texts of similar length go together.
    const missing = [...new Set(texts)].filter((text) => !known.has(text)).sort((a, b) => a.length - b.length)
    const { width } = this.facts
    for (let done = 0; done < missing.length;) {
      const some = gpu ? missing.slice(done, done + gpuRequestTexts) : nextRequest(missing, done)
      const { values } = this.#encode(some, gpu ?? { intraOpThreads: threads })
      for (const [at, text] of some.entries()) known.set(text, unitLength(values.subarray(at * width, (at + 1) * width)))
      done += some.length
      yield { done, total: missing.length }
    }
  }

  /** Frees the weights, and keeps the embeddings. A new text loads the weights again. */
  release(): void {
    const thread = this.#thread
    this.#thread = undefined
    thread?.close()
  }

  #encode(texts: readonly string[], computing: Computing, onProgress?: (progress: DataProgress) => void): Encoded {
    if (this.#thread === undefined) closedWithRun({ close: async () => this.release() })
    this.#thread ??= new EncoderThread(this.#source, this.#options)
    try {
      return this.#thread.encode(texts, computing, onProgress)
    } catch (error) {
      this.release()
      throw error
    }
  }
}

const weightFiles = ['model.safetensors', 'onnx/model.onnx', 'model.onnx']

/** The key of a folder includes the time of its weights, because a script may save another model there. */
function keyOf(name: string, { maxTokens, isBasic = false, cutsLong = false }: EncoderOptions): string {
  const form = `${maxTokens} ${isBasic} ${cutsLong}`
  if (name.startsWith('hf:')) return `${name} ${form}`
  return `${resolve(name)} ${form} ${weightFiles.map((file) => changedMs(join(name, file))).join()}`
}

function changedMs(path: string): number | undefined {
  try {
    return statSync(path).mtimeMs
  } catch {
    return undefined
  }
}

/** Workers already run in parallel, so each gets one thread. Other callers get up to eight. */
const defaultThreads = (): number => (isMainThread ? Math.min(8, availableCores()) : 1)

function nextRequest(texts: readonly string[], start: number): readonly string[] {
  const most = texts.slice(start, start + largestRequest.texts)
  return most.slice(0, Math.max(16, Math.floor(largestRequest.characters / Math.max(1, most.at(-1)!.length))))
}

/** Scales an embedding in place. All encoders then give features of the same size as TF-IDF, so the same options of estimators suit them. */
function unitLength(vector: Float32Array): Float32Array {
  const length = Math.sqrt(vector.reduce((sum, value) => sum + value * value, 0)) || 1
  for (let at = 0; at < vector.length; at++) vector[at] /= length
  return vector
}
