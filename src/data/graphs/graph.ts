import type { Rng } from '../../base/rng.ts'

/** An undirected graph, with the sorted neighbours of each node. */
export class Graph {
  readonly numNodes: number
  /** The two nodes of each edge, `[edges, 2]`. */
  readonly edges: Int32Array
  readonly #starts: Int32Array
  readonly #neighbours: Int32Array

  constructor(numNodes: number, edges: Int32Array) {
    this.numNodes = numNodes
    this.edges = edges
    this.#starts = new Int32Array(numNodes + 1)
    for (const node of edges) this.#starts[node + 1]++
    for (let node = 0; node < numNodes; node++) this.#starts[node + 1] += this.#starts[node]
    this.#neighbours = new Int32Array(edges.length)
    const next = this.#starts.slice()
    for (let at = 0; at < edges.length; at++) this.#neighbours[next[edges[at]]++] = edges[at ^ 1]
    for (let node = 0; node < numNodes; node++) this.neighbours(node).sort()
  }

  get numEdges(): number {
    return this.edges.length / 2
  }

  degree(node: number): number {
    return this.#starts[node + 1] - this.#starts[node]
  }

  neighbours(node: number): Int32Array {
    return this.#neighbours.subarray(this.#starts[node], this.#starts[node + 1])
  }

  /** One of {@link neighbours}, without a new view of them all. */
  neighbour(node: number, at: number): number {
    return this.#neighbours[this.#starts[node] + at]
  }

  has(a: number, b: number): boolean {
    return this.#placeOf(a, b) >= 0
  }

  /** The edges without loops, and without repetitions in either direction. */
  distinctEdges(): Int32Array {
    const counts = new Int32Array(this.edges.length)
    return filterPairs(this.edges, (a, b) => a !== b && counts[this.#placeOf(Math.min(a, b), Math.max(a, b))]++ === 0)
  }

  #placeOf(a: number, b: number): number {
    let [low, high] = [this.#starts[a], this.#starts[a + 1]]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#neighbours[middle] === b) return middle
      if (this.#neighbours[middle] < b) low = middle + 1
      else high = middle
    }
    return -1
  }
}

/** Selects from pairs of nodes, `[pairs, 2]`. */
export function filterPairs(pairs: Int32Array, isKept: (a: number, b: number, pair: number) => boolean): Int32Array {
  const kept = new Int32Array(pairs.length)
  let length = 0
  for (let at = 0; at < pairs.length; at += 2) {
    if (!isKept(pairs[at], pairs[at + 1], at / 2)) continue
    kept[length++] = pairs[at]
    kept[length++] = pairs[at + 1]
  }
  return kept.slice(0, length)
}

/** Whether no node is in both columns, as with customers and products. */
export function hasTwoSides({ numNodes, edges }: Graph): boolean {
  const columns = new Uint8Array(numNodes)
  return edges.every((node, at) => {
    columns[node] |= 1 << (at % 2)
    return columns[node] !== 3
  })
}

/** The nodes at every `step`-th place, in the order of their first appearance. */
function distinctNodes({ numNodes }: Graph, nodes: Int32Array, start: number, step: number): number[] {
  const counts = new Int32Array(numNodes)
  const distinct: number[] = []
  for (let at = start; at < nodes.length; at += step) if (counts[nodes[at]]++ === 0) distinct.push(nodes[at])
  return distinct
}

const triesPerPair = 100

/**
 * Draws pairs that are no edges. In a graph with two sides, a pair has one node of each. A nearly complete graph may give fewer.
 * @param among - Only the nodes of these edges are drawn
 */
export function drawNonEdges(graph: Graph, count: number, random: Rng, among = graph.edges): Int32Array {
  const isSided = hasTwoSides(graph)
  const firsts = distinctNodes(graph, among, 0, isSided ? 2 : 1)
  const seconds = isSided ? distinctNodes(graph, among, 1, 2) : firsts
  const pairs: number[] = []
  for (let tries = 0; tries < triesPerPair * count && pairs.length < 2 * count; tries++) {
    const a = firsts[random.integer(firsts.length)]
    const b = seconds[random.integer(seconds.length)]
    if (a !== b && !graph.has(a, b)) pairs.push(a, b)
  }
  return Int32Array.from(pairs)
}
