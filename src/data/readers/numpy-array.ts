import { basename } from 'node:path'
import { objectIn } from '../../base/files/object-in.ts'
import { kinds } from '../../base/option-checks.ts'
import type { F32, F64, U8 } from '../../base/memory/dtype.ts'
import { cutRange } from '../disk/lazy-tensor.ts'
import type { Content } from '../files/content.ts'
import { excerpt, fileFault } from '../files/file-fault.ts'
import { requireWhole } from '../files/whole-limit.ts'
import { type NumpyElement, numpyElement } from './numpy-element.ts'

/** The values of a NumPy array, or of some of its rows, in row-major order. */
export interface NumpyArray {
  readonly shape: readonly number[]
  readonly values: U8 | F32 | F64 | readonly string[]
  /** The columns of a structured array; `values` is empty then. */
  readonly fields?: readonly NumpyArray['values'][]
}

/** The header of a file. */
interface Header {
  readonly descr: unknown
  readonly fortran_order: boolean
  readonly shape: readonly number[]
}

/** An array in a file, of which only the header has been read. */
export interface StoredArray {
  readonly shape: readonly number[]
  /** The names of the fields of a structured array. */
  readonly names: readonly string[] | undefined
  /** The element type of each field, or the single type of a plain array. */
  readonly elements: readonly NumpyElement[]
  /** Rows `[start, end)`. The next block may overwrite a block. */
  blocks(start: number, end: number): AsyncGenerator<NumpyArray>
  /** All rows at once. */
  load(): Promise<NumpyArray>
}

const blockBytes = 2 ** 19
/** A block of an array in Fortran order takes one read for each column, so it is larger. */
const mostBlockBytes = 2 ** 25
const mostHeaderBytes = 2 ** 24
/** The limit of NumPy itself. */
const mostDimensions = 64

/**
 * Reads the header of a `.npy` file.
 * @throws {DataError} if the file is truncated, or has a type that only Python can read
 * @see NumPy Enhancement Proposal 1, A simple file format for NumPy arrays
 */
export async function openArray(content: Content, path: string): Promise<StoredArray> {
  const fault = (byte: number, what: string, expected: string, got: string, mend = 'write the file again'): Error =>
    fileFault({ area: 'numpy', path, byte, what, expected, got, mend })
  const first = Buffer.alloc(12)
  const firstBytes = await content.read(first, 0)
  const start = first[6] === 1 ? 10 : 12
  if (firstBytes < start) throw fault(0, 'the file ends too early', 'a header', `${firstBytes} bytes`)
  const text = Buffer.alloc(Math.min(mostHeaderBytes, start === 10 ? first.readUInt16LE(8) : first.readUInt32LE(8)))
  const from = start + (await content.read(text, start))
  const header = headerIn(text.toString())
  if (!header) throw fault(start, 'the header is damaged', 'the type and the shape of an array', excerpt(text.toString()))
  const { descr, fortran_order: isByColumns, shape } = header
  const fields = (Array.isArray(descr) ? descr : [['', descr]]) as [
    name: string | [title: string, name: string],
    type: unknown,
    shape?: unknown,
  ][]
  const found = fields.map(([, type, extents]) => (typeof type === 'string' && !extents ? numpyElement(type) : undefined))
  const unknown = found.indexOf(undefined)
  if (unknown >= 0) {
    const [, type, extents] = fields[unknown]
    const got = type === '|O' ? 'Python objects' : extents ? `arrays in the field ${String(fields[unknown][0])}` : String(type)
    const mend = 'save numbers or texts, for instance with array.astype(str)'
    throw fault(10, 'the elements cannot be read', 'numbers, texts or dates', got, mend)
  }
  const elements = found as NumpyElement[]
  const step = elements.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  const names = Array.isArray(descr) ? fields.map(([name]) => (Array.isArray(name) ? name[1] : name)) : undefined
  const [rows = 1, ...row] = shape
  const width = row.reduce((product, extent) => product * extent, 1)
  const rowBytes = width * step
  const tooShort = (end: number): Error =>
    fault(end, 'the file ends too early', `${rows * width} elements`, `${Math.floor((end - from) / step)}`)
  if (rowBytes === 0 && rows > 0) throw fault(start, 'the rows are empty', 'at least one value in a row', `the shape ${shape.join(' × ')}`)
  if (content.mostBytes < from + rows * rowBytes) throw tooShort(content.mostBytes)

  const fill = async (into: Uint8Array, byte: number): Promise<void> => {
    const count = await content.read(into, from + byte)
    if (count < into.length) throw tooShort(from + byte + count)
  }
  const allBytes = async (mend: string, copies: number): Promise<U8> => {
    requireWhole(basename(path), rows * rowBytes, { mend, copies })
    const bytes = new Uint8Array(rows * rowBytes)
    for (const piece of cutRange({ start: 0, end: bytes.length }, mostBlockBytes))
      await fill(bytes.subarray(piece.start, piece.end), piece.start)
    return bytes
  }
  const decode = (bytes: U8, count: number): NumpyArray => {
    const own = [count, ...row]
    let at = 0
    const columns = elements.map((element) => {
      const values = valuesOf(bytes, at, step, count * width, element)
      const exact = names ? withLongIntegers(values, new DataView(bytes.buffer, Math.min(at, bytes.length)), step, element) : values
      at += element.sizeBytes
      return isByColumns ? byRows(exact, own) : exact
    })
    return names ? { shape: own, values: [], fields: columns } : { shape: own, values: columns[0] }
  }
  let whole: U8 | undefined
  async function* blocks(firstRow: number, endRow: number): AsyncGenerator<NumpyArray> {
    const size = isByColumns ? Math.min(mostBlockBytes, Math.max(blockBytes, 2 ** 16 * width)) : blockBytes
    const blockRows = Math.max(1, Math.min(endRow - firstRow, Math.floor(size / Math.max(1, rowBytes))))
    const mend = 'save it without compression, or as np.ascontiguousarray(array)'
    whole ??= isByColumns && content.sizeBytes === undefined ? await allBytes(mend, 1) : undefined
    requireWhole(`a row of ${basename(path)}`, rowBytes, { mend: 'save an array with one row per index of its first dimension' })
    const buffer = new Uint8Array(blockRows * rowBytes)
    for (const range of cutRange({ start: firstRow, end: endRow }, blockRows)) {
      const count = range.end - range.start
      if (!isByColumns) await fill(buffer.subarray(0, count * rowBytes), range.start * rowBytes)
      for (let column = 0; isByColumns && column < width; column++) {
        const [into, byte] = [buffer.subarray(column * count * step, (column + 1) * count * step), (column * rows + range.start) * step]
        if (whole) into.set(whole.subarray(byte, byte + into.length))
        else await fill(into, byte)
      }
      yield decode(buffer, count)
    }
  }
  return { shape, names, elements, blocks, load: async () => decode(await allBytes('save the rows as LIBSVM text', 3), rows) }
}

function valuesOf(
  content: U8,
  from: number,
  step: number,
  length: number,
  { read, isByte, isText, isNativeFloat, sizeBytes }: NumpyElement,
): NumpyArray['values'] {
  if (isByte && step === 1) return content.subarray(0, length)
  if (isNativeFloat && step === sizeBytes) return new (step === 4 ? Float32Array : Float64Array)(content.buffer, 0, length)
  const view = new DataView(content.buffer)
  if (isText) return Array.from({ length }, (_, i) => read(view, from + i * step) as string)
  const values = new Float64Array(length)
  for (let i = 0, at = from; i < length; i++, at += step) values[i] = read(view, at) as number
  return values
}

/** Converts a field to digits if float64 has rounded its integers, which may be ids. */
function withLongIntegers(values: NumpyArray['values'], view: DataView, step: number, { readExact }: NumpyElement): NumpyArray['values'] {
  if (!readExact || (values as F64).every(Number.isSafeInteger)) return values
  return Array.from({ length: values.length }, (_, i) => String(readExact(view, i * step)))
}

/** Parses the Python literal in a header: a dict of strings, booleans, tuples and lists. */
function headerIn(text: string): Header | undefined {
  const words: Readonly<Record<string, string>> = { '(': '[', ')': ']', True: 'true', False: 'false' }
  const json = text.replaceAll(
    /'((?:[^'\\]|\\.){0,9999})'?|"((?:[^"\\]|\\.){0,9999})"?|[()]|True|False|, *(?=[)\]}])/g,
    (all: string, single?: string, double?: string) =>
      single === undefined && double === undefined
        ? (words[all] ?? '')
        : JSON.stringify((single ?? double)!.replaceAll(/\\(['"\\])/g, '$1')),
  )
  const { descr, fortran_order: order, shape } = objectIn(json) ?? {}
  const hasType = typeof descr === 'string' || (Array.isArray(descr) && descr.length > 0 && descr.every(isField))
  const hasShape = Array.isArray(shape) && shape.length <= mostDimensions && shape.every(kinds.wholeNumber.fits)
  return hasType && hasShape ? { descr, fortran_order: Boolean(order), shape } : undefined
}

function isField(field: unknown): boolean {
  return Array.isArray(field) && typeof (Array.isArray(field[0]) ? field[0][1] : field[0]) === 'string'
}

/** Converts column-major order to row-major order. */
function byRows(values: NumpyArray['values'], shape: readonly number[]): NumpyArray['values'] {
  const result = values.slice() as typeof values & { [place: number]: string | number }
  const index = shape.map(() => 0)
  const steps = shape.map((_, dim) => shape.slice(0, dim).reduce((product, extent) => product * extent, 1))
  for (let i = 0, from = 0; i < values.length; i++) {
    result[i] = values[from]
    for (let dim = shape.length - 1; dim >= 0; dim--) {
      from += steps[dim]
      if (++index[dim] < shape[dim]) break
      from -= steps[dim] * shape[dim]
      index[dim] = 0
    }
  }
  return result
}
