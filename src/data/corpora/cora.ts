import type { F32 } from '../../base/memory/dtype.ts'
import { rng } from '../../base/rng.ts'
import { faultAt } from '../files/file-fault.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { changeDataset, makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { type Corpus, wholeOption } from './corpus.ts'
import { readBytes, readLines, unreadableLine } from './read-content.ts'

const words = 1433
const topics = [
  'theory',
  'reinforcement learning',
  'genetic algorithms',
  'neural networks',
  'probabilistic methods',
  'case based',
  'rule learning',
] as const

interface Paper {
  readonly topic: number
  readonly words: readonly number[]
}

/**
 * The Cora citation graph: papers, their words and their topics. One row is the whole graph.
 *
 * The features `[1, nodes, words]` are 1 / (number of words in the paper) for each word of a paper. The target `[1, nodes]` is the topic,
 * or −1 for papers outside the split (140 for training, 1000 for testing). `edges` lists each pair of linked papers once.
 * @see P. Sen et al., Collective classification in network data, AI Magazine 29(3), 2008; Z. Yang, W. Cohen, R. Salakhutdinov, Revisiting
 * semi-supervised learning with graph embeddings, ICML 2016 (the splits)
 */
export const cora: Corpus = {
  options: [],
  async read(name, [nodesPath, edgesPath, splitsPath], _options, context) {
    const papers = (await readLines(nodesPath, context)).map((line, i) => parsePaper(nodesPath, line, i))
    const edges = await readEdges(edgesPath, papers.length, context)
    const splits = JSON.parse(new TextDecoder().decode(await readBytes(splitsPath, context))) as Record<'train' | 'test', number[]>
    const features = { dtype: 'float32', shape: [1, papers.length, words], values: wordShares(papers) } as const
    const part = (own: string, nodes: readonly number[]): Dataset => {
      const values = new Int32Array(papers.length).fill(-1)
      for (const node of nodes) values[node] = papers[node].topic
      const target = { dtype: 'int32', shape: [1, papers.length], values } as const
      return makeDataset({ name: own, features, target, classes: topics, edges })
    }
    return { train: part(name, splits.train), test: part(`${name} test`, splits.test) }
  },
}

/**
 * {@link cora} with sampled neighbours. A row is a paper with a known topic, ten random neighbours, and ten neighbours of each of those.
 * Each paper has ten training rows or one test row.
 */
export const coraDrawn: Corpus = {
  options: ['seed'],
  async read(name, paths, { seed = 1 }, context) {
    const { train, test } = await cora.read(name, paths, {}, context)
    const drawn = (graph: Dataset, draws: number): Dataset => drawNeighbours(graph, draws, wholeOption(name, 'seed', seed, 0))
    return { train: drawn(train, 10), test: drawn(test, 1) }
  },
}

function parsePaper(path: string, line: string, i: number): Paper {
  const [node, topic, list] = line.split('\t')
  const own = (list ?? '').split(' ').filter(Boolean).map(Number)
  const isGood =
    Number(node) === i && Number(topic) < topics.length && own.every((word) => Number.isInteger(word) && word >= 0 && word < words)
  if (isGood) return { topic: Number(topic), words: own }
  throw unreadableLine('cora', path, i + 1, `node ${i}, its class and its words below ${words}`, line)
}

async function readEdges(path: string, nodes: number, context: ReadContext): Promise<Tensor<'int32'>> {
  const lines = await readLines(path, context)
  const values = Int32Array.from(lines.flatMap((line) => line.split('\t').map(Number)))
  if (values.length === 2 * lines.length && values.every((node) => node >= 0 && node < nodes)) {
    return { dtype: 'int32', shape: [lines.length, 2], values }
  }
  const expected = `two node numbers below ${nodes} on each line`
  throw faultAt({ area: 'cora', path }, 'the edges cannot be read', expected, 'others', 'fetch the file again')
}

function wordShares(papers: readonly Paper[]): F32 {
  const values = new Float32Array(papers.length * words)
  for (const [node, paper] of papers.entries()) for (const word of paper.words) values[node * words + word] = 1 / paper.words.length
  return values
}

const neighbourStream = 12

/** The table is padded with zeros to a multiple of this many columns, so that most numbers of workers can split it evenly. */
const evenColumns = 48

/** Number of neighbours to sample at each depth: for the node, and for each of its neighbours. */
const fanOut = [10, 10]

/**
 * Converts a graph to rows for mini-batch training. A row is a node that has a class, with sampled neighbours, their neighbours, and so on.
 * The features `[rows, 1 + fanOut[0], …]` are node numbers, and index 0 of each dimension is the node itself. `table` contains the features
 * of the nodes.
 * @param draws - Number of rows per node, each with a new sample of neighbours
 * @see Hamilton, Ying, Leskovec, Inductive representation learning on large graphs, NeurIPS 2017, section 3.1
 */
function drawNeighbours(graph: Dataset, draws: number, seed: number): Dataset {
  const [, nodes, width] = graph.features.shape as [number, number, number]
  const joined = neighboursOf(nodes, graph.edges!.values)
  const draw = rng(seed, neighbourStream)
  /** Samples `count` neighbours, without replacement if there are enough. A node without neighbours yields itself. */
  const some = (node: number, count: number): number[] => {
    const others = joined[node].length > 0 ? joined[node] : [node]
    if (others.length < count) return Array.from({ length: count }, () => others[draw.integer(others.length)])
    const left = [...others]
    return Array.from({ length: count }, () => left.splice(draw.integer(left.length), 1)[0])
  }
  const around = (node: number, [count, ...more]: readonly number[]): number[] =>
    count === undefined ? [node] : [node, ...some(node, count)].flatMap((each) => around(each, more))
  const labelled = Array.from(graph.target!.values).flatMap((topic, node) => (topic >= 0 ? [{ topic, node }] : []))
  const rows = Array.from({ length: draws }, () => labelled).flat()
  const values = Int32Array.from(rows.flatMap(({ node }) => around(node, fanOut)))
  const columns = evenColumns * Math.ceil(width / evenColumns)
  const known = new Float32Array(nodes * columns)
  for (let node = 0; node < nodes; node++) known.set(graph.features.values.subarray(node * width, (node + 1) * width), node * columns)
  const table: Tensor<'float32'> = { dtype: 'float32', shape: [nodes, columns], values: known }
  return changeDataset(graph, {
    features: { dtype: 'int32', shape: [rows.length, ...fanOut.map((count) => count + 1)], values },
    target: { dtype: 'int32', shape: [rows.length], values: Int32Array.from(rows, ({ topic }) => topic) },
    edges: undefined,
    table,
  })
}

function neighboursOf(nodes: number, edges: Int32Array): readonly (readonly number[])[] {
  const joined = Array.from({ length: nodes }, (): number[] => [])
  for (let edge = 0; edge < edges.length; edge += 2) {
    joined[edges[edge]].push(edges[edge + 1])
    joined[edges[edge + 1]].push(edges[edge])
  }
  return joined
}
