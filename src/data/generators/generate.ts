import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError } from '../../base/errors.ts'
import { bytesPerElement } from '../../base/memory/dtype.ts'
import { oneOf, requireOptions } from '../../base/option-checks.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset, DatasetSource } from '../dataset.ts'
import { requireRoomToStore, RowWriter, withOrigin } from '../disk/row-writer.ts'
import { makeDataset } from '../make-dataset.ts'
import { type ReadContext, splitContext } from '../read-context.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { type GeneratorId, generators } from './index.ts'
import type { Generator, GeneratorParameters } from './generator.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** Options of {@link generate}. Each generator has its own defaults. */
export interface GenerateOptions {
  readonly rows?: number
  /** Number of test rows, generated from row number 2³¹ on; 0 for none (default: 20000 for most generators). */
  readonly testRows?: number
  readonly dims?: number
  /** Number of classes or clusters. */
  readonly classes?: number
  /** Number of distinct values in a categorical field. */
  readonly values?: number
  /** Standard deviation of the noise. For `led-24`, the probability that a segment flips. */
  readonly noise?: number
  /** An integer below 2³² (default: 1). */
  readonly seed?: number
  /** The dtype of features and regression targets, which are rounded from float64 (default: float32). */
  readonly dtype?: 'float32' | 'float64'
}

const generateOptions = {
  rows: true,
  testRows: true,
  dims: true,
  classes: true,
  values: true,
  noise: true,
  seed: true,
  dtype: oneOf('float32', 'float64'),
} as const

const firstTestRow = 2 ** 31
/** Number of test rows for a generator that does not define `testRows`. */
export const defaultTestRows = 20_000

/** Tasks whose targets are values instead of class numbers. */
const valueTasks: ReadonlySet<string> = new Set(['regression', 'click prediction'])

/**
 * Generates a synthetic dataset. The same options give identical bits on every machine, and a smaller dataset is a prefix of a larger one.
 * @remarks Takes about half a second per 10 million normal values, without blocking the event loop.
 * @throws {ConfigError} if an option is out of range, or cannot be changed for this generator
 */
export async function generate(id: GeneratorId, given: GenerateOptions & ReadContext = {}, outer: ReadContext = {}): Promise<Dataset> {
  const [options, context] = splitContext<GenerateOptions>('data.generate', given, outer)
  if (!Object.hasOwn(generators, id)) {
    throw new ConfigError(
      faultText(`data: unknown generator '${id}'`, `one of ${Object.keys(generators).join(', ')}`, `'${id}'`, 'correct the id'),
    )
  }
  requireOptions(`data: ${id}`, options, generateOptions)
  const generator: Generator = generators[id]
  const parameters = settle(generator, options)
  const [rows, testRows] = [options.rows ?? generator.rows, options.testRows ?? generator.testRows ?? defaultTestRows]
  checkWhole(id, 'rows', rows, 1, firstTestRow)
  checkWhole(id, 'testRows', testRows, 0, firstTestRow)
  const dtype = options.dtype ?? 'float32'
  const what = `${id}, ${(rows + testRows).toLocaleString('en')} rows × ${parameters.dims}`
  requireRoomToStore(rows + testRows, rowBytes(generator, parameters, dtype), what)
  const classes = valueTasks.has(generator.task) ? undefined : upTo(parameters.classes).map(String)
  const datasetOf = (name: string, arrays: Pick<Dataset, 'features' | 'target'>, more: object, test?: Dataset): Dataset => {
    const source: DatasetSource = { kind: 'registry', id, options: { ...options, ...more } }
    return withOrigin(makeDataset({ name, ...arrays, classes, source, test }), source)
  }
  const train = await makeRows(generator, parameters, dtype, 0, rows, context)
  const test = testRows > 0 ? await makeRows(generator, parameters, dtype, firstTestRow, testRows, context) : undefined
  return datasetOf(id, train, {}, test && datasetOf(`${id} test`, test, { part: 'test' }))
}

function rowBytes(generator: Generator, { dims }: GeneratorParameters, dtype: 'float32' | 'float64'): number {
  const { ids, task, targetWidth = 1 } = generator
  return dims * bytesPerElement(ids ? 'int32' : dtype) + targetWidth * bytesPerElement(valueTasks.has(task) ? dtype : 'int32')
}

async function makeRows(
  generator: Generator,
  parameters: GeneratorParameters,
  dtype: 'float32' | 'float64',
  first: number,
  rows: number,
  context: ReadContext,
): Promise<Pick<Dataset, 'features' | 'target'>> {
  const { dims } = parameters
  const { targetWidth = 1, rowShape = [dims] } = generator
  const features = new RowWriter(generator.ids ? 'int32' : dtype, rows * dims)
  const target = new RowWriter(valueTasks.has(generator.task) ? dtype : 'int32', rows * targetWidth, 'target')
  const row = new Float64Array(dims)
  const targets = new Float64Array(targetWidth)
  const makeRow = generator.prepare(parameters)
  // This yields to the event loop every few tens of milliseconds, so that heartbeats and signals are handled.
  const slice = Math.max(1, Math.floor(65_536 / dims))
  for (let start = 0; start < rows; start += slice) {
    const end = Math.min(rows, start + slice)
    for (let i = start; i < end; i++) {
      const label = makeRow(first + i, row, targets)
      if (targetWidth === 1) target.push(label)
      else target.append(targets)
      features.append(row)
    }
    throwIfAborted(context.signal, `data: generating ${generator.id}`)
    context.onProgress?.({ phase: 'generate', name: generator.id, done: end, total: rows, unit: 'rows' })
    if (end < rows) await setImmediate()
  }
  return { features: features.finish(rowShape), target: target.finish(targetWidth === 1 ? [] : [targetWidth]) }
}

/**
 * Generates only a range of the rows that {@link generate} returns for the same options. With `part: 'test'`, the range refers to the test
 * rows.
 */
export async function generateRows(
  id: GeneratorId,
  options: GenerateOptions & { readonly part?: 'train' | 'test' },
  { start, end }: RowRange,
  context: ReadContext = {},
): Promise<Pick<Dataset, 'features' | 'target'>> {
  const generator: Generator = generators[id]
  const first = options.part === 'test' ? firstTestRow : 0
  return await makeRows(generator, settle(generator, options), options.dtype ?? 'float32', first + start, end - start, context)
}

function settle(generator: Generator, options: GenerateOptions): GeneratorParameters {
  const { id, defaults, limits } = generator
  for (const name of ['dims', 'classes', 'noise', 'values'] as const) {
    const value = options[name]
    if (value === undefined || value === (defaults[name] ?? 0)) continue
    const limit = limits[name]
    if (!limit) throw new ConfigError(faultText(`${id}: ${name} is fixed`, defaults[name] ?? 0, value, `omit ${name}`))
    if (name === 'noise') {
      if (value >= limit.min && value <= limit.max) continue
      throw new ConfigError(
        faultText(`${id}: noise cannot be ${value}`, `${limit.min} to ${limit.max}`, value, `omit it to use ${defaults.noise}`),
      )
    }
    checkWhole(id, name, value, limit.min, limit.max)
  }
  const seed = options.seed ?? 1
  checkWhole(id, 'seed', seed, 0, 2 ** 32 - 1)
  const { dims = defaults.dims, classes = defaults.classes, noise = defaults.noise, values = defaults.values ?? 0 } = options
  return { dims, classes, noise, values, seed }
}

function checkWhole(id: string, name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return
  throw new ConfigError(faultText(`${id}: ${name} cannot be ${value}`, `an integer from ${min} to ${max}`, value, `correct ${name}`))
}
