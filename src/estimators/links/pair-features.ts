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
  for (let at = 0; at < graph.degree(node); at++) marks[graph.neighbour(node, at)] = node
  return (other) => marks[other] === node
}

/** The features of pairs `[pairs, 2]`, in row-major order. They do not depend on the order of the two nodes. */
export function pairFeatures(graph: Graph, pairs: Int32Array): Float32Array {
  const values = new Float32Array((pairs.length / 2) * featureNames.length)
  let next = 0
  const add = (feature: number): void => {
    // Degrees have a long tail, which would dominate a linear model.
    values[next++] = Math.log1p(feature)
  }
  for (let at = 0; at < pairs.length; at += 2) {
    const isAscending = (graph.degree(pairs[at]) - graph.degree(pairs[at + 1]) || pairs[at] - pairs[at + 1]) <= 0
    const low = pairs[isAscending ? at : at + 1]
    const high = pairs[isAscending ? at + 1 : at]
    const isBesideHigh = neighbourTest(graph, high)
    const common = commonNeighbours(graph, low, isBesideHigh)
    const paths = pathsOfThree(graph, low, isBesideHigh)
    // No training row has a node without edges, and a linear model would extrapolate. So it counts as having one average neighbour.
    const lowDegree = graph.degree(low) || 1
    const highDegree = graph.degree(high) || 1
    add(common.count)
    add(common.count / (lowDegree + highDegree - common.count))
    add(common.weighted)
    add(paths.count)
    add(paths.weighted)
    add(lowDegree)
    add(highDegree)
    add(degreeAround(graph, low))
    add(degreeAround(graph, high))
  }
  return values
}

/** The number of paths, and a sum in which those through hubs count less. */
interface Paths {
  readonly count: number
  readonly weighted: number
}

function commonNeighbours(graph: Graph, from: number, isBesideEnd: (node: number) => boolean): Paths {
  let count = 0
  let weighted = 0
  for (let i = 0; i < graph.degree(from); i++) {
    const node = graph.neighbour(from, i)
    if (!isBesideEnd(node)) continue
    count++
    weighted += 1 / graph.degree(node)
  }
  return { count, weighted }
}

function pathsOfThree(graph: Graph, from: number, isBesideEnd: (node: number) => boolean): Paths {
  let count = 0
  let weighted = 0
  const outer = Math.ceil(graph.degree(from) / widest.first)
  for (let i = 0; i < graph.degree(from); i += outer) {
    const first = graph.neighbour(from, i)
    const degree = graph.degree(first)
    const inner = Math.ceil(degree / widest.second)
    for (let j = 0; j < degree; j += inner) {
      const second = graph.neighbour(first, j)
      if (!isBesideEnd(second)) continue
      count += outer * inner
      weighted += (outer * inner) / Math.sqrt(degree * graph.degree(second))
    }
  }
  return { count, weighted }
}

const meanDegree = remembered(({ edges }: Graph) => edges.length / new Set(edges).size)

/** The mean degree of the neighbours. */
function degreeAround(graph: Graph, node: number): number {
  const degree = graph.degree(node)
  if (degree === 0) return meanDegree(graph)
  const step = Math.ceil(degree / widest.second)
  let sum = 0
  let count = 0
  for (; count * step < degree; count++) sum += graph.degree(graph.neighbour(node, count * step))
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
