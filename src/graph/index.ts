/**
 * Builds, differentiates and cuts operator graphs.
 * @packageDocumentation
 */
export { bindBatch } from './bind.ts'
export { GraphBuilder, type Value } from './builder.ts'
export { backwardOrder, bucket } from './transforms/bucket.ts'
export { type Boundary, cut, type Cut, type Segment } from './transforms/cut.ts'
export { delay, type DelayedCut, firstTick } from './transforms/delay.ts'
export { micro, type MicroBatches } from './transforms/micro.ts'
export { remat, type RematPolicy } from './transforms/remat.ts'
export { simplify } from './transforms/simplify.ts'
export { type RowUse, sparseRows, type SparseRows } from './transforms/sparse-rows.ts'
export { version, versionedName } from './transforms/version.ts'
export { grad } from './grad.ts'
export { checkGraph, formatShape } from './graph.ts'
export type { Dim, Graph, GraphInput, GraphOutput, Node, NodeOf, Shape, TensorType } from './graph.ts'
export type { OpAttributes, OpName } from './ops/attributes.ts'
export { ops } from './ops/table.ts'
