/**
 * Describes each node by its surroundings, so that a plain network can classify it. No step of training then needs the graph.
 * @see Frasca et al., SIGN: scalable inception graph neural networks, 2020
 */
import { rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Graph } from './graph.ts'

/** One row of `width` values for each node. */
export interface NodeValues {
  readonly width: number
  readonly values: Float32Array
}

const folds = 10
/** Label propagation has this many rounds, which keep the known labels. Later rounds only smooth the result. */
const clampedRounds = 10
/** The rounds whose results become features. */
const keptRounds = [1, 10, 11, 13]

/** The number of values that {@link nodeFeatures} gives for each node. */
export const numNodeFeatures = (classes: number, columns: number): number => keptRounds.length * classes + 1 + 3 * columns

/**
 * The roots of the shares of the classes around each node, the logarithm of its degree, its own columns, and their means over one and two edges.
 * @param labels - The class of each training node, and −1 for all others
 */
export function nodeFeatures(graph: Graph, labels: Int32Array, classes: number, own: NodeValues, seed: number): NodeValues {
  const degrees = { width: 1, values: Float32Array.from(labels, (_, node) => Math.log1p(graph.degree(node)) / 4) }
  const near = neighbourMeans(graph, own)
  const parts = [...classShares(graph, labels, classes, seed), degrees, own, near, neighbourMeans(graph, near)]
  const width = numNodeFeatures(classes, own.width)
  const values = new Float32Array(graph.numNodes * width)
  for (let node = 0, at = 0; node < graph.numNodes; node++)
    for (const part of parts) {
      values.set(rowOf(part, node), at)
      at += part.width
    }
  return { width, values }
}

const rowOf = ({ width, values }: NodeValues, node: number): Float32Array => values.subarray(node * width, (node + 1) * width)

function neighbourMeans(graph: Graph, { width, values }: NodeValues, isNeeded = (_: number) => true): NodeValues {
  const means = new Float32Array(values.length)
  for (let node = 0; node < graph.numNodes; node++) {
    if (!isNeeded(node)) continue
    const share = 1 / graph.degree(node)
    for (const other of graph.neighbours(node))
      for (let at = 0; at < width; at++) means[node * width + at] += share * values[other * width + at]
  }
  return { width, values: means }
}

/** A label would return to its own node after two edges. So a training node gets its shares from a propagation without its fold. */
function classShares(graph: Graph, labels: Int32Array, width: number, seed: number): NodeValues[] {
  const random = rng(seed)
  const foldOf = labels.map((label) => (label < 0 ? folds : random.integer(folds)))
  const empty = (): NodeValues => ({ width, values: new Float32Array(graph.numNodes * width) })
  const results = keptRounds.map(empty)
  for (const fold of upTo(folds + 1)) {
    const isHidden = (node: number): boolean => labels[node] < 0 || foldOf[node] === fold
    const known = upTo(labels.length).filter((node) => !isHidden(node))
    let shares = empty()
    for (let round = 1; round <= keptRounds.at(-1)!; round++) {
      if (round <= clampedRounds) for (const node of known) rowOf(shares, node).fill(0)[labels[node]] = 1
      shares = neighbourMeans(graph, shares, round < clampedRounds ? isHidden : undefined)
      const result = results[keptRounds.indexOf(round)]
      for (let node = 0; result && node < labels.length; node++)
        if (foldOf[node] === fold) rowOf(result, node).set(rowOf(shares, node).map(Math.sqrt))
    }
  }
  return results
}
