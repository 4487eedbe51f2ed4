/** The parts of graphs that tests and scripts import from the built package. */
export { bindBatch } from './bind.ts'
export { GraphBuilder, type Value } from './builder.ts'
export { grad } from './grad.ts'
export type { Graph } from './graph.ts'
export { ops } from './ops/table.ts'
export { sparseRows } from './transforms/sparse-rows.ts'
