import { signalOf, type Stoppable, throwIfAborted } from '../base/abort.ts'
import { GrowableArray } from '../data/growable-array.ts'
import { flatten, isListOfRows, type Numbers } from '../data/numbers.ts'
import { requireNumbers } from '../data/require-numbers.ts'
import { textLengths } from '../data/text-length.ts'
import { ConfigError, ShapeError } from '../base/errors.ts'
import { kinds, requireOptions, shown } from '../base/option-checks.ts'
import { elementsPerSample, type Graph, isBatchDim, outputNamed, parameterPrefix } from './graph/graph.ts'
import { arrayConstructor, type F32, type NumericArray } from '../base/memory/dtype.ts'
import type { CompileOptions } from './runtime/compile.ts'
import type { Bound, Executable, TensorInfo } from './runtime/executable.ts'
import type { TableRows } from '../data/preprocessing/table.ts'
import { upTo } from '../base/up-to.ts'
import { compileByLength } from './compile-by-length.ts'
import { isLong, isPacked } from './inference/few-rows.ts'
import type { Model } from './model.ts'
import { requireTokens, tokenRanges, type TokenRanges } from './token-range.ts'
import { inferenceGraph } from './training-graph.ts'
import { type DeviceChoice, deviceOptions, requireDeviceChoice } from './device-choice.ts'
import { gpuBatchSize, type RowKind } from './inference/gpu-batch-size.ts'

/** Options of {@link Predictor.open}. */
export interface PredictorOptions extends DeviceChoice {
  /** Maximum number of rows that are computed at once; the last batch of a call is padded (default: 64; 1 for attention over 512 or more positions; for a pretrained model 16 texts or 4 images; on a GPU up to 1024 rows, 256 texts or 64 files, and fewer for a large model). */
  readonly batchSize?: number
  /** Number of threads that compute one operator (default: 1). */
  readonly intraOpThreads?: number
}

export const predictorOptions = { batchSize: kinds.count, intraOpThreads: kinds.count, ...deviceOptions }

/** The predictions of a model for some rows. */
export interface Predictions {
  /** The number of rows, then the shape of one prediction: `[5, 10]` for ten classes, or `[5, 64, 65]` for 64 positions with 65 classes. */
  readonly shape: readonly number[]
  /** The outputs, in row-major order. */
  readonly values: F32
  /** The most likely class of each row. Only for classifiers with named classes. */
  readonly labels?: readonly string[]
  /** The probability of each class, row by row, in the order of the model's `classes`. Only for named classes, and for several labels. */
  readonly probabilities?: F32
  /** The continuation of each prompt. Only for language models; `values` then has its tokens, followed by the end token. */
  readonly texts?: readonly string[]
}

/** Rows of numbers, either in one flat array or as a list of rows. */
type RowsOfInput = ArrayLike<number> | readonly Numbers[]

/** The input rows of a model. For a model with several inputs, an object with the rows of each input by name. */
export type InputRows = RowsOfInput | Readonly<Record<string, RowsOfInput>>

/** Converts rows before a prediction, and the predictions after it. */
export interface RowForm {
  /** Converts rows to numbers. Returns rows in an unknown form unchanged. */
  read(rows: InputRows | TableRows): InputRows
  /** Takes the place of `read` for rows that are converted one batch at a time, such as images. Undefined for rows in another form. */
  batches?(rows: InputRows | TableRows, batchSize: number): AsyncIterable<Float32Array> | undefined
  answer(predictions: Predictions): Predictions
  /** For a model with one output for each text: the token that fills its rows. Texts of similar length are then computed together. */
  readonly padding?: number
  /** Whether the model is pretrained, and thus large. It then runs on the faster backend, and its parameters are not copied. */
  readonly isPretrained?: boolean
  /** Whether the model runs on the faster backend, although it is not pretrained (default: false). */
  readonly choosesBackend?: boolean
  /** The user has never had access to the parameter values. */
  readonly isUnseen?: boolean
  /** The default of the option `batchSize`, if the rows need another one. */
  readonly batchSize?: number
  /** The kind of the rows, which limits a batch on a GPU (default: `numbers`). */
  readonly kind?: RowKind
}

/**
 * A compiled model for repeated predictions. Close it or declare it with `await using`, because its native memory is not garbage-collected.
 */
export class Predictor implements AsyncDisposable {
  readonly #executable: Executable
  readonly #bound: Bound
  readonly #inputs: Readonly<Record<string, NumericArray>>
  readonly #parameters: Readonly<Record<string, NumericArray>>
  readonly #output: F32
  readonly #batchSize: number
  /** The valid ids of each input. */
  readonly #ranges: ReadonlyMap<string, TokenRanges>
  readonly #form: RowForm
  /** Shape of the prediction for one row. */
  readonly shape: readonly number[]
  /** Resolves when all pending calls have finished. Calls share one batch buffer, so they run one at a time. */
  #pending: Promise<unknown> = Promise.resolve()

  private constructor(executable: Executable, graph: Graph, parameters: Readonly<Record<string, F32>>, batchSize: number, form: RowForm) {
    const arraysOf = (tensors: readonly TensorInfo[]) =>
      Object.fromEntries(tensors.map(({ name, dtype, length }) => [name, new (arrayConstructor(dtype))(length)]))
    this.#form = form
    this.#executable = executable
    this.#parameters = parameters
    this.#batchSize = batchSize
    this.#inputs = arraysOf(executable.inputs.filter(({ name }) => !name.startsWith(parameterPrefix)))
    const outputs = arraysOf(executable.outputs)
    this.#output = outputs.output as F32
    this.#bound = executable.bind({ ...this.#inputs, ...parameters, ...outputs })
    const [rows, ...rest] = outputNamed(graph, 'output').shape
    const positions = rows === undefined ? 1 : elementsPerSample([rows])
    this.shape = [...(positions === 1 ? [] : [positions]), ...rest.map(Number)]
    const numbers = graph.inputs.filter(({ name }) => name in this.#inputs)
    this.#ranges = new Map(numbers.map(({ name }) => [name, tokenRanges(graph, name)]))
  }

  /**
   * Compiles the inference form of a model.
   * @param values - Parameter values by name
   * @throws {ConfigError} CONFIG if a parameter has no values, or the batch size is not a positive integer
   */
  static async open(
    model: Model,
    values: Readonly<Record<string, Float32Array>>,
    options: PredictorOptions = {},
    form: RowForm = { read: (rows) => rows as InputRows, answer: (predictions) => predictions },
  ): Promise<Predictor> {
    requireOptions('predictor', options, predictorOptions)
    requireDeviceChoice('predictor', options)
    const isOnGpu = options.device === 'gpu'
    const { padding, isPretrained = false, kind = 'numbers' } = form
    const graph = inferenceGraph(model)
    const usual = isOnGpu ? gpuBatchSize(graph, kind) : (form.batchSize ?? (isPretrained ? 16 : isLong(model) ? 1 : 64))
    const { batchSize: asked = usual, intraOpThreads = 1, precision } = options
    const batchSize = Math.min(asked, largestBatch(graph))
    const parameters: Record<string, F32> = {}
    // A device would miss a change of the caller's arrays.
    const sharesValues = isOnGpu ? form.isUnseen === true : isPretrained
    const packed = !isOnGpu && !isPretrained && !form.choosesBackend && isPacked(model) ? weightsOf(graph) : undefined
    for (const { name, shape } of graph.inputs) {
      if (!name.startsWith(parameterPrefix)) continue
      const given = requireValues(values, name.slice(parameterPrefix.length), elementsPerSample(shape)) as F32
      // The backend has its own copy of packed weights, so only `holds` needs another.
      parameters[name] = sharesValues || (form.isUnseen && packed?.has(name)) ? given : new Float32Array(given)
    }
    const compileWith = (chosen: Partial<CompileOptions>) => compileByLength(model, inferenceGraph, padding, { batchSize, ...chosen })
    const onCpu: Partial<CompileOptions> = {
      intraOpThreads,
      ...((isPretrained || form.choosesBackend || isLong(model)) && { driver: 'auto' }),
      weights: packed && Object.fromEntries(Object.entries(parameters).filter(([name]) => packed.has(name))),
    }
    const gpu = isOnGpu && (await import('./runtime/device/for-predictions.ts'))
    const executable = await (gpu ? gpu.compileForPredictions(Object.values(parameters), compileWith, precision) : compileWith(onCpu))
    try {
      return new Predictor(executable, graph, parameters, batchSize, form)
    } catch (error) {
      await executable.close()
      throw error
    }
  }

  /**
   * Predicts rows, which are normalised as in training. The carried state of a language model starts at zero in every batch.
   * @param rows - A flat array or a list of rows, or an object of these by input name. A predictor from a trained model also accepts
   *   everything that the model's `predict` accepts. Do not change the rows until the promise resolves.
   * @throws {ShapeError} SHAPE if the number of elements is not a multiple of the row length
   * @throws {ConfigError} CONFIG for bytes, because only a dataset knows how to scale them
   * @throws {DataError} DATA if an id is not an integer or is outside its embedding table, or if a number is too large for float32
   */
  async predict(rows: InputRows | TableRows, options: Stoppable = {}): Promise<Predictions> {
    const signal = signalOf('predict', options)
    throwIfAborted(signal)
    const batches = this.#form.batches?.(rows, this.#batchSize)
    if (batches) return this.#inTurn(() => this.#computeBatches(batches, signal))
    const named = this.#named(this.#form.read(rows))
    for (const [name, given] of Object.entries(named)) {
      if (!(this.#inputs[name] instanceof Float32Array) || !(given instanceof Uint8Array)) continue
      throw new ConfigError(
        `predict: the bytes of ${name} are not scaled as in training — expected a dataset, or a Float32Array that is scaled like the training rows`,
      )
    }
    const count = this.#countRows(named)
    for (const [name, given] of Object.entries(named))
      if (this.#inputs[name] instanceof Float32Array)
        requireNumbers(`predict: ${name} cannot be used`, given, given.length / count, { missing: true })
    for (const [name, ranges] of this.#ranges) requireTokens(named[name] ?? [], ranges, `predict: ${name} cannot be used`)
    return this.#inTurn(() => this.#compute(named, count, signal))
  }

  async #inTurn(compute: () => Promise<Predictions>): Promise<Predictions> {
    const result = this.#pending.then(compute)
    this.#pending = result.catch(() => undefined)
    return this.#form.answer(await result)
  }

  /** Whether the predictor was opened with exactly these parameter values. */
  holds(values: Readonly<Record<string, Float32Array>>): boolean {
    const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer => Buffer.from(buffer, byteOffset, byteLength)
    return Object.entries(this.#parameters).every(([name, own]) => {
      const given = values[name.slice(parameterPrefix.length)]!
      const isShared = this.#form.isPretrained && this.#executable.plan?.driver !== 'xla'
      return isShared ? own === given : own !== given && bytesOf(own).equals(bytesOf(given))
    })
  }

  async #computeBatches(batches: AsyncIterable<Float32Array>, signal?: AbortSignal): Promise<Predictions> {
    const values = new GrowableArray('float32')
    for await (const batch of batches) {
      const named = this.#named(batch)
      values.append((await this.#compute(named, this.#countRows(named), signal)).values)
    }
    return { shape: [values.length / (this.#output.length / this.#batchSize), ...this.shape], values: values.toArray() }
  }

  async #compute(named: Readonly<Record<string, ArrayLike<number>>>, count: number, signal?: AbortSignal): Promise<Predictions> {
    const width = this.#output.length / this.#batchSize
    const values = new Float32Array(count * width)
    for (const [name, array] of Object.entries(this.#inputs)) if (!(name in named)) array.fill(0)
    const order = orderOf(named, count, this.#form.padding)
    for (let first = 0; first < count; first += this.#batchSize) {
      const size = Math.min(this.#batchSize, count - first)
      const rowAt = (i: number): number => (order ? order[first + i]! : first + i)
      for (const [name, given] of Object.entries(named)) fillRows(this.#inputs[name] as NumericArray, given, rowAt, size, this.#batchSize)
      await this.#bound.run()
      throwIfAborted(signal)
      if (order) for (let i = 0; i < size; i++) values.set(this.#output.subarray(i * width, (i + 1) * width), rowAt(i) * width)
      else values.set(this.#output.subarray(0, size * width), first * width)
    }
    return { shape: [count, ...this.shape], values }
  }

  /** Waits for pending calls, then frees the native memory. Can be called more than once. */
  async close(): Promise<void> {
    await this.#pending
    await this.#executable.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #named(rows: InputRows): Readonly<Record<string, ArrayLike<number>>> {
    const names = Object.keys(this.#inputs).filter((name) => !name.startsWith('carry:'))
    if (!isRows(rows)) throw wrongRows(rows)
    if (!('length' in rows)) {
      const unknown = Object.keys(rows).find((name) => !names.includes(name))
      if (unknown === undefined && names.every((name) => name in rows))
        return Object.fromEntries(Object.entries(rows).map(([name, given]) => [name, inOneArray(given)]))
      const hint = 'values' in rows ? ' (pass the dataset itself, not one of its fields)' : ''
      throw new ConfigError(`predict: the inputs do not fit — expected ${names.join(', ')}, got ${Object.keys(rows).join(', ')}${hint}`)
    }
    const [only, ...others] = names
    if (only === undefined || others.length > 0)
      throw new ConfigError(`predict: the model has several inputs — expected an array for each of ${names.join(', ')} by name`)
    return { [only]: inOneArray(rows as RowsOfInput) }
  }

  #countRows(named: Readonly<Record<string, ArrayLike<number>>>): number {
    const counts = Object.entries(named).map(([name, given]) => {
      const width = (this.#inputs[name] as NumericArray).length / this.#batchSize
      if (given.length % width !== 0)
        throw new ShapeError(`predict: ${name} has an incomplete row — expected a multiple of ${width} elements, got ${given.length}`)
      return given.length / width
    })
    const [count = 0] = counts
    if (counts.some((other) => other !== count))
      throw new ShapeError(`predict: the inputs have different numbers of rows — expected one number, got ${counts.join(', ')}`)
    return count
  }
}

function inOneArray(rows: RowsOfInput): ArrayLike<number> {
  return isListOfRows(rows) ? flatten(rows, 'predict') : (rows as ArrayLike<number>)
}

/** Whether `rows` is an array of numbers, a list of rows, or an object of these. A promise or a file name is not. */
function isRows(rows: unknown): boolean {
  if (isListOfRows(rows)) return true
  if (typeof rows !== 'object' || rows === null || 'then' in rows) return false
  return !('length' in rows) || ['number', 'undefined'].includes(typeof (rows as ArrayLike<unknown>)[0])
}

function wrongRows(rows: unknown): ConfigError {
  return new ConfigError(
    `predict: the rows cannot be read — expected a dataset, a flat array of numbers or a list of rows, got ${shown(rows)} (read files with data.readFile)`,
  )
}

function weightsOf({ nodes }: Graph): Set<string> {
  return new Set(nodes.flatMap(({ op, inputs }) => (op === 'matmul' ? [inputs[1]!] : [])))
}

function requireValues(values: Readonly<Record<string, Float32Array>>, name: string, length: number): Float32Array {
  const array = values[name]
  if (array?.length === length) return array
  throw new ConfigError(`predict: the values of ${name} do not fit — expected ${length} elements, got ${array?.length ?? 'none'}`)
}

/** The rows of texts, with the longest first. Undefined for other rows, which keep their order. */
function orderOf(named: Readonly<Record<string, ArrayLike<number>>>, count: number, padding: number | undefined): number[] | undefined {
  const [tokens] = Object.values(named)
  if (padding === undefined || tokens === undefined || count === 0) return undefined
  const lengths = textLengths(tokens, tokens.length / count, padding)
  return upTo(count).sort((a, b) => lengths[b]! - lengths[a]!)
}

/** Copies `size` rows of `given`. Pads the batch with the first of them, so that all ids are valid. */
function fillRows(into: NumericArray, given: ArrayLike<number>, rowAt: (i: number) => number, size: number, batchSize: number): void {
  const width = into.length / batchSize
  for (let i = 0; i < size; i++) {
    const row = rowAt(i)
    for (let j = 0; j < width; j++) into[i * width + j] = given[row * width + j] as number
  }
  for (let i = size; i < batchSize; i++) into.copyWithin(i * width, 0, width)
}

/** Every batch is padded to its full size. Above this size, a batch takes more memory, but is no faster. */
function largestBatch({ inputs, nodes }: Graph): number {
  const valuesPerRow = [...inputs, ...nodes].reduce((sum, { shape }) => sum + (shape.some(isBatchDim) ? elementsPerSample(shape) : 0), 1)
  return Math.max(256, Math.min(2 ** 16, Math.floor(2 ** 26 / valuesPerRow)))
}
