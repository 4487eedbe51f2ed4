/** Builds the k-d tree of base/kernels/point-tree.ts. */
import { blockRange } from '../../../base/block-range.ts'
import { inBlocks, leafPoints, treeExports, type TreeMemory } from '../../../base/kernels/point-tree.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import { copyPoint, type Points } from './points.ts'

/** Finds one worker's block of `memory.order`, and sets the rest to 0. The sum of all blocks does not depend on their number. */
export function orderPoints(points: Points, memory: TreeMemory, worldSize = 1, rank = 0): void {
  const { count, width, values } = points
  const { tiles, order, spare, members } = memory
  if (values) tiles.set(values)
  else for (let point = 0; point < count; point++) copyPoint(points, point, tiles, point * width)
  const { start, end } = blockRange(members.length, worldSize, rank)
  inBlocks(count, treeExports(memory).fillIndexes, order.byteOffset)
  treeExports(memory).orderPoints(tiles.byteOffset, count, width, order.byteOffset, spare.byteOffset, 0, members.length, start, end)
  order.fill(0, 0, start * leafPoints).fill(0, end * leafPoints)
}

/** Completes a tree in which all points are members. It needs the whole order from {@link orderPoints}. */
export function buildTree(points: Points, memory: TreeMemory): void {
  const { count, width, values } = points
  const { tiles, order, boxes, members, scratch } = memory
  const wasm = treeExports(memory)
  if (values instanceof Float32Array && values.buffer === tiles.buffer)
    inBlocks(count, wasm.gatherPoints, values.byteOffset, order.byteOffset, width, tiles.byteOffset)
  else for (let at = 0; at < count; at++) copyPoint(points, order[at], tiles, at * width)
  wasm.fillNodes(tiles.byteOffset, count, width, boxes.byteOffset, 0, members.length, scratch.byteOffset)
  members.fill(-1)
  members[members.length - 1] = firstBits(count - (members.length - 1) * leafPoints)
  resetWitnesses(memory)
}

/** A mask of the lowest `count` bits, for 1 to 32 bits. */
export const firstBits = (count: number): number => -1 >>> (32 - count)

/**
 * Marks the nodes without members, so that searches skip them. Call it after changing `members`.
 * @param values - For the search `lowest`: the value of each member, which is at least 0
 */
export function resetWitnesses(memory: TreeMemory, values?: I32): void {
  const { members, witnesses } = memory
  treeExports(memory).resetWitnesses(witnesses.byteOffset, 0, members.length, members.byteOffset, values?.byteOffset ?? 0)
}
