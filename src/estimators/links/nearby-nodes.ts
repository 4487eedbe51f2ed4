import type { Graph } from '../../data/graphs/graph.ts'

const mostNodes = 200

type Shares = readonly (readonly [node: number, share: number])[]

/** The candidates for new links: the unlinked nodes that a random walk of two or three steps reaches most often. */
export function nearbyNodes(graph: Graph, from: number, hasTwoSides: boolean): number[] {
  const second = step(graph, step(graph, [[from, 1]]))
  // Two steps lead back to the same side.
  const third = step(graph, largest(second), hasTwoSides ? [] : second)
  return largest(third.filter(([node]) => node !== from && !graph.has(from, node))).map(([node]) => node)
}

const largest = (shares: Shares): Shares => shares.toSorted((a, b) => b[1] - a[1]).slice(0, mostNodes)

function step(graph: Graph, shares: Shares, added: Shares = []): Shares {
  const next = new Map(added)
  for (const [node, share] of shares)
    for (const other of graph.neighbours(node)) next.set(other, (next.get(other) ?? 0) + share / graph.degree(node))
  return [...next]
}
