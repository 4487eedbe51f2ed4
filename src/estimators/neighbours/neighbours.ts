import { signalOf, throwIfAborted } from '../../base/abort.ts'
import { memoryOf } from '../../run/launch/spread.ts'
import { denseBytes, requireLoadable } from '../../data/disk/lazy-tensor.ts'
import { availableCores, requireMemory } from '../../base/memory/machine.ts'
import { Estimator, type FitOptions, type Given, type Plan } from '../estimator.ts'
import { runFit, type FitRun } from '../../run/fit.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import type { Dataset } from '../../data/dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import type { Nearest } from '../../base/kernels/neighbours.ts'
import type { NeighbourWeights } from '../../systems/neighbours/parts/answers.ts'
import { layOutSearch, search } from '../../systems/neighbours/parts/search.ts'
import { settleNearest, spareNeighbours } from '../../systems/neighbours/parts/settle-nearest.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import type { F32, F64 } from '../../base/memory/dtype.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import { defineForm, type Lowered } from '../form.ts'
import { blocksOf, type Rows } from '../matrix.ts'
import { lowerNeighbours } from './lower-neighbours.ts'
import { forDistances, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link KNeighborsClassifier} and {@link KNeighborsRegressor}, with scikit-learn's names and meanings. */
export interface KNeighborsOptions {
  /** Number of neighbours (default: 5). */
  readonly nNeighbors?: number
  /** `uniform` weights all neighbours equally, and `distance` by the inverse of their distance (default: `uniform`). */
  readonly weights?: NeighbourWeights
  /** The distance metric (default: `minkowski`, with the exponent `p`). */
  readonly metric?: 'minkowski' | 'euclidean' | 'manhattan' | 'chebyshev' | 'cosine'
  /** Exponent of the Minkowski distance, at least 1. It is 1 for Manhattan and 2 for Euclidean distance (default: 2). */
  readonly p?: number
}

/** The training rows and their targets. */
interface Remembered {
  /** `[n, d]` */
  readonly rows: NamedTensor
  /** `[n]` */
  readonly target: NamedTensor
}

const remembered = defineForm<Remembered>(
  'neighbours',
  ['rows', 'target'],
  (state) => state as unknown as Remembered,
  ({ rows, target }) => ({ rows, target }),
)

/** A search with more multiplications than this starts workers. One thread needs about a tenth of a second for it. */
const worthWorkers = 2 ** 30

/** Number of rows on which `fit` runs a trial search, to produce its record. */
const triedRows = 1000

/** Options of a prediction, such as `workers`, `fabric` and `signal`. */
export type AskOptions = SpreadOptions & RunOptions

/** The base class of nearest-neighbour estimators. Predictions are promises, because large inputs use all cores. */
export abstract class Neighbours extends Estimator<KNeighborsOptions, Remembered> {
  /** @internal */
  override readonly keeps = 'training rows'
  protected readonly form = remembered
  #directions: (Directions & { readonly of: Values }) | undefined

  constructor(options: Given<KNeighborsOptions> = {}) {
    const metric = oneOf('minkowski', 'euclidean', 'manhattan', 'chebyshev', 'cosine')
    const known = {
      nNeighbors: kinds.count,
      weights: oneOf('uniform', 'distance'),
      metric,
      p: { ...kinds.number, expected: 'a number of at least 1', fits: (p: unknown) => (p as number) >= 1 },
    }
    super({ nNeighbors: 5, weights: 'uniform', metric: 'minkowski', p: 2 }, options, { known, ifNull: { p: 2 } })
  }

  protected override unitLimits(): UnitLimits {
    return { features: forDistances }
  }

  protected plan({ rows }: Dataset): Plan {
    this.#requireRows(rows)
    const questions = Math.min(100, Math.floor(Math.min(rows, triedRows) / 2))
    return { system: 'knn-search', systemOptions: { neighbours: this.options.nNeighbors, questions }, maxSteps: 1 }
  }

  /**
   * Checks the memory for four copies of the rows: the dataset, the model, and two for a prediction. The run of `fit` cannot check this,
   * because it uses only a few rows.
   * @internal
   */
  override async requireRoom({ features, rows, name }: Dataset, factor: number, how: FitOptions): Promise<void> {
    const all = { dtype: features.dtype, shape: [Math.ceil(factor * rows), widthOf({ features })] }
    requireLoadable(all)
    const [needBytes, limit] = [4 * denseBytes(all), memoryOf(how)]
    const given = limit === undefined ? undefined : { totalBytes: limit, freeBytes: limit }
    const fix = `load fewer rows with the option rows${given ? ', or raise the option memory' : ''}`
    requireMemory(needBytes, `${this.constructor.name} on ${name}`, given, fix)
  }

  /** Stores the rows. The record comes from a trial search on some of them. */
  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    await this.requireRoom(data, 1, how)
    const run = await super.learn(data.rows > triedRows && how.sampleWeight === undefined ? take(data, triedRows) : data, plan, how)
    const shape = [data.rows, widthOf(data)]
    // The rows are copied, because the caller may overwrite its arrays later.
    const values = valuesOf(data)
    const rows = { shape, values: values === data.features.values ? values.slice() : values }
    return { ...run, state: { rows, target: { shape: [data.rows], values: data.target!.values.slice() } } }
  }

  /**
   * Finds the nearest training rows of every row. Returns their row numbers and distances, both `[rows, nNeighbors]`, nearest first.
   * @throws {DataError} for a row with a missing or infinite value
   */
  async kneighbors(x: Rows, how: AskOptions = {}): Promise<Nearest> {
    const { metric, nNeighbors: k } = this.options
    this.#requireRows(this.model.rows.shape[0])
    const rows = this.rowsOf(x)
    const { values: known, width } = this.#known
    const narrow = valuesOf(rows, known.constructor as Float32ArrayConstructor)
    // If a value overflows float32, the search uses float64.
    const asked = narrow.includes(Infinity) || narrow.includes(-Infinity) ? valuesOf(rows, Float64Array) : narrow
    if (metric !== 'cosine') return this.#search(known, asked, width, how)
    const { values, zeros } = directionsOf(asked, this.nFeaturesIn_, width)
    const nearest = await this.#search(known, values, width, how)
    const distances = nearest.distances.map((distance) => distance ** 2 / 2)
    // An all-zero row has distance 1 from every row.
    for (const row of zeros) {
      distances.fill(1, row * k, (row + 1) * k)
      for (let i = 0; i < k; i++) nearest.places[row * k + i] = i
    }
    return { places: nearest.places, distances }
  }

  /** @throws {ConfigError} unless the distance is Euclidean or cosine, because the graph computes it as a matrix product */
  override lower(onnx: OnnxBuilder, x: string, dtype = this.exportsAs): Lowered {
    const { nNeighbors: k, weights, metric } = this.options
    const { target } = this.model
    const isCosine = metric === 'cosine'
    if (!isCosine && this.#power !== 2) {
      const why = `the distance ${metric === 'minkowski' ? `with p ${this.#power}` : metric} cannot be written as ONNX`
      throw new ConfigError(`${this.constructor.name}: ${why} — expected metric euclidean or cosine, or a path that ends in .safetensors`)
    }
    const { classes } = this.seen
    const graph = { onnx, x, dtype, width: this.nFeaturesIn_, classes: classes.length } as const
    return lowerNeighbours({ rows: this.#known.values, target: target.values, k, weights, isCosine }, graph)
  }

  /** The exponent p of the Minkowski distance. */
  get #power(): number {
    return { minkowski: this.options.p, manhattan: 1, chebyshev: Number.POSITIVE_INFINITY, euclidean: 2, cosine: 2 }[this.options.metric]
  }

  #requireRows(rows: number): void {
    const { nNeighbors } = this.options
    if (nNeighbors > rows)
      throw new ConfigError(
        `${this.constructor.name}: nNeighbors is too large — expected at most ${rows}, the number of training rows, got ${nNeighbors}`,
      )
  }

  /** The training rows in the form that the search uses. For the cosine distance, they are scaled to length 1. */
  get #known(): Pick<Directions, 'values' | 'width'> {
    const values = this.model.rows.values as Values
    if (this.options.metric !== 'cosine') return { values, width: this.nFeaturesIn_ }
    if (this.#directions?.of !== values) this.#directions = { of: values, ...directionsOf(values, this.nFeaturesIn_) }
    return this.#directions
  }

  async #search(known: Values, asked: Values, d: number, how: AskOptions): Promise<Nearest> {
    throwIfAborted(signalOf(this.constructor.name, how), `${this.constructor.name}: the search`)
    const { nNeighbors: k } = this.options
    if (!(asked instanceof Float64Array)) return this.#find(known, asked, d, k, how)
    const values = known instanceof Float64Array ? known : Float64Array.from(known)
    const found = await this.#find(values, asked, d, Math.min(values.length / d, k + spareNeighbours), how)
    const nearest = settleNearest({ values, d, power: this.#power }, asked, found, k)
    requireDistances(nearest, k)
    return nearest
  }

  async #find(known: Values, asked: Values, d: number, k: number, how: AskOptions): Promise<Nearest> {
    const power = this.#power
    const [references, questions] = [known.length / d, asked.length / d]
    const isLarge = references * asked.length > worthWorkers
    if (!isLarge && Object.keys(how).length === 0) {
      const memory = workbench((allocate) => layOutSearch({ questions, width: d, k }, allocate))
      const range = { references, start: 0, end: questions, asked: { features: asked, scale: 1 } }
      const { places, distances } = search({ features: known, scale: 1 }, { ...range, k, power }, memory)
      return { places: places.slice(), distances: distances.slice() }
    }
    const values = new (known.constructor as Float32ArrayConstructor)(known.length + asked.length)
    values.set(known)
    values.set(asked, known.length)
    const features = { dtype: values instanceof Float32Array ? 'float32' : 'float64', shape: [references + questions, d], values }
    // Only this run uses these rows, so a random id replaces the hash of all bytes.
    const data = makeDataset({ name: 'neighbours', features, normalize: { scale: 1, shift: 0 } } as never, globalThis.crypto.randomUUID())
    const systemOptions = { neighbours: k, questions, power }
    const run = await runFit(
      { workers: isLarge ? availableCores() : 1, ...how, system: 'knn-search', systemOptions, data, maxSteps: 1 },
      how,
    )
    throwIfAborted(how.signal)
    return { places: run.state['neighbours'].values as Int32Array, distances: run.state['distances'].values as Float64Array }
  }
}

type Values = F32 | F64

/** The rows as a dense, normalised array. @param kind - The array type (default: float64 for float64 rows, otherwise float32) */
function valuesOf(data: Dataset, kind?: Float32ArrayConstructor | Float64ArrayConstructor): Values {
  const { features, normalize } = data
  const isPlain = normalize.scale === 1 && normalize.shift === 0
  const own = kind ?? (features.dtype === 'float64' ? Float64Array : Float32Array)
  if (isPlain && features.values instanceof own) return features.values as Values
  const values = new own(data.rows * widthOf(data))
  for (const block of blocksOf(data)) values.set(block.values, block.first * widthOf(data))
  return values
}

/** Very large differences overflow to infinite distances, which cannot be ranked. @throws {DataError} for the first such row */
function requireDistances({ distances }: Nearest, k: number): void {
  const at = distances.indexOf(Infinity)
  if (at < 0) return
  const row = Math.floor(at / k)
  const got = `larger ones for row ${row}`
  throw new DataError(faultText('kneighbors: rows cannot be compared', 'distances that fit into float64', got, 'scale the columns'), {
    row,
  })
}

/** Rows of length 1. */
interface Directions {
  readonly values: Values
  readonly width: number
  /** The row numbers of the all-zero rows. */
  readonly zeros: readonly number[]
}

/**
 * Scales rows to length 1. An all-zero row has no direction, and its cosine distance from every other row is 1. To represent this, an extra
 * column is 1 for all-zero rows and 0 for all others.
 * @param width - Number of output columns (default: `d`, plus one if there is an all-zero row)
 */
function directionsOf(rows: Values, d: number, width?: number): Directions {
  const lengths = Float64Array.from({ length: rows.length / d }, (_, row) => {
    let squares = 0
    for (let at = row * d; at < (row + 1) * d; at++) squares += rows[at] ** 2
    return squares === Infinity ? Math.hypot(...rows.subarray(row * d, (row + 1) * d)) : Math.sqrt(squares)
  })
  const zeros = Array.from(lengths.keys()).filter((row) => lengths[row] === 0)
  const columns = width ?? (zeros.length > 0 ? d + 1 : d)
  const values = new (rows.constructor as Float32ArrayConstructor)(lengths.length * columns) as Values
  for (const [row, length] of lengths.entries())
    for (let j = 0; j < d; j++) values[row * columns + j] = length === 0 ? 0 : rows[row * d + j] / length
  if (columns > d) for (const row of zeros) values[row * columns + d] = 1
  return { values, width: columns, zeros }
}
