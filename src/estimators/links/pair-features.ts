/**
 * Describes a pair of nodes by its surroundings. Saved models depend on these formulas.
 * @see Lichtenwalter, Lussier and Chawla, New perspectives and methods in link prediction, KDD 2010
 */
import type { Dataset } from '../../data/dataset.ts'
import type { Graph } from '../../data/graphs/graph.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'

const featureNames = [
  'common neighbours',
  'Jaccard',
  'resource allocation',
  'paths of three edges',
  'weighted paths',
  'lower degree',
  'higher degree',
  'degree around the lower',
  'degree around the higher',
]

/** Paths are estimated from at most this many neighbours in their first and second step, so that hubs stay cheap. */
const widest = { first: 32, second: 256 } as const

/** For each node: the last node whose neighbours were marked, and included it. */
const marksOf = remembered((graph: Graph) => new Int32Array(graph.numNodes).fill(-1))

/** For a node with more neighbours, marking them all takes longer than searching for the few that a pair needs. */
const mostMarked = 2 ** 12

/** The test whether a node is a neighbour of `node`. It is valid until the next call. */
function neighbourTest(graph: Graph, node: number): (other: number) => boolean {
  if (graph.degree(node) > mostMarked) return (other) => graph.has(other, node)
  const marks = marksOf(graph)
  for (const neighbour of graph.neighbours(node)) marks[neighbour] = node
  return (other) => marks[other] === node
}

/** The features of pairs `[pairs, 2]`, in row-major order. They do not depend on the order of the two nodes. */
export function pairFeatures(graph: Graph, pairs: Int32Array): Float32Array {
  const values = new Float32Array((pairs.length / 2) * featureNames.length)
  for (let pair = 0; 2 * pair < pairs.length; pair++) {
    const [low, high] = [pairs[2 * pair], pairs[2 * pair + 1]].sort((a, b) => graph.degree(a) - graph.degree(b) || a - b)
    const isBesideHigh = neighbourTest(graph, high)
    const common = graph.neighbours(low).filter(isBesideHigh)
    // No training row has a node without edges, and a linear model would extrapolate. So it counts as having one average neighbour.
    const degrees = [graph.degree(low) || 1, graph.degree(high) || 1]
    const features = [
      common.length,
      common.length / (degrees[0] + degrees[1] - common.length),
      common.reduce((sum, node) => sum + 1 / graph.degree(node), 0),
      ...pathsOfThree(graph, low, isBesideHigh),
      ...degrees,
      degreeAround(graph, low),
      degreeAround(graph, high),
    ]
    // Degrees have a long tail, which would dominate a linear model.
    values.set(features.map(Math.log1p), pair * featureNames.length)
  }
  return values
}

/** The number of paths, and a sum in which those through hubs count less. */
function pathsOfThree(graph: Graph, from: number, isBesideEnd: (node: number) => boolean): [count: number, weighted: number] {
  let [count, weighted] = [0, 0]
  const firsts = graph.neighbours(from)
  const outer = Math.ceil(firsts.length / widest.first)
  for (let i = 0; i < firsts.length; i += outer) {
    const seconds = graph.neighbours(firsts[i])
    const inner = Math.ceil(seconds.length / widest.second)
    for (let j = 0; j < seconds.length; j += inner) {
      if (!isBesideEnd(seconds[j])) continue
      count += outer * inner
      weighted += (outer * inner) / Math.sqrt(seconds.length * graph.degree(seconds[j]))
    }
  }
  return [count, weighted]
}

const meanDegree = remembered(({ edges }: Graph) => edges.length / new Set(edges).size)

/** The mean degree of the neighbours. */
function degreeAround(graph: Graph, node: number): number {
  const neighbours = graph.neighbours(node)
  if (neighbours.length === 0) return meanDegree(graph)
  const step = Math.ceil(neighbours.length / widest.second)
  let [sum, count] = [0, 0]
  for (; count * step < neighbours.length; count++) sum += graph.degree(neighbours[count * step])
  return sum / count
}

/** Makes a table of the result of {@link pairFeatures}. @param labels - 1 for an edge, and 0 for another pair */
export function pairTable(name: string, values: Float32Array, labels?: Int32Array): Dataset {
  const rows = values.length / featureNames.length
  const target = labels && ({ dtype: 'int32', shape: [rows], values: labels } as Dataset['target'])
  return makeDataset({
    name,
    features: { dtype: 'float32', shape: [rows, featureNames.length], values } as Dataset['features'],
    featureNames,
    declared: featureNames.map(() => 'numeric'),
    ...(target && { target, targetName: 'link', classes: ['no', 'yes'] }),
  })
}
