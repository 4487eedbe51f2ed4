/** The product of two matrices on several workers. */
import { givenWorkers, workersOf } from '../../run/launch/spread.ts'
import { throwIfAborted } from '../../base/abort.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { flatten, isListOfRows } from '../../data/numbers.ts'
import { widthOf } from '../../data/sparse.ts'
import { AbortError, ConfigError, DataError, ShapeError } from '../../base/errors.ts'
import { blocksOf, type Matrix, type Rows, rowsAsDataset } from '../matrix.ts'
import { requireOptions, shown } from '../../base/option-checks.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { runFit, type FitSpec } from '../../run/fit.ts'
import { run as runOptions, spreadOptions } from '../../run/options/known-options.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import { findSystem } from '../../systems/index.ts'
import { hasOpenWorkers } from '../../fabric/host-choice.ts'

/** Options of {@link matmul}. `system` is `mm-summa` (default), `mm-cannon` or `mm-25d`. */
export type MatmulOptions = SpreadOptions & RunOptions & Pick<FitSpec, 'checkpointEverySeconds'>

/** The result of {@link matmul}. It can be the input of another product, or of an estimator. */
export interface Product extends Matrix {
  /** `[rows, columns]`, row by row. It is float32 if both matrices are stored as float32 or bytes, and otherwise float64. */
  readonly values: Float32Array | Float64Array
  readonly columns: number
  /** The record of the run, with its times and traffic. */
  readonly run: RunRecord
}

/**
 * Multiplies two matrices. Each is a list of rows, `{ values, rows }`, or a dataset.
 * @throws {ShapeError} unless `a` has as many columns as `b` has rows
 * @throws {DataError} for a value that is NaN or infinite
 * @throws {AbortError} if the run is stopped before the product is complete
 * @example
 * ```ts
 * const { values } = await matmul([[1, 2], [3, 4]], [[5], [6]], { workers: 2 }) // 17, 39
 * ```
 */
export async function matmul(a: Rows, b: Rows, options: MatmulOptions = {}): Promise<Product> {
  requireOptions('matmul', options, { ...spreadOptions, ...runOptions, checkpointEverySeconds: true })
  throwIfAborted(options.signal, 'matmul: the call')
  const system = findSystem(options.system ?? 'mm-summa')
  if (system.learns !== 'product')
    throw new ConfigError(`matmul: ${system.id} does not multiply matrices — expected mm-summa, mm-cannon or mm-25d`)
  const [left, right] = [matrixOf('a', a), matrixOf('b', b)]
  const [m, k, n] = [left.rows, widthOf(left), widthOf(right)]
  if (k !== right.rows)
    throw new ShapeError(`matmul: the shapes do not fit — expected ${k} rows in b, one for each column of a, got ${right.rows}`)
  if (m + n < workersOf(options))
    throw new ConfigError(`matmul: a product of ${m} × ${n} is too small — expected at most ${m + n} workers, got ${options.workers}`)
  const systemOptions = { ...options.systemOptions, leftRows: m }
  // No system takes more steps than there are columns of `a`, or workers.
  const maxSteps = k + (givenWorkers(options) ?? (options.workers || hasOpenWorkers(options) ? m + n : 1))
  const { state, ofRows: _, ...run } = await runFit({ ...options, system, systemOptions, maxSteps, data: stacked(left, right) }, options)
  if (state['product']) return { values: state['product'].values as Product['values'], rows: m, columns: n, run }
  const advice = run.summary.checkpoint === undefined ? 'set out to make the next run resumable' : 'resume continues it'
  throw new AbortError(`matmul: stopped after step ${run.summary.steps}, so the product is incomplete (${advice})`)
}

/** Plain numbers stay float64 here, whereas a dataset would round them to float32. */
function matrixOf(name: string, x: Rows): Dataset {
  const isList = isListOfRows(x)
  if (isList ? x[0].length === 0 : typeof x !== 'object' || x === null || !('features' in x || ('values' in x && 'rows' in x)))
    throw new ShapeError(`matmul: ${name} is not a matrix — expected a list of rows, { values, rows } or a dataset, got ${shown(x)}`)
  if (isList) return rowsAsDataset({ values: flatten(x, name, true), rows: x.length })
  if ('features' in x || ArrayBuffer.isView((x as Matrix).values)) return rowsAsDataset(x)
  return rowsAsDataset({ ...(x as Matrix), values: flatten([(x as Matrix).values], name, true) })
}

/** The dataset that the systems take: the rows of `a`, followed by the columns of `b`. */
function stacked(a: Dataset, b: Dataset): Dataset {
  const [k, rows] = [b.rows, a.rows + widthOf(b)]
  const isSingle = [a, b].every(({ features }) => features.dtype === 'float32' || features.dtype === 'uint8')
  const features = isSingle ? new Float32Array(rows * k) : new Float64Array(rows * k)
  for (const { first, values } of blocksOf(a)) features.set(finite('a', values, first, k), first * k)
  for (const { first, values } of blocksOf(b))
    transpose(finite('b', values, first, widthOf(b)), widthOf(b), features, a.rows * k + first, k)
  return fromArrays({ features, shape: [rows, k], name: 'the rows of a and the columns of b' })
}

/** Writes the columns of some rows to `into`, the first at `start`, and each further one `stride` later. */
function transpose(rows: Float64Array, width: number, into: Float32Array | Float64Array, start: number, stride: number): void {
  for (let column = 0; column < width; column++)
    for (let from = column, to = start + column * stride; from < rows.length; from += width) into[to++] = rows[from]
}

/** @param first - The number of the first of these rows */
function finite(name: string, rows: Float64Array, first: number, width: number): Float64Array {
  for (let at = 0; at < rows.length; at++)
    if (!Number.isFinite(rows[at]))
      throw new DataError(
        `matmul: ${name} cannot be multiplied — expected finite numbers, got ${rows[at]} in row ${first + Math.floor(at / width)}, column ${at % width}`,
      )
  return rows
}
