import { ConfigError, DataError } from '../../base/errors.ts'
import { readSaved } from '../../base/files/read-saved.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { buildFromSafetensors, decodeSafetensors, encodeSafetensors, type NamedTensor } from '../../base/files/safetensors.ts'
import { kinds, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { Graph, hasTwoSides } from '../../data/graphs/graph.ts'
import { nodeName } from '../../data/graphs/read-nodes.ts'
import { sidedName } from '../../data/graphs/sides.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { type Answerer, answerer, type Block } from '../../nn/inference/answerer.ts'
import { predictRowsOf } from '../../nn/inference/predict-rows.ts'
import type { Answers, Prediction, PredictOptions, RowsToPredict } from '../../nn/inference/prediction.ts'
import { probabilitiesIfAny } from '../estimator-answers.ts'
import { decodeEstimator } from '../form.ts'
import { Pipeline } from '../pipeline.ts'
import { nearbyNodes } from './nearby-nodes.ts'
import { pairFeatures, pairTable } from './pair-features.ts'

/** Scores pairs of nodes from 0 to 1. Its file is that of its classifier, with the graph added. */
export class LinkPredictor {
  /** @internal */
  readonly keeps = 'the nodes and the edges'
  /** The names of the two nodes in a row. */
  readonly columns: readonly string[]
  /** The name of each node. With `sides: 2`, it begins with the name of its column. */
  readonly nodes: readonly string[]
  /** It has one more node without edges, which stands for all unknown ones. @internal */
  readonly graph: Graph
  readonly #classifier: Pipeline
  readonly #numbers: ReadonlyMap<string, number>
  readonly #hasTwoSides: boolean
  /** The start of the names in each column. Both are empty unless the columns have different kinds of nodes. */
  readonly #prefixes: readonly string[]
  readonly #answerer: Answerer

  /** @internal */
  constructor(classifier: Pipeline, edges: Int32Array, nodes: readonly string[], columns: readonly string[]) {
    this.columns = columns
    this.nodes = nodes
    this.graph = new Graph(nodes.length + 1, edges)
    this.#classifier = classifier
    this.#numbers = new Map(nodes.map((name, node) => [name, node]))
    this.#hasTwoSides = hasTwoSides(this.graph)
    const prefixes = columns.map((column) => sidedName(column, ''))
    this.#prefixes = nodes[0]?.startsWith(prefixes[0]) ? prefixes : ['', '']
    this.#answerer = {
      name: 'LinkPredictor',
      inputs: { kind: 'texts', column: columns[0], secondColumn: columns[1] },
      task: 'other',
      answer: (block, _, notes) => this.#answer(block, notes),
    }
  }

  /** @internal */
  static read(path: string): LinkPredictor {
    const bytes = readSaved(path)
    return buildFromSafetensors(bytes, path, () => {
      const { tensors, metadata } = decodeEstimator(bytes, path)
      const { edges, nodes } = tensors
      const names = JSON.parse(new TextDecoder().decode(nodes.values)) as string[]
      return new LinkPredictor(Pipeline.from(bytes, path)!, edges.values as Int32Array, names, JSON.parse(metadata['links']) as string[])
    })
  }

  /** Scores each pair: a list of two nodes, or an object with {@link columns}. An edge of the graph gets 1. */
  predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    // Lists of numbers would count as tokens.
    const asNames = (row: unknown) => (Array.isArray(row) ? row.map((node) => (typeof node === 'number' ? String(node) : node)) : row)
    return predictRowsOf(this, Array.isArray(rows) ? (rows.map(asNames) as RowsToPredict) : rows, options)
  }

  /**
   * The likeliest new links of a node, among nodes that are at most three edges away.
   * @param options - `top` is the maximum number of links (default: 10)
   * @throws {DataError} for an unknown node
   */
  async suggest(node: string | number, options: { readonly top?: number } = {}): Promise<{ node: string; score: number }[]> {
    requireOptions('suggest', options, { top: kinds.count })
    const name = String(node)
    if (!this.hasNode(name)) throw new DataError(`suggest: unknown node ${shown(node)} — expected a node of the graph`)
    const others = this.candidatesOf(name)
    const predictions = await this.predictRows(others.map((other) => [name, other]))
    const links = others.map((other, at) => ({ node: other, score: predictions[at].prediction as number }))
    return links.sort((a, b) => b.score - a.score).slice(0, options.top ?? 10)
  }

  /** @internal */
  hasNode(name: string): boolean {
    return this.#numberOf(name) < this.nodes.length
  }

  /** @internal */
  candidatesOf(name: string): string[] {
    return nearbyNodes(this.graph, this.#numberOf(name), this.#hasTwoSides).map((node) => this.nodes[node].slice(this.#prefixes[1].length))
  }

  /** The name in {@link nodes} for a name in the first or the second column. @internal */
  fullName(name: string, side: number): string {
    const [own, prefix] = [nodeName(name), this.#prefixes[side]]
    return own.startsWith(prefix) ? own : prefix + own
  }

  /** Saves the classifier and the graph. @throws {ConfigError} for an ONNX file */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    if (/\.onnx$/i.test(path)) throw new ConfigError('save: a model of links cannot be written as ONNX — expected a .safetensors file')
    const { tensors, metadata } = decodeSafetensors(this.#classifier.toBytes(), path)
    // The header of the file is too small for millions of names.
    const names = new TextEncoder().encode(JSON.stringify(this.nodes))
    const nodes = { dtype: 'uint8', shape: [names.length], values: names } as NamedTensor
    const edges = { dtype: 'int32', shape: [this.graph.numEdges, 2], values: this.graph.edges } as NamedTensor
    replaceFile(path, encodeSafetensors({ ...tensors, edges, nodes }, { ...metadata, links: JSON.stringify(this.columns) }))
  }

  /** @internal */
  [answerer](): Answerer {
    return this.#answerer
  }

  /** Does nothing, because the model has no native memory. So all models can be closed alike. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #numberOf(name: string, side = 0): number {
    return this.#numbers.get(this.fullName(name, side)) ?? this.nodes.length
  }

  async #answer(block: Block, notes: RowNotes): Promise<Answers> {
    const names = namesIn(block)
    const row = names.indexOf('') >> 1
    if (row >= 0) throw new DataError(`predict: row ${row} lacks a node — expected ${this.columns.join(' and ')}`, { row })
    const pairs = Int32Array.from(names, (name, at) => this.#numberOf(name, at % 2))
    if (pairs.includes(this.nodes.length)) notes.say('some nodes are not in the graph, so their scores say little')
    const scores = await linkScores(this.#classifier, pairTable('pairs', pairFeatures(this.graph, pairs)))
    const values = scores.map((score, at) => {
      if (this.fullName(names[2 * at], 0) === this.fullName(names[2 * at + 1], 1)) return 0
      if (!this.graph.has(pairs[2 * at], pairs[2 * at + 1])) return score
      notes.say('some pairs are already edges of the graph, and get the score 1')
      return 1
    })
    return { rows: block.rows, values }
  }
}

function namesIn(block: Block): string[] {
  if ('values' in block) return (block.values as readonly string[]).flatMap((pair) => (JSON.parse(pair) as string[]).map(nodeName))
  if (isDataset(block) && isEdgeList(block)) return Array.from(block.features.values, (node) => block.vocabulary![node])
  throw new DataError("predict: the rows are no pairs of nodes — expected a list such as [['ada', 'bob']], or the result of readEdges")
}

export const isEdgeList = ({ vocabulary, features }: Dataset): boolean => vocabulary !== undefined && features.shape[1] === 2

/** The probability of a link. For a classifier without probabilities, it is the sigmoid of the decision value. */
export async function linkScores(classifier: Pipeline, rows: Dataset): Promise<Float64Array> {
  const shares = await probabilitiesIfAny(classifier, rows)
  return shares?.filter((_, at) => at % 2 === 1) ?? classifier.decisionFunction(rows).map((value) => 1 / (1 + Math.exp(-value)))
}
