import { rng } from '../../rng.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { changeDataset } from '../make-dataset.ts'

const neighbourStream = 12

/** Columns of a table are filled up with zeros to a multiple of this, so that most numbers of ranks can share them. */
const evenColumns = 48

/** Which neighbours of a node make a row. */
export interface DrawOptions {
  /** How many are drawn of the node, then of each of those, and so on. */
  readonly fanOut: readonly number[]
  /** Rows of a node, each with others. */
  readonly draws: number
  readonly seed: number
}

/**
 * A graph as rows that can be dealt into batches: each node that has a class, with drawn neighbours, theirs, and so on. Features `[rows, 1 + fanOut[0], …]` are numbers
 * of nodes; the first along every dim is the node itself. `table` has what is known of each node.
 * @see Hamilton, Ying, Leskovec, Inductive representation learning on large graphs, NeurIPS 2017, section 3.1
 */
export function drawNeighbours(graph: Dataset, { fanOut, draws, seed }: DrawOptions): Dataset {
  const [, nodes, width] = graph.features.shape as [number, number, number]
  const joined = neighboursOf(nodes, graph.edges!.values)
  const draw = rng(seed, neighbourStream)
  /** So many of a node's neighbours: none twice where there are enough, itself where there are none. */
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
