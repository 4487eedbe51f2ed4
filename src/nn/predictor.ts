import { flatten, isListOfRows, type Numbers } from '../data/numbers.ts'
import { ConfigError, DataError, ShapeError } from '../errors.ts'
import { kinds, requireOptions, shown } from '../option-checks.ts'
import { elementsPerSample, outputNamed, parameterPrefix } from '../graph/graph.ts'
import type { NumericArray, F32 } from '../memory/dtype.ts'
import { arrayConstructor } from '../memory/dtype.ts'
import { compile } from '../runtime/compile.ts'
import type { Bound, Executable } from '../runtime/executable.ts'
import type { TableRows } from '../preprocessing/table.ts'
import type { Model } from './model.ts'
import { requireTokens, tokenRanges } from './token-range.ts'
import type { TokenRanges } from './token-range.ts'
import { inferenceGraph } from './training-graph.ts'

/** Options of {@link Predictor.open}. */
export interface PredictorOptions {
  /** Rows that are computed at once (default 64); the last rows of a call are filled up. */
  readonly batchSize?: number
  /** Default 1. */
  readonly intraOpThreads?: number
}

/** What a model says of some rows. */
export interface Predictions {
  /** Rows, then the shape of one row's answer: `[5, 10]`, ten scores for each of five rows. Positions of a row come before its scores: `[5, 64, 65]`. */
  readonly shape: readonly number[]
  /** Row after row. */
  readonly values: F32
  /** Of a classifier whose classes have names: that of the most likely one, for each row. */
  readonly labels?: readonly string[]
  /** Of such a classifier: the probability of each class, row after row, in the order of `classes` of the model. */
  readonly probabilities?: F32
}

/** Rows of numbers: one after the other in one array, or a list. */
type RowsOfInput = ArrayLike<number> | readonly Numbers[]

/** Rows as a model takes them, of several inputs for each by name. */
export type InputRows = RowsOfInput | Readonly<Record<string, RowsOfInput>>

/** What a model is asked, and what it says. */
export interface RowForm {
  /** Elements of rows in any form; what it does not know, as it is. */
  read(rows: InputRows | TableRows): InputRows
  answer(predictions: Predictions): Predictions
}

/** A trained model that is ready to answer, batch by batch. Close it, or bind it with `await using`: native memory is not collected. */
export class Predictor implements AsyncDisposable {
  readonly #executable: Executable
  readonly #bound: Bound
  readonly #inputs: Readonly<Record<string, NumericArray>>
  readonly #parameters: Readonly<Record<string, NumericArray>>
  readonly #output: F32
  readonly #batchSize: number
  /** Of the int32 inputs. */
  readonly #ranges: ReadonlyMap<string, TokenRanges>
  readonly #form: RowForm
  /** Shape of the answer to one row. */
  readonly shape: readonly number[]
  /** Resolves when all that was asked for has been answered: questions share one batch, and take turns. */
  #answered: Promise<unknown> = Promise.resolve()

  private constructor(
    executable: Executable,
    bound: Bound,
    inputs: Readonly<Record<string, NumericArray>>,
    parameters: Readonly<Record<string, NumericArray>>,
    output: F32,
    batchSize: number,
    shape: readonly number[],
    ranges: ReadonlyMap<string, TokenRanges>,
    form: RowForm,
  ) {
    this.#form = form
    this.#executable = executable
    this.#bound = bound
    this.#inputs = inputs
    this.#parameters = parameters
    this.#output = output
    this.#batchSize = batchSize
    this.shape = shape
    this.#ranges = ranges
  }

  /**
   * Compiles the inference form of a model.
   * @param values - Parameter values by name
   * @throws {ConfigError} CONFIG when a parameter has no values, or the batch size is no positive integer
   */
  static async open(
    model: Model,
    values: Readonly<Record<string, Float32Array>>,
    options: PredictorOptions = {},
    form: RowForm = { read: (rows) => rows as InputRows, answer: (predictions) => predictions },
  ): Promise<Predictor> {
    requireOptions('predictor', options, { batchSize: kinds.count, intraOpThreads: kinds.count })
    const { batchSize = 64, intraOpThreads = 1 } = options
    const graph = inferenceGraph(model)
    const executable = await compile(graph, { batchSize, intraOpThreads })
    try {
      const inputs: Record<string, NumericArray> = {}
      const parameters: Record<string, NumericArray> = {}
      for (const { name, dtype, length } of executable.inputs) {
        if (!name.startsWith(parameterPrefix)) inputs[name] = new (arrayConstructor(dtype))(length)
        else parameters[name] = new Float32Array(requireValues(values, name.slice(parameterPrefix.length), length))
      }
      const outputs = Object.fromEntries(executable.outputs.map(({ name, dtype, length }) => [name, new (arrayConstructor(dtype))(length)]))
      const bound = executable.bind({ ...inputs, ...parameters, ...outputs })
      const { shape } = outputNamed(graph, 'output')
      const [rows, ...rest] = shape
      const positions = rows === undefined ? 1 : elementsPerSample([rows])
      const ofRow = [...(positions === 1 ? [] : [positions]), ...rest.map(Number)]
      const numbers = graph.inputs.filter(({ name, dtype }) => dtype === 'int32' && name in inputs)
      const ranges = new Map(numbers.map(({ name }) => [name, tokenRanges(graph, name)]))
      const output = outputs.output as F32
      return new Predictor(executable, bound, inputs, parameters, output, batchSize, ofRow, ranges, form)
    } catch (error) {
      await executable.close()
      throw error
    }
  }

  /**
   * Answers for rows, normalised as in training. State that a language model carries begins at zero in every batch.
   * @param rows - Row after row, or a list of rows; of a model with several inputs, such for each by name; of a trained model also what its `predict` takes. They are read
   *   until the promise resolves.
   * @throws {ShapeError} SHAPE when the elements are no whole rows
   * @throws {ConfigError} CONFIG for bytes, whose scale only a data set knows
   * @throws {DataError} DATA when an element of an int32 input is no whole number, or none of the table that it picks a row of; when another is too large for float32
   */
  async predict(rows: InputRows | TableRows): Promise<Predictions> {
    const named = this.#named(this.#form.read(rows))
    for (const [name, given] of Object.entries(named)) {
      if (!(this.#inputs[name] instanceof Float32Array) || !(given instanceof Uint8Array)) continue
      throw new ConfigError(
        `predict: the bytes of ${name} are not scaled as in training — expected a data set, or a Float32Array of numbers as the model learned them`,
      )
    }
    const count = this.#countRows(named)
    for (const [name, given] of Object.entries(named))
      if (this.#inputs[name] instanceof Float32Array) requireFloats(given, given.length / count, `predict: ${name} cannot be used`)
    for (const [name, ranges] of this.#ranges) requireTokens(named[name] ?? [], ranges, `predict: ${name} cannot be used`)
    const answer = this.#answered.then(() => this.#compute(named, count))
    this.#answered = answer.catch(() => undefined)
    return this.#form.answer(await answer)
  }

  /** Whether it was opened with these parameter values, to the last bit. */
  holds(values: Readonly<Record<string, Float32Array>>): boolean {
    const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer => Buffer.from(buffer, byteOffset, byteLength)
    return Object.entries(this.#parameters).every(([name, own]) =>
      bytesOf(own).equals(bytesOf(values[name.slice(parameterPrefix.length)]!)),
    )
  }

  async #compute(named: Readonly<Record<string, ArrayLike<number>>>, count: number): Promise<Predictions> {
    const width = this.#output.length / this.#batchSize
    const values = new Float32Array(count * width)
    for (const [name, array] of Object.entries(this.#inputs)) if (!(name in named)) array.fill(0)
    for (let first = 0; first < count; first += this.#batchSize) {
      const size = Math.min(this.#batchSize, count - first)
      for (const [name, given] of Object.entries(named)) fillRows(this.#inputs[name] as NumericArray, given, first, size, this.#batchSize)
      await this.#bound.run()
      values.set(this.#output.subarray(0, size * width), first * width)
    }
    return { shape: [count, ...this.shape], values }
  }

  /** Waits for what was asked for. Idempotent. */
  async close(): Promise<void> {
    await this.#answered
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
      const mend = 'values' in rows ? ' (of a data set: give the data set itself)' : ''
      throw new ConfigError(`predict: the inputs do not fit — expected ${names.join(', ')}, got ${Object.keys(rows).join(', ')}${mend}`)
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
        throw new ShapeError(`predict: ${name} holds no whole rows — expected a multiple of ${width} elements, got ${given.length}`)
      return given.length / width
    })
    const [count = 0] = counts
    if (counts.some((other) => other !== count))
      throw new ShapeError(`predict: the inputs have different numbers of rows — expected one number, got ${counts.join(', ')}`)
    return count
  }
}

/** A number that float32 does not hold would be infinite for the model, and its prediction NaN. A missing value stays missing. */
function requireFloats(values: ArrayLike<number>, width: number, what: string): void {
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!
    if (!(Math.abs(value) > largestFloat)) continue
    const [row, column] = [Math.floor(i / width), i % width]
    throw new DataError(`${what} — expected finite numbers up to 3.4e38 after any scaling, got ${value} in row ${row}, column ${column}`, {
      row,
      column,
      value,
    })
  }
}

const largestFloat = (2 - 2 ** -23) * 2 ** 127

function inOneArray(rows: RowsOfInput): ArrayLike<number> {
  return isListOfRows(rows) ? flatten(rows, 'predict') : (rows as ArrayLike<number>)
}

/** Numbers, lists of them, or objects of these; a Promise and a file's name are neither. */
function isRows(rows: unknown): boolean {
  if (isListOfRows(rows)) return true
  if (typeof rows !== 'object' || rows === null || 'then' in rows) return false
  return !('length' in rows) || ['number', 'undefined'].includes(typeof (rows as ArrayLike<unknown>)[0])
}

function wrongRows(rows: unknown): ConfigError {
  return new ConfigError(
    `predict: the rows cannot be read — expected a data set or numbers, row after row or as a list of rows, got ${shown(rows)} (files: data.readFile)`,
  )
}

function requireValues(values: Readonly<Record<string, Float32Array>>, name: string, length: number): Float32Array {
  const array = values[name]
  if (array?.length === length) return array
  throw new ConfigError(`predict: the values of ${name} do not fit — expected ${length} elements, got ${array?.length ?? 'none'}`)
}

/** Rows `[first, first + size)` of `given`; the rest of the batch repeats the first row, so that no row is out of range. */
function fillRows(into: NumericArray, given: ArrayLike<number>, first: number, size: number, batchSize: number): void {
  const width = into.length / batchSize
  for (let i = 0; i < batchSize; i++) {
    const row = first + (i < size ? i : 0)
    for (let j = 0; j < width; j++) into[i * width + j] = given[row * width + j] as number
  }
}
