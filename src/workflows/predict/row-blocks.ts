import { basename } from 'node:path'
import { present } from '../../base/present.ts'
import { blocks } from '../../data/rows/blocks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { csvBlocks } from '../../data/readers/csv-blocks.ts'
import { type CsvRowOptions, csvRows } from '../../data/readers/csv-rows.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import type { ImagesOptions } from '../../data/readers/images.ts'
import { image } from '../../data/media/inputs/image.ts'
import { readFile } from '../../data/readers/read-file.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { warnOfUnused } from '../../data/readers/unused-options.ts'
import type { XlsxOptions } from '../../data/readers/xlsx.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { commandFault } from './command-fault.ts'
import { readForModel } from './read-libsvm.ts'
import { layoutFlags } from './file-reading.ts'
import type { NumberInputs, ValueBlock } from '../../nn/inference/answerer.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { arrayShapes } from '../../data/readers/numpy.ts'
import { byteScaling, inputArrays } from '../../nn/inference/match-arrays.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** How files are read. */
export interface RowOptions extends CsvRowOptions, Pick<XlsxOptions, 'sheet' | 'headerRow' | 'dates'> {
  /** The model's input is value·scale + shift (default: set by the format; image bytes are divided by 255). */
  readonly scale?: number
  readonly shift?: number
  /** The number of the first column of a LIBSVM file. */
  readonly indexBase?: 0 | 1
}

type InputWidth = Omit<NumberInputs, 'kind'>

/** Leaves out the layout flags that the format of a file does not have, with a warning. Another file of the command may need them. */
export async function optionsFor(path: string, options: RowOptions): Promise<RowOptions> {
  if (!layoutFlags.some((name) => name in options)) return options
  const reader = await findReader(path)
  const unused = layoutFlags.filter((name) => !(name in reader.options))
  warnOfUnused(basename(path), options, unused, `the format is ${reader.id}`)
  return Object.fromEntries(Object.entries(options).filter(([name]) => !unused.includes(name)))
}

/** Adds the delimiter that the name of a file says. */
export function withDelimiter(path: string, options: RowOptions): RowOptions {
  return /\.(tsv|tab)(\.(gz|zst|zip))?$/i.test(partFiles(path)?.[0] ?? path) ? { delimiter: '\t', ...options } : options
}

/**
 * Reads a file in blocks: separated text line by line, and other large files through a scratch file.
 * @throws {ShapeError} if a row does not have the width of the model's input
 */
export async function* rowBlocks(
  path: string,
  input: InputWidth,
  blockRows: number,
  { scale, shift, indexBase, ...options }: RowOptions,
  context: ReadContext,
): AsyncGenerator<ValueBlock | Dataset> {
  const { dtype } = input
  const given = { scale: scale ?? 1, shift: shift ?? 0 }
  if (await isSeparatedText(path, context)) {
    if (dtype === 'float64' || input.acceptsMissing) return yield* exactBlocks(path, input, { ...options, ...given }, context)
    for await (const { rows, values } of csvRows(path, input.width, blockRows, options, context)) {
      const block = values.subarray(0, rows * input.width)
      yield { rows, values: scaled(block, dtype, given.scale, given.shift) }
    }
    return
  }
  const reader = await findReader(path)
  if (reader.id === 'libsvm') {
    const dataset = await readForModel(path, { dims: input.width, dtype, normalize: given, ...present({ indexBase }) }, context)
    return yield* blocks(dataset, { rows: blockRows })
  }
  const known = Object.fromEntries(Object.entries({ ...options, dtype, guessTypes: true }).filter(([name]) => name in reader.options))
  const isTable = 'dates' in reader.options && (reader.id !== 'numpy' || options.ignore !== undefined)
  const arrays = reader.id === 'numpy' && input.parts && !isTable && options.target === undefined ? await arrayShapes(path) : undefined
  const inputs = arrays && inputArrays(path, arrays, input.parts!, input.width)
  const chosen = {
    ...known,
    ...(inputs && { inputs, targets: [] }),
    ...(reader.id === 'numpy' && byteScaling(input.parts ?? [])),
    ...(reader.id === 'images' && imageShape(input)),
  }
  const dataset = await readFile(path, isTable ? await withTarget(path, known, input.width) : chosen, context)
  if (!inputs) requireWidth(path, dataset.features, input)
  const staysSparse = isSparse(dataset.features) && scale === undefined && shift === undefined
  for (const block of blocks(dataset, { rows: blockRows })) {
    const { rows, features, normalize } = block
    if (staysSparse) yield block
    else {
      const values = scaled(features.values, dtype, scale ?? normalize.scale, shift ?? normalize.shift)
      yield { rows, values: values.length < rows * input.width ? withUnread(values, rows, input) : values }
    }
  }
}

/** The reader options that give images the size and the channels of a network's only input. */
function imageShape({ parts = [] }: InputWidth): Pick<ImagesOptions, 'size' | 'channels'> {
  const fitting = parts.length === 1 ? image.forShape(parts[0].shape) : undefined
  return fitting ? { size: fitting.size, channels: fitting.channels } : {}
}

/** Adds zeros for the inputs that a network never reads. */
function withUnread(values: ArrayLike<number>, rows: number, { parts = [], width }: InputWidth): Float64Array {
  const whole = new Float64Array(rows * width)
  for (let row = 0, from = 0; row < rows; row++)
    for (const { start, end } of parts) for (let at = start; at < end; at++) whole[row * width + at] = values[from++]
  return whole
}

/** Without `--target`, the last column is the target only if the table has a column too many. A kept column may be a feature. */
async function withTarget(path: string, options: RowOptions, width: number): Promise<RowOptions> {
  const all = { target: 'none', ...options }
  // Without the kept column, a table may have no features at all.
  const found = await readFile(path, { ...all, rows: 1 }).then(widthOf, (error: unknown) =>
    options.ignore?.length ? 0 : Promise.reject(error),
  )
  if (found < width && options.ignore?.length) return withTarget(path, { ...options, ignore: [] }, width)
  if (found === width && options.target === undefined && options.ignore?.length && (await keepsFeature(path, options, width))) {
    const fix = '--target none if it is an id, or --target last if it is a feature'
    throw new ConfigError(
      faultText(`predict: the kept column of ${basename(path)} may be a feature`, 'a flag that decides it', 'none', fix),
    )
  }
  return found === width + 1 ? options : all
}

/** Whether the columns before the last one fit the model, and include the kept one. */
async function keepsFeature(path: string, { ignore = [], ...options }: RowOptions, width: number): Promise<boolean> {
  const first = await readFile(path, { ...options, target: 'none', rows: 1 })
  const keepsLast = ignore.some((column) => column === width || column === first.featureNames?.[width])
  return widthOf(first) === width + 1 && !keepsLast && !first.categories?.slice(0, width).some(Boolean)
}

/** Reads separated text with missing values, or with numbers that float32 would round. */
async function* exactBlocks(
  path: string,
  input: InputWidth,
  { scale = 1, shift = 0, target = 'none', ...options }: RowOptions,
  context: ReadContext,
): AsyncGenerator<ValueBlock | Dataset> {
  const { dtype, acceptsMissing } = input
  const numbers = { ...options, target, categorical: [], dates: [], missing: acceptsMissing ? 'nan' : 'error', dtype } as const
  try {
    for await (const { rows, features } of csvBlocks(path, numbers, context)) {
      requireWidth(path, features, input)
      yield { rows, values: scaled(features.values, dtype, scale, shift) }
    }
  } catch (error) {
    throw commandFault(error)
  }
}

/** @throws {ShapeError} if the rows do not have the width of the model's input */
function requireWidth(path: string, { shape }: Dataset['features'], { name, width }: InputWidth): void {
  const [, ...ofRow] = shape
  const got = ofRow.reduce((product, extent) => product * extent, 1)
  if (got === width) return
  const what = `predict: the rows of ${basename(path)} do not fit`
  throw new ShapeError(`${what} — expected ${width} elements for the input ${name}, got [${ofRow.join(', ')}] = ${got}`)
}

function scaled(values: ArrayLike<number>, dtype: 'float32' | 'float64', scale: number, shift: number): ArrayLike<number> {
  if (scale === 1 && shift === 0) return values
  const moved = (value: number): number => value * scale + shift
  return dtype === 'float64' ? Float64Array.from(values, moved) : Float32Array.from(values, moved)
}
