import { DataError } from '../base/errors.ts'
import { elementCount, elementsPerSample, isBatchDim, parameterPrefix, perSample, plainStrides } from './graph/graph.ts'
import type { Graph, Node, NodeOf, Shape } from './graph/graph.ts'
import { upTo } from '../base/up-to.ts'
import { readStrided } from './graph/ops/broadcast.ts'

/** The valid ids for one element of a row: 0 to `rows` − 1 of an embedding table. */
export interface TokenRange {
  /** Name of the table's parameter, or of the layer that uses it. */
  readonly table: string
  readonly rows: number
  /** Set if the ids are the classes of an imported loss: the one that it ignores. */
  readonly ignored?: number
}

/**
 * For each element of a row, the smallest table that it indexes, or undefined if none is known. The other elements of a float32 input are
 * any `number`, or integers that must be `exact` in float32.
 */
export type TokenRanges = readonly (TokenRange | 'number' | 'exact' | undefined)[]

/** From here on, float32 cannot tell an integer from the next one. */
const exactLimit = 2 ** 24

/**
 * Finds the valid ids of an input. It follows the elements through slices, reshapes and transposes to the embedding tables that they
 * index. Elements that pass through other operators get no range. The result is empty for a float32 input without joined ids.
 */
export function tokenRanges(graph: Graph, input: string): TokenRanges {
  const isFloat = graph.inputs.some(({ name, dtype }) => name === input && dtype === 'float32')
  const parts = new Map(graph.nodes.filter(({ inputs }) => inputs[0] === input).map(({ id, layer }) => [id, layer]))
  const isJoinedId = ({ op, inputs, layer }: Node): boolean => op === 'toInt' && layer !== undefined && parts.get(inputs[0]!) === layer
  if (isFloat && !graph.nodes.some(isJoinedId)) return []
  const shapes = new Map<string, Shape>(graph.inputs.map(({ name, shape }) => [name, shape]))
  const width = elementsPerSample(shapes.get(input) ?? [])
  const ranges = new Array<TokenRanges[number]>(width).fill(isFloat ? 'number' : undefined)
  /** For each value, the elements of an input row that it contains. */
  const places = new Map<string, readonly number[]>([[input, upTo(width)]])
  for (const node of graph.nodes) {
    shapes.set(node.id, node.shape)
    const [first = '', second = ''] = node.inputs
    if (node.op === 'embedding') {
      const range = { table: tableName(first, node), rows: Number(shapes.get(first)?.[0]) }
      for (const place of places.get(second) ?? []) if (range.rows < limitOf(ranges[place])) ranges[place] = range
      continue
    }
    const labels = node.op === 'takeAlong' ? ignoreTest(graph, second) : undefined
    if (labels) {
      const range = { table: tableName(first, node), rows: Number(shapes.get(first)?.at(-1)), ignored: labels.attrs.value }
      for (const place of places.get(labels.inputs[0]!) ?? []) if (range.rows < limitOf(ranges[place])) ranges[place] = range
    }
    const elements = places.get(first)
    if (elements && isJoinedId(node)) {
      for (const place of elements) ranges[place] = 'exact'
      places.set(node.id, elements)
    }
    const moved = elements && movedBy(node, elements, shapes.get(first) ?? [])
    if (moved !== undefined) places.set(node.id, moved)
  }
  return ranges
}

/**
 * Checks that all ids are integers within their range.
 * @param values - The rows in one flat array
 * @param what - Start of the error message, such as `predict: tokens cannot be used`
 * @throws {DataError} DATA with the row, column, value and range of the first invalid id
 */
export function requireTokens(values: ArrayLike<number>, ranges: TokenRanges, what: string, firstRow = 0): void {
  if (ranges.length === 0) return
  for (let i = 0; i < values.length; i++) {
    const value = values[i] as number
    const range = ranges[i % ranges.length]
    if (range === 'number' || (typeof range === 'object' && value === range.ignored)) continue
    if (Number.isInteger(value) && Math.abs(value) < limitOf(range) && (value >= 0 || typeof range !== 'object')) continue
    const [row, column] = [firstRow + Math.floor(i / ranges.length), i % ranges.length]
    throw new DataError(`${what} — expected ${rangeText(range)}, got ${value} in row ${row}, column ${column}`, { row, column, value })
  }
}

/** If the indices are the labels of an imported loss: the node that compares those with the ignored one. */
function ignoreTest({ nodes }: Graph, indices: string): NodeOf<'equals'> | undefined {
  let node = nodes.find(({ id }) => id === indices)
  for (const op of ['reshape', 'toInt', 'select']) {
    const source = node?.op === op ? node.inputs[0] : undefined
    node = nodes.find(({ id }) => id === source)
  }
  return node?.op === 'equals' ? node : undefined
}

function limitOf(range: TokenRanges[number]): number {
  if (typeof range === 'object') return range.rows
  return range === 'exact' ? exactLimit : Infinity
}

function rangeText(range: TokenRanges[number]): string {
  if (typeof range === 'object' && range.ignored !== undefined) return `classes from 0 to ${range.rows - 1}, or ${range.ignored}`
  if (typeof range === 'object') return `integers from 0 to ${range.rows - 1} (rows of ${range.table})`
  return range === 'exact' ? `integers below ${exactLimit} (they share a float32 row with other numbers)` : 'integers'
}

function tableName(value: string, { layer }: Node): string {
  return value.startsWith(parameterPrefix) ? value.slice(parameterPrefix.length) : (layer ?? value)
}

/** The input elements in the output of a node, in order. Undefined if the node does more than rearrange them. */
function movedBy(node: Node, elements: readonly number[], shape: Shape): readonly number[] | undefined {
  const extents = shape.map(perSample)
  const isFirst = (dims: Shape): boolean => dims.findIndex(isBatchDim) <= 0
  switch (node.op) {
    case 'reshape':
      // Samples stay contiguous only if the batch is the first dimension.
      return isFirst(shape) && isFirst(node.shape) ? elements : undefined
    case 'slice': {
      const { dim, start, end } = node.attrs
      const inner = elementCount(extents.slice(dim + 1))
      const extent = extents[dim] as number
      return elements.filter((_, i) => {
        const at = Math.floor(i / inner) % extent
        return at >= start && at < end
      })
    }
    case 'transpose': {
      const strides = node.attrs.permutation.map((dim) => plainStrides(extents)[dim]!)
      return [...readStrided(Float64Array.from(elements), node.shape.map(perSample), strides)]
    }
    default:
      return undefined
  }
}
