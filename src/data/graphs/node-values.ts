/** Values of all nodes of a graph, and their means along its edges. */
import type { F32 } from '../../base/memory/dtype.ts'
import type { Graph } from './graph.ts'

/** One row of `width` values for each node. */
export interface NodeValues {
  readonly width: number
  readonly values: F32
}

export const zerosFor = (numNodes: number, width: number): NodeValues => ({ width, values: new Float32Array(numNodes * width) })

export const rowOf = ({ width, values }: NodeValues, node: number): Float32Array => values.subarray(node * width, (node + 1) * width)

export function addScaled(into: Float32Array, row: Float32Array, factor: number): void {
  for (let at = 0; at < row.length; at++) into[at] += factor * row[at]
}

export function neighbourMeans(graph: Graph, { width, values }: NodeValues, isNeeded = (_: number) => true): NodeValues {
  const means = new Float32Array(values.length)
  for (let node = 0; node < graph.numNodes; node++) {
    if (!isNeeded(node)) continue
    const share = 1 / graph.degree(node)
    for (const other of graph.neighbours(node))
      for (let at = 0; at < width; at++) means[node * width + at] += share * values[other * width + at]
  }
  return { width, values: means }
}
