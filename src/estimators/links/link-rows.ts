/** Turns a graph into the rows of a classifier. An edge is never in the graph that its own features come from. */
import { DataError } from '../../base/errors.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { permutation, rng } from '../../base/rng.ts'
import type { Dataset } from '../../data/dataset.ts'
import { drawNonEdges, filterPairs, Graph } from '../../data/graphs/graph.ts'
import { pairFeatures, pairTable } from './pair-features.ts'

/** At most this many edges become rows. All others still count in the features. */
const mostEdges = 100_000
const fewestEdges = 10
const numFolds = 10
const streams = { holdOut: 71, folds: 72, training: 73, scored: 74, scoring: 75 } as const

/** Edges, followed by random pairs that are none. */
export interface LabelledPairs {
  readonly pairs: Int32Array
  readonly labels: Int32Array
}

function labelled(edges: Int32Array, others: Int32Array): LabelledPairs {
  const pairs = concatenate(Int32Array, [edges, others])
  return { pairs, labels: new Int32Array(pairs.length / 2).fill(1, 0, edges.length / 2) }
}

function hideEdges({ numNodes, edges }: Graph, isHidden: (edge: number) => boolean): { readonly rest: Graph; readonly hidden: Int32Array } {
  const shown = filterPairs(edges, (_a, _b, edge) => !isHidden(edge))
  return { rest: new Graph(numNodes, shown), hidden: filterPairs(edges, (_a, _b, edge) => isHidden(edge)) }
}

export function holdOutEdges(graph: Graph, share: number, seed: number): ReturnType<typeof hideEdges> {
  const places = permutation(seed, streams.holdOut, graph.numEdges)
  return hideEdges(graph, (edge) => places[edge] < share * graph.numEdges)
}

const tooDense = (): DataError => new DataError('links: almost all nodes are linked — expected a graph in which most pairs have no edge')

/** Hides a tenth of the edges at a time, and describes them and as many random pairs by the rest. @throws {DataError} if few are usable */
export function trainingRows(name: string, graph: Graph, seed: number): Dataset {
  const places = permutation(seed, streams.folds, graph.numEdges)
  const random = rng(seed, streams.training)
  const size = Math.min(mostEdges, Math.ceil(graph.numEdges / numFolds))
  const [features, labels]: [Float32Array[], Int32Array[]] = [[], []]
  const end = Math.min(mostEdges, graph.numEdges)
  let numEdges = 0
  for (let start = 0; start < end; start += size) {
    const { rest, hidden } = hideEdges(graph, (edge) => places[edge] >= start && places[edge] < Math.min(end, start + size))
    // A node is listed only if it has an edge, so a node without one would give the hidden edge away.
    const usable = filterPairs(hidden, (a, b) => rest.degree(a) > 0 && rest.degree(b) > 0)
    const some = labelled(usable, drawNonEdges(graph, usable.length / 2, random, rest.edges))
    features.push(pairFeatures(rest, some.pairs))
    labels.push(some.labels)
    numEdges += usable.length / 2
  }
  if (numEdges < fewestEdges) {
    const expected = `at least ${fewestEdges} for training whose nodes both have other edges`
    throw new DataError(`links: ${name} has too few edges — expected ${expected}, got ${numEdges} (if a column is no node, ignore it)`)
  }
  const rows = pairTable(name, concatenate(Float32Array, features), concatenate(Int32Array, labels))
  if (rows.rows - numEdges < fewestEdges) throw tooDense()
  return rows
}

/** The pairs that score a model. @param whole - Has the edges that the model knows, and the new ones */
export function scoredPairs(whole: Graph, newEdges: Int32Array, seed: number): LabelledPairs {
  const places = permutation(seed, streams.scored, newEdges.length / 2)
  const some = filterPairs(newEdges, (_a, _b, edge) => places[edge] < mostEdges)
  const others = drawNonEdges(whole, some.length / 2, rng(seed, streams.scoring))
  if (others.length === 0) throw tooDense()
  return labelled(some, others)
}
