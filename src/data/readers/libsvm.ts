import { basename } from 'node:path'
import { bytesPerElement } from '../../base/memory/dtype.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import { copiedRows, denseValues, sparseBlockRows } from '../disk/blocks.ts'
import { lazyTensor } from '../disk/lazy-tensor.ts'
import { mostBytesInMemory, RowWriter } from '../disk/row-writer.ts'
import { openByteStream } from '../files/byte-stream.ts'
import { excerpt, fileFault, noRows } from '../files/file-fault.ts'
import { textBytes } from '../files/text-bytes.ts'
import { makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { sparseFeatures } from '../sparse.ts'
import { LabelColumn } from './label-column.ts'
import { Parts, withProgress } from './parts.ts'
import { type Reader, type ReadOptions, readOptions } from './reader.ts'
import { textLines } from './text-lines.ts'
import { NameCodes } from '../name-codes.ts'
import { readQids, unusedQids } from './libsvm-queries.ts'

/** Options for reading LIBSVM text. */
export interface LibsvmOptions extends ReadOptions {
  /** `none` leaves out the labels, and accepts lines without one. */
  readonly target?: 'none'
  /** Number of features d (default: the largest index found). A larger index is an error. */
  readonly dims?: number
  /** The index of the first feature (default: 0 if any line has index 0, as in files of scikit-learn, otherwise 1). */
  readonly indexBase?: 0 | 1
  /** The dtype of features and regression targets (default: float32). */
  readonly dtype?: 'float32' | 'float64'
}

/**
 * Reads lines of `label index:value index:value …`, with ascending indices. The features `[rows, d]` stay sparse if fewer than a quarter of
 * their values are given. Text after `#` is a comment. Query ids (`qid:3`) are no features, and make the labels regression values.
 */
export const libsvm: Reader<LibsvmOptions> = {
  id: 'libsvm',
  title: 'LIBSVM / SVMlight text: label index:value …',
  extensions: ['.libsvm', '.svm', '.svmlight'],
  options: {
    ...readOptions,
    target: oneOf('none'),
    dims: kinds.count,
    indexBase: { expected: '0 or 1', fits: (value) => value === 0 || value === 1 },
    dtype: oneOf('float32', 'float64'),
  },
  detect: (head) => isLibsvm(new TextDecoder('latin1').decode(head.subarray(0, 65_536))),
  joinsParts: true,
  read: readLibsvmText,
}

/** Matches optional comments, a label that is not a date, and `index:value` pairs. */
function isLibsvm(head: string): boolean {
  const text = head.replace(/^(\s*#.*(\r?\n|$))+/, '')
  return /^\s*(?!\d+[-/.]\d+[-/.])[^\s:]+([ \t]+qid:[^\s,;]+)?([ \t]+\d+:[^\s,;:]+)+[ \t]*(#.*)?\r?(\n|$)/.test(text)
}

async function readLibsvmText(
  path: string,
  options: LibsvmOptions = {},
  context: ReadContext = {},
  parts = new Parts([path]),
): Promise<Dataset> {
  const rows = new LibsvmRows(options)
  let skip = options.skipRows ?? 0
  const limit = options.rows ?? Number.POSITIVE_INFINITY
  for (const { file, context: own } of withProgress(parts.files, context)) {
    const [rowsBefore, skipBefore] = [rows.count, skip]
    rows.path = file
    for await (const { first, lines } of textLines(textBytes(await openByteStream(file, own), file, 'libsvm'), file)) {
      for (let i = 0; i < lines.length && rows.count < limit; i++) {
        const hash = lines[i].indexOf('#')
        const line = (hash < 0 ? lines[i] : lines[i].slice(0, hash)).trim()
        if (line === '') continue
        if (skip > 0) skip--
        else rows.add(line, first + i)
      }
      if (rows.count >= limit) break
    }
    parts.count(file, rows.count - rowsBefore, skipBefore - skip)
    if (rows.count >= limit) break
  }
  if (rows.count === 0) throw noRows({ area: 'libsvm', path, line: 1 }, 'an empty file', 'check the path and skipRows')
  const { target, classes } = rows.label?.finish(rows.hasQueries) ?? {}
  const name = options.name ?? basename(path)
  const features = rows.features(name)
  if (rows.hasQueries) readQids.set(features, rows.lacksQuery ?? rows.queries.finish())
  return makeDataset({
    name,
    features,
    // A range of rows may not reveal the index base, so the source records it.
    source: rows.indexBase === 0 ? { kind: 'file', path, reader: 'libsvm', options: { indexBase: 0 } } : undefined,
    target,
    classes,
    assumed: rows.hasQueries ? [{ kind: 'rows', text: unusedQids }] : undefined,
    normalize: options.normalize,
  })
}

/** Collects sparse rows until the number of features is known. */
class LibsvmRows {
  readonly label: LabelColumn | undefined
  count = 0
  hasQueries = false
  readonly queries = new NameCodes()
  /** The error that a ranking reports for the first line without a query. */
  lacksQuery: Error | undefined
  /** The current file, for error messages. */
  path = ''
  readonly #base: 0 | 1 | undefined
  #hasZero = false
  readonly #dims: number | undefined
  readonly #rounds: boolean
  readonly #writer: SparseWriter
  #largest = -1
  #largestLine = 0

  constructor(options: LibsvmOptions) {
    this.#writer = new SparseWriter(options.dtype ?? 'float32')
    this.#base = options.indexBase
    this.#dims = options.dims
    this.#rounds = options.dtype !== 'float64'
    this.label = options.target === 'none' ? undefined : new LabelColumn(options)
  }

  get indexBase(): 0 | 1 {
    return this.#base ?? (this.#hasZero ? 0 : 1)
  }

  add(text: string, line: number): void {
    const entries = text.split(/[ \t]+/)
    const [label] = entries
    if (!label.includes(':')) entries.shift()
    else if (this.label)
      throw this.#fault(line, 'the line has no label', 'a label before the first index', excerpt(label), 'put the label first')
    const expected = this.label?.add(label)
    if (expected !== undefined)
      throw this.#fault(line, 'the label cannot be used', expected, excerpt(label), 'fix the line, or add its class to classes')
    const base = this.#base ?? 0
    // Until an index 0 appears, the file may count from 1, so the limit is one higher.
    const most = this.#dims === undefined ? Number.POSITIVE_INFINITY : this.#dims - (this.#base === undefined && !this.#hasZero ? 0 : 1)
    let previous = -1
    this.#takeQuery(entries, line)
    for (const entry of entries) {
      const colon = entry.indexOf(':')
      const index = Number(entry.slice(0, colon)) - base
      const value = Number(entry.slice(colon + 1))
      if (colon <= 0 || colon === entry.length - 1 || !Number.isInteger(index) || !Number.isFinite(value)) {
        throw this.#fault(
          line,
          'an entry cannot be read',
          'index:value',
          excerpt(entry),
          'fix the line, or check whether the file is complete',
        )
      }
      if (index <= previous) {
        const got = index < 0 ? `index ${index + base}` : `${index + base} after ${previous + base}`
        const mend = index < 0 ? 'set indexBase: 0 if the file counts from 0' : 'sort the entries of the line'
        throw this.#fault(line, 'the indices are not ascending', `ascending indices of at least ${base}`, got, mend)
      }
      if (index > most) throw this.#tooLarge(line, most + base, index + base)
      if (index === 0) this.#hasZero = true
      previous = index
      const stored = this.#rounds ? Math.fround(value) : value
      if (Object.is(stored, 0)) continue
      this.#writer.push(index, stored)
    }
    if (previous > this.#largest) [this.#largest, this.#largestLine] = [previous, line]
    this.#writer.endRow()
    this.count++
  }

  #takeQuery(entries: string[], line: number): void {
    const query = entries[0]?.startsWith('qid:') ? entries.shift()!.slice('qid:'.length) : undefined
    if (query !== undefined) this.hasQueries = true
    if (query) this.queries.add(query)
    else this.lacksQuery ??= this.#fault(line, 'the line has no query', 'qid:ID after the label', 'none', 'add it, or remove the line')
  }

  /** Returns sparse features if most values are 0, and dense features otherwise. */
  features(name: string): Dataset['features'] {
    const first = this.#base === undefined ? this.indexBase : 0
    // An index 0 may have come after the largest one.
    if (this.#dims !== undefined && this.#largest - first >= this.#dims)
      throw this.#tooLarge(this.#largestLine, this.#dims - 1, this.#largest)
    return this.#writer.finish(this.#dims ?? this.#largest + 1 - first, first, name)
  }

  #tooLarge(line: number, most: number, index: number): Error {
    return this.#fault(line, 'an index is too large', `at most ${most}`, `${index}`, 'raise dims, or omit it')
  }

  #fault(line: number, what: string, expected: string, got: string, mend: string): Error {
    return fileFault({ area: 'libsvm', path: this.path, line, what, expected, got, mend })
  }
}

/**
 * Sparse rows may use this many times more memory than dense rows before they stay on the disk, because most estimators load them anyway.
 */
const memoryFactor = 16

/** Collects sparse rows. Many entries go to scratch files first, so that no array has to grow by copying. */
class SparseWriter {
  readonly #starts = new RowWriter('float64', 1024, 'target')
  readonly #columns = new RowWriter('int32', 1024, 'target')
  readonly #values: RowWriter<'float32' | 'float64'>

  constructor(dtype: 'float32' | 'float64') {
    this.#values = new RowWriter(dtype, 1024, 'target')
    this.endRow()
  }

  /** Adds an entry to the current row. */
  push(column: number, value: number): void {
    this.#columns.push(column)
    this.#values.push(value)
  }

  endRow(): void {
    this.#starts.push(this.#columns.length)
  }

  /**
   * Returns sparse rows if fewer than a quarter of the values are stored, and otherwise dense rows. @param firstColumn - Becomes column 0
   */
  finish(width: number, firstColumn: number, name: string): Dataset['features'] {
    const [rows, entries, { dtype }] = [this.#starts.length - 1, this.#values.length, this.#values]
    const [starts, values] = [this.#starts.finish([]), this.#values.finish([])]
    const columns = this.#columns.finish([])
    const read = (start: number, end: number): Dataset['features'] => {
      const own = copiedRows(starts, { start, end: end + 1 }).values
      const range = { start: own[0], end: own.at(-1)! }
      const places = copiedRows(columns, range).values
      const local = new Int32Array(own.map((at) => at - range.start))
      for (let at = 0; at < places.length; at++) places[at] -= firstColumn
      return sparseFeatures({ starts: local, columns: places, values: copiedRows(values, range).values }, width, name)
    }
    const lazy = lazyTensor({ dtype, shape: [rows, width], blockRows: sparseBlockRows, isSparse: true, read })
    if (width <= 0) return read(0, rows)
    if (entries * 4 < rows * width)
      return entries * (4 + bytesPerElement(dtype)) > memoryFactor * mostBytesInMemory() ? lazy : read(0, rows)
    const dense = new RowWriter(dtype, rows * width)
    for (const block of denseValues(lazy)) dense.append(block)
    return dense.finish([width])
  }
}
