import { DataError } from '../../base/errors.ts'
import { kinds, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../dataset.ts'
import { sourceName } from '../files/part-files.ts'
import { makeDataset } from '../make-dataset.ts'
import { NameCodes } from '../name-codes.ts'
import { type ReadContext, splitContext } from '../read-context.ts'
import { haveTwoKinds, sidedName, withSides } from './sides.ts'
import { Graph } from './graph.ts'
import { type NodeOptions, type NodeRows, nodeName, readNodes } from './read-nodes.ts'

export interface EdgeOptions extends NodeOptions {
  /** With 2, the columns have different kinds of nodes, so user 7 is not film 7 (default: detected in a file, and 1 for pairs). */
  readonly sides?: 1 | 2 | undefined
}

const sidesCheck = { sides: { expected: '1 or 2', fits: (value: unknown) => value === 1 || value === 2 } }

type Pairs = readonly (readonly (string | number)[])[]

const known = {
  ignore: kinds.array,
  rows: kinds.count,
  header: kinds.flag,
  missingValues: kinds.array,
  encoding: kinds.text,
  sheet: true,
} as const
const pathOrList = { expected: 'a path or a list of pairs', fits: (value: unknown) => kinds.text.fits(value) || Array.isArray(value) }

/**
 * Reads an undirected graph. Each row of the result is one edge: two int32 features, which are positions in `vocabulary`, the names of the
 * nodes. Loops and repeated edges are left out.
 * @param from - A local table or text file with two nodes in each row, a pattern of such files, or a list of pairs
 * @throws {DataError} naming the line that lacks a node
 */
export async function readEdges(from: string | Pairs, options: EdgeOptions & ReadContext = {}): Promise<Dataset> {
  requireKind('readEdges', 'the source', pathOrList, from)
  const [reading, context] = splitContext<EdgeOptions>('readEdges', options)
  const isFile = typeof from === 'string'
  requireOptions('readEdges', reading, { ...(isFile && known), ...sidesCheck })
  const found = isFile ? await readNodes(from, { ...reading, width: 2 }, context) : nodesOfPairs(from)
  const columns = new Set(found.columns).size === 2 ? found.columns! : ['source', 'target']
  const isGuessed = isFile && reading.sides === undefined && haveTwoKinds(found.nodes, found.columns)
  const nodes = isGuessed || reading.sides === 2 ? withSides(found.nodes, columns) : found.nodes
  const guess = `${sidedName(columns[0], '7')} and ${sidedName(columns[1], '7')} count as different nodes (if they are one, set sides to 1)`
  const assumed = isGuessed ? [...found.assumed, { kind: 'rows', text: guess } as const] : found.assumed
  const edges = new Graph(nodes.values.length, nodes.codes).distinctEdges()
  const numDropped = (nodes.codes.length - edges.length) / 2
  const dropped = `left out ${counted(numDropped, 'row')} with a loop or a repeated edge (edges have no direction)`
  return makeDataset({
    name: isFile ? sourceName(from) : 'edges',
    features: { dtype: 'int32', shape: [edges.length / 2, 2], values: edges } as Dataset['features'],
    featureNames: columns,
    vocabulary: nodes.values,
    assumed: numDropped > 0 ? [...assumed, { kind: 'rows', text: dropped }] : assumed,
  })
}

function nodesOfPairs(pairs: Pairs): NodeRows {
  const isName = (node: unknown): boolean => (typeof node === 'string' ? node.trim() !== '' : Number.isFinite(node))
  const nodes = new NameCodes()
  for (const [row, pair] of pairs.entries()) {
    if (!Array.isArray(pair) || pair.length !== 2 || !pair.every(isName))
      throw new DataError(`readEdges: row ${row} is no edge — expected two names or numbers, got ${shown(pair)}`)
    for (const node of pair) nodes.add(nodeName(String(node)))
  }
  return { nodes: nodes.finish(), assumed: [] }
}
