import { ConfigError } from '../../errors.ts'
import type { Graph } from '../../graph/graph.ts'
import { apartFromTables } from '../../graph/transforms/tables.ts'
import type { BuildContext } from '../program/parts.ts'
import type { Instruction } from '../program/program.ts'
import type { SharedStep } from './tensor-parallel.ts'
import { upTo } from '../../up-to.ts'

/** What is no table: perhaps nothing but the loss. */
export const denseBucket = 1

/**
 * Deals the tables of which a batch reads some rows out over all ranks: rows come for each batch, and their gradients go back. What is left is dense, also a
 * table that is read in two places, and must be summed: bucket {@link denseBucket}.
 * @throws {ConfigError} for a model whose embeddings are all dense
 */
export function dealTables({ graph: given, tables: read = [], backwardOrder, worldSize }: BuildContext): SharedStep {
  const graph = given as Graph
  const tables = read.filter((name) => read.indexOf(name) === read.lastIndexOf(name))
  if (tables.length === 0 && graph.nodes.some(({ op }) => op === 'embedding'))
    throw new ConfigError(
      'tables: no embedding of this model can be dealt out — expected one that is read in one place, a few of its rows in a batch (bsp sums whole tables)',
    )
  const { graphs, uses } = apartFromTables(graph, tables)
  return {
    pieces: Object.fromEntries(graphs.map((piece, n) => [`piece ${n}`, piece])),
    buckets: [backwardOrder.filter((name) => tables.includes(name)), backwardOrder.filter((name) => !tables.includes(name))],
    groups: { owners: [upTo(worldSize)] },
    splits: Object.fromEntries(tables.map((table) => [table, { dim: 0, over: 'owners' }])),
    step: graphs.flatMap((_, n): Instruction[] => [
      { do: 'run', piece: `piece ${n}` },
      ...uses.flatMap(({ after, table, rows, values }) => (after === n ? [{ do: 'fetchRows', table, rows, into: values } as const] : [])),
      ...uses.flatMap(({ errorAfter, table, errors }) => (errorAfter === n ? [{ do: 'giveRows', table, from: errors } as const] : [])),
    ]),
  }
}
