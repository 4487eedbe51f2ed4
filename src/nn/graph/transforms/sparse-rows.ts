import { bindShape, elementCount, gradientPrefix, rowGradientPrefix, rowsPrefix, sameShape, valueTypes } from '../graph.ts'
import type { Graph, GraphOutput, Node, NodeOf, Shape, TensorType } from '../graph.ts'
import { prune } from '../prune.ts'

/** The two outputs that hold the gradient from one lookup in a table. */
export interface RowUse {
  /** Name of the table. */
  readonly parameter: string
  /** The output with the int32 indices of the rows that were used. Indices may repeat. */
  readonly rows: string
  /** The output with one gradient per index, float32 `[…, width]`. */
  readonly gradient: string
}

/** A graph that outputs row gradients, which the caller must add into the tables. */
export interface SparseRows {
  readonly graph: Graph
  /** The lookups, by table, in the order in which the dense graph adds their gradients. */
  readonly uses: readonly RowUse[]
}

/**
 * Makes the gradients of embedding tables sparse, so that no step creates or copies a tensor as large as a table. `gradient:<table>` is
 * replaced by `rows:<k>:<table>` and `row-gradient:<k>:<table>` for each lookup k. Adding these rows in order into zeros gives the dense
 * gradient: exactly for one lookup, and up to rounding for several.
 *
 * A table stays dense if its gradient has other terms (tied weights, or micro-batches that the graph accumulates), or if a batch uses at
 * least as many rows as the table has. This works on any training graph or subgraph, so apply it after the transforms that cut.
 *
 * @param batchSize - The batch size for which the graph will be compiled
 * @param among - The only tables that may become sparse (default: all)
 */
export function sparseRows(graph: Graph, batchSize: number, among?: readonly string[]): SparseRows {
  const byId = new Map(graph.nodes.map((node) => [node.id, node]))
  const types = valueTypes(graph)
  const upstreamOf = (part: Node): TensorType => types.get(part.inputs[1]) as TensorType
  const uses: RowUse[] = []
  const outputs = graph.outputs.flatMap((output): GraphOutput[] => {
    const parts = output.name.startsWith(gradientPrefix) ? tableUses(byId, output.value, output.shape) : undefined
    const count = (part: NodeOf<'embeddingGradient'>): number => elementCount(bindShape(upstreamOf(part).shape, batchSize))
    if (parts === undefined || parts.reduce((sum, part) => sum + count(part), 0) >= elementCount(output.shape.map(Number))) return [output]
    const parameter = output.name.slice(gradientPrefix.length)
    if (among?.includes(parameter) === false) return [output]
    return parts.flatMap((part, k) => {
      const use = { parameter, rows: `${rowsPrefix}${k}:${parameter}`, gradient: `${rowGradientPrefix}${k}:${parameter}` }
      uses.push(use)
      const { shape } = upstreamOf(part)
      const [rows, gradient] = part.inputs as [string, string]
      return [
        { name: use.rows, value: rows, shape: shape.slice(0, -1), dtype: 'int32' },
        { name: use.gradient, value: gradient, shape, dtype: 'float32' },
      ]
    })
  })
  return { graph: uses.length === 0 ? graph : prune({ ...graph, outputs }), uses }
}

/** The embedding gradients whose sum is this value, in the order in which they are added. Undefined if the sum has other terms. */
function tableUses(byId: ReadonlyMap<string, Node>, id: string, table: Shape): NodeOf<'embeddingGradient'>[] | undefined {
  const node = byId.get(id)
  if (node === undefined || !sameShape(node.shape, table)) return undefined
  if (node.op === 'embeddingGradient') return [node]
  if (node.op !== 'add') return undefined
  const [first, second] = node.inputs.map((input) => tableUses(byId, input, table))
  return first && second && [...first, ...second]
}
