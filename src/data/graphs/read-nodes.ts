/** Reads the nodes of each row of a file, in their order and with all repetitions. */
import { throwIfAborted } from '../../base/abort.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Assumption } from '../assumption.ts'
import { excerpt, faultAt, noRows, openFault } from '../files/file-fault.ts'
import { currentParts } from '../files/part-files.ts'
import type { ReadContext } from '../read-context.ts'
import { columnIndex, missingWords } from '../readers/table-columns.ts'
import { type CodedNames, NameCodes } from '../name-codes.ts'
import { type LineOptions, type NodeLine, nodeLines } from './node-lines.ts'

export interface NodeOptions extends LineOptions {
  /** Columns without nodes, by name or by number from 0. */
  readonly ignore?: readonly (string | number)[] | undefined
  /** Maximum number of rows to read (default: all). */
  readonly rows?: number | undefined
  /** Whether the first line of a text file names the columns (default: detected). */
  readonly header?: boolean | undefined
  /** A row with one of these names is no edge (default: `NULL` and `\N`; among numbers, also the other words of tables, such as `NA`). */
  readonly missingValues?: readonly string[] | undefined
}

/** A graph that new rows refer to. */
export interface KnownGraph {
  readonly columns: readonly string[]
  hasNode(name: string): boolean
}

interface NodeReading extends NodeOptions {
  /** The number of nodes in a row. */
  readonly width: 1 | 2
  readonly known?: KnownGraph
}

export interface NodeRows {
  /** Its codes have the shape `[rows, width]`. */
  readonly nodes: CodedNames
  readonly columns?: readonly string[] | undefined
  readonly assumed: readonly Assumption[]
}

/** A column of integers with a gap becomes one of floats in pandas, so `7.0` is the node `7`. */
export const nodeName = (text: string): string =>
  text
    .trim()
    .normalize()
    .replace(/^(\d+)\.0$/, '$1')

const usualColumns = [
  ['source', 'target'],
  ['from', 'to'],
  ['src', 'dst'],
  ['head', 'tail'],
]

/** @throws {DataError} naming the line that lacks a node */
export async function readNodes(path: string, reading: NodeReading, context: ReadContext = {}): Promise<NodeRows> {
  const nodes = new NameCodes()
  const layouts: Layout[] = []
  for (const file of (await currentParts(path)) ?? [path]) {
    const layout = await addFile(nodes, file, reading, context).catch((error: unknown) => Promise.reject(openFault(file, error)))
    if (layout) layouts.push(layout)
  }
  if (nodes.length === 0) throw noRows({ area: 'edges', path }, 'none', 'check the path')
  const [{ columns, assumed }, gaps] = [layouts[0], layouts.flatMap((layout) => layout.gaps)]
  const text = `left out ${counted(gaps.length, 'row')} in which a node is ${listed([...new Set(gaps)])} (if that is a name, set the missing values)`
  return { nodes: nodes.finish(), columns, assumed: gaps.length > 0 ? [...assumed, { kind: 'rows', text }] : assumed }
}

async function addFile(nodes: NameCodes, path: string, reading: NodeReading, context: ReadContext): Promise<Layout | undefined> {
  const { width, rows = Number.POSITIVE_INFINITY } = reading
  let layout: Layout | undefined
  for await (const block of nodeLines(path, reading, { ...context, known: reading.known?.columns }, width === 1)) {
    throwIfAborted(context.signal)
    if (block.length === 0) continue
    layout ??= layoutOf(block, reading)
    // The keys of JSON records may have another order in each block.
    const { names } = block[0]
    const places = names ? layout.columns!.map((name) => names.indexOf(name)) : layout.places
    for (const row of block) {
      if (nodes.length >= rows * width) return layout
      // Files that were joined repeat their header.
      if (layout.header?.every((name, at) => name === row.fields[at])) continue
      const first = nodeAt(row, places[0], path, reading)
      const second = width === 2 ? nodeAt(row, places[1], path, reading) : undefined
      if (layout.missing.has(first)) layout.gaps.push(first)
      else if (layout.missing.has(second)) layout.gaps.push(second!)
      else {
        nodes.add(first)
        if (second !== undefined) nodes.add(second)
      }
    }
  }
  return layout
}

function nodeAt({ fields, line }: NodeLine, place: number | undefined, path: string, { width, known }: NodeReading): string {
  const name = nodeName(fields[place ?? -1] ?? '')
  if (name !== '') return name
  const expected = width === 1 ? 'its name' : 'two nodes'
  const fix = known && place === undefined ? 'for a list of single nodes, use tutti predict with --top 5' : 'add it, or remove the line'
  throw faultAt({ area: 'edges', path, line }, 'a node is missing', expected, excerpt(fields.join(',')), fix)
}

interface Layout extends Omit<NodeRows, 'nodes'> {
  readonly places: readonly number[]
  readonly header: readonly string[] | undefined
  readonly missing: ReadonlySet<string | undefined>
  /** The missing name of each row that is left out. */
  readonly gaps: string[]
}

function layoutOf(block: readonly NodeLine[], reading: NodeReading): Layout {
  const { width, known, ignore = [] } = reading
  const [{ fields, names: given }] = block
  const lower = (given ?? fields).map((name) => name.toLowerCase())
  const named = [...(known ? [known.columns] : []), ...usualColumns]
    .map((pair) => pair.slice(0, width).map((name) => lower.indexOf(name.toLowerCase())))
    .filter((pair) => !pair.includes(-1))
  const ignored = ignore.map((column) => columnIndex('ignore', column, fields.length, given ?? fields))
  // An unnamed first column is the index of pandas or R.
  if (lower[0] === '' && fields.length > width) ignored.push(0)
  const free = [...fields.keys()].filter((at) => !ignored.includes(at))
  const byName = named.find((pair) => pair.every((at) => free.includes(at)))
  const hasHeader = !given && (reading.header ?? (byName !== undefined || looksLikeHeader(block, free.slice(0, width), known)))
  const header = hasHeader ? fields : undefined
  const names = given ?? header
  const first = names && width === 2 && free.length > width && isRowKey(block, names, free[0]) ? 1 : 0
  const places = (names && byName) ?? free.slice(first, first + width)
  const titles = (some: readonly number[]): string[] => some.map((at) => names?.[at] ?? `column ${at}`)
  const others = free.filter((at) => !places.includes(at))
  const assumed: Assumption[] = []
  if (header && !byName && reading.header === undefined)
    assumed.push({
      kind: 'header',
      text: `the first line is taken for a header: ${listed(titles(places))} (if these are nodes, put a line of column names above it)`,
    })
  if (others.length > 0)
    assumed.push({ kind: 'rows', text: `the nodes are in ${titles(places).join(' and ')}; not used: ${listed(titles(others))}` })
  // New rows for a model keep their places, so none is left out.
  const missing = new Set(known ? [] : (reading.missingValues ?? missingNames(block.slice(header ? 1 : 0), places)))
  return { places, header, columns: names && titles(places), assumed, missing, gaps: [] }
}

/** `NA` and `None` may be the names of a country or a word, but not among numbers. */
function missingNames(rows: readonly NodeLine[], places: readonly number[]): readonly string[] {
  const all = [...missingWords, '\\N']
  const isNumberOrGap = (name = ''): boolean => Number.isFinite(Number(name)) || all.includes(name.trim())
  return rows.every(({ fields }) => places.every((at) => isNumberOrGap(fields[at]))) ? all : ['NULL', '\\N']
}

/** A database numbers its edges, as in `id,user_id,friend_id`. */
const isRowKey = (block: readonly NodeLine[], names: readonly string[], place: number): boolean =>
  /^(edge[ _]?)?id$/i.test(names[place]) && new Set(block.map(({ fields }) => fields[place])).size === block.length

/** The names of a header are no numbers, and no nodes of the next rows or of the known graph. */
function looksLikeHeader([first, ...rest]: readonly NodeLine[], places: readonly number[], known: KnownGraph | undefined): boolean {
  const names = places.map((at) => nodeName(first.fields[at]))
  if (names.some((name) => Number.isFinite(Number(name)) || known?.hasNode(name))) return false
  const others = rest.filter(({ fields }) => fields.join() !== first.fields.join())
  // Ids such as P04637 have the same form in every row.
  const formOf = (name = ''): string => name.replaceAll(/\d+/g, '0')
  const forms = new Set(others.flatMap(({ fields }) => places.map((at) => formOf(fields[at]))))
  return !names.some((name) => forms.has(formOf(name)))
}
