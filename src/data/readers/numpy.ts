import { existsSync } from 'node:fs'
import { ConfigError, DataError } from '../../base/errors.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import { readHead } from '../files/byte-stream.ts'
import { memberContent, openContent } from '../files/content.ts'
import { type FileBytes, openFileBytes } from '../files/file-bytes.ts'
import { fileFault } from '../files/file-fault.ts'
import type { ZipEntry } from '../files/zip-entries.ts'
import { changeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { type ColumnFile, readColumnFiles } from './column-parts.ts'
import { type ArchiveArrays, archiveArrays, archiveMembers, type ArrayNames } from './numpy-archive.ts'
import { type NumpyArray, openArray, type StoredArray } from './numpy-array.ts'
import { denseDataset, type OpenArrays, sparseDataset } from './numpy-rows.ts'
import { partFault, Parts } from './parts.ts'
import { type Reader, textList } from './reader.ts'
import { type ArrayOptions, numbersAmong, tableOptions } from './table-options.ts'
import { partFiles } from '../files/part-files.ts'

/** Options for reading NumPy files. The column options apply to structured arrays, and to 2-D arrays whose `target` is a column. */
export interface NumpyOptions extends ArrayOptions, ArrayNames {}

const someNames: Kind = { expected: 'the names of arrays', fits: (value) => textList.fits(value) && (value as unknown[]).length > 0 }

/**
 * Reads an array of rows (`.npy`), a SciPy sparse matrix, or an `.npz` archive. An archive contains `x` and `y`, or `x_train` and `y_train`
 * with optional `x_test` and `y_test`. The fields of a structured array are columns.
 */
export const numpy: Reader<NumpyOptions> = {
  id: 'numpy',
  title: 'NumPy arrays (.npy, .npz), sparse matrices of SciPy (.npz)',
  extensions: ['.npy', '.npz'],
  options: { ...tableOptions, labels: kinds.text, inputs: someNames, targets: textList, labelsDtype: tableOptions['dtype'] },
  detect: (head) => isArray(head) || isArchive(head),
  joinsParts: true,
  read: readNumpy,
}

const startOf = (head: Uint8Array): string => Buffer.from(head.subarray(0, 256)).toString('latin1')
const isArray = (head: Uint8Array): boolean => startOf(head).startsWith('\x93NUMPY')
/** A zip whose first file is an array. */
const isArchive = (head: Uint8Array): boolean => startOf(head).startsWith('PK\x03\x04') && /^[^/]*\.npy/.test(startOf(head).slice(30))

/** The number of rows in the header of a file. */
export async function numpyRows(path: string, options: NumpyOptions): Promise<number> {
  await using file = await openNumpy(path, withLabels(path, options), {})
  return file.rows.shape[0] ?? 0
}

/** The shapes of the numeric arrays in an archive, or in its first part, by their names in lower case. Undefined for other files. */
export async function arrayShapes(source: string): Promise<Map<string, readonly number[]> | undefined> {
  const path = partFiles(source)?.[0] ?? source
  if (!isArchive(await readHead(path, 256))) return undefined
  const archive = await openFileBytes(path, {})
  try {
    const shapes = new Map<string, readonly number[]>()
    for (const [name, entry] of (await archiveMembers(archive, path)) ?? []) {
      await using content = await memberContent(archive, entry, path, {})
      // An archive may also have Python objects, which no model reads.
      const array = await openArray(content, path).catch((error: unknown) =>
        error instanceof DataError ? undefined : Promise.reject(error),
      )
      if (array && !array.names && !array.elements[0].isText) shapes.set(name, array.shape)
    }
    return shapes
  } finally {
    await archive.close()
  }
}

async function readNumpy(path: string, given: NumpyOptions = {}, context: ReadContext = {}, parts = new Parts([path])): Promise<Dataset> {
  const { files } = parts
  const options = withLabels(files[0], given)
  await using first = await openNumpy(files[0], options, context)
  if (files.length > 1) {
    const hasLabelFile = options.labels?.includes('.npy') === true
    const got = 'loadSparse' in first.rows ? 'sparse matrices' : first.test ? 'test rows' : hasLabelFile ? 'a separate file of labels' : ''
    const [what, mend] = ['the parts cannot be joined', 'save each part with np.savez(file, x=x, y=y), or as LIBSVM text']
    if (got) throw fileFault({ area: 'numpy', path, what, expected: 'dense rows with their labels', got, mend })
    return await datasetOf(path, first, options, parts, (file) => openNumpy(file, options, context))
  }
  const dataset = await datasetOf(path, first, options, parts)
  if (!first.test) return dataset
  const { rows: _, skipRows: __, ...others } = options
  const own = { ...others, ...(dataset.classes && { classes: dataset.classes }) }
  return changeDataset(dataset, { test: await datasetOf(path, first.test, own, new Parts([path])), source: undefined })
}

/** Reads the headers of the arrays in a file. */
async function openNumpy(path: string, options: NumpyOptions, context: ReadContext): ReturnType<OpenArrays> {
  const { labels, inputs, targets } = options
  if (targets && labels !== undefined)
    throw new ConfigError(`numpy: the target is named twice — expected only targets, got also '${labels}'`)
  const opened: AsyncDisposable[] = []
  let archive: FileBytes | undefined
  const close = async (): Promise<void> => {
    for (const content of opened) await content[Symbol.asyncDispose]()
    await archive?.close()
  }
  const open = async (source: string | ZipEntry): Promise<StoredArray> => {
    const content = await (typeof source === 'string' ? openContent(source, context) : memberContent(archive!, source, path, context))
    opened.push(content)
    return await openArray(content, typeof source === 'string' ? source : `${path}/${source.name}`)
  }
  try {
    const isSingle = isArray(await readHead(path, 8))
    if (isSingle && (inputs ?? targets))
      throw new ConfigError(`numpy: inputs and targets name the arrays of an archive — expected an .npz file, got ${path} (use np.savez)`)
    if (isSingle)
      return { rows: await open(path), labels: labels === undefined ? undefined : await open(labels), [Symbol.asyncDispose]: close }
    archive = await openFileBytes(path, context)
    return { ...(await archiveArrays(archive, path, options, open)), [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

/** @param open - Opens a part (default: `first` is the only one, and the caller closes it) */
function datasetOf(
  path: string,
  first: ArchiveArrays,
  options: NumpyOptions,
  parts: Parts,
  open: OpenArrays = () => Promise.resolve({ ...first, [Symbol.asyncDispose]: () => Promise.resolve() }),
): Promise<Dataset> {
  const { rows: array, labels } = first
  if ('loadSparse' in array) return sparseDataset(path, array, labels, options)
  const { target = 'none', ignore, missing, categorical, missingValues = [] } = options
  const hasColumns = target !== 'none' || ignore !== undefined || missing === 'drop' || missing === 'mean' || array.elements[0]?.isText
  const byColumns = (own: NumpyOptions): Promise<Dataset> =>
    readColumnFiles({ area: 'numpy', path, parts }, async (file) => columnFile(file, await open(file)), own)
  const isTable = array.shape.length === 2 && !labels
  if (array.names || (isTable && hasColumns)) return byColumns(options)
  if (isTable && (Array.isArray(categorical) || numbersAmong(missingValues).length > 0)) return byColumns({ ...options, target })
  return denseDataset({ path, parts, open, first: { rows: array, labels } }, options)
}

/** Reads a `target` given by name as an array of the archive or as a separate file, because plain arrays have no column names. */
function withLabels(path: string, { target, ...options }: NumpyOptions): NumpyOptions {
  const isName = typeof target === 'string' && !/^(first|last|none|-?\d+)$/.test(target)
  if (options.labels === undefined && isName && (/\.npz$/i.test(path) || existsSync(target))) return { ...options, labels: target }
  return target === undefined ? options : { ...options, target }
}

/** The fields of a structured array, or the columns of an array of two dimensions. */
async function columnFile(path: string, file: ArchiveArrays & AsyncDisposable): Promise<ColumnFile> {
  const { rows: array } = file
  if ('loadSparse' in array || (!array.names && array.shape.length !== 2)) {
    await file[Symbol.asyncDispose]()
    throw partFault('numpy', path, 'a dense table', `an array of ${array.shape.join(' × ')}`)
  }
  const { names, shape, elements } = array
  const [rows = 0, width = 1] = shape
  return {
    rows,
    width: names?.length ?? width,
    names,
    days: names ? elements.map(({ order }) => order) : [],
    async *blocks(order, wanted) {
      let line = 1
      for await (const block of array.blocks(0, rows)) {
        const count = block.shape[0]
        yield { columns: order.map((place) => (wanted.skip >= count ? [] : columnOf(block, place))), rows: count, line }
        line += count
      }
    },
    [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
  }
}

function columnOf({ shape: [rows = 0, width = 1], values, fields }: NumpyArray, place: number): ArrayLike<unknown> {
  if (fields) return fields[place]
  if (typeof values[0] === 'string') return Array.from({ length: rows }, (_, r) => values[r * width + place])
  const column = new Float64Array(rows)
  for (let r = 0; r < rows; r++) column[r] = values[r * width + place] as number
  return column
}
