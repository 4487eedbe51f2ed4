/** Builds the k-d tree of base/kernels/point-tree.ts. */
import { inBlocks, leafPoints, treeExports, type TreeMemory } from '../../../base/kernels/point-tree.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import { copyPoint, type Points } from './points.ts'

/** The points, if kernels can read them where they are. */
const placed = ({ values }: Points, { tiles }: TreeMemory) => values instanceof Float32Array && values.buffer === tiles.buffer && values

/** Finds `memory.order` for a range of leaves. The result does not depend on how the leaves are divided. */
export function orderPoints(points: Points, memory: TreeMemory, { start, end } = { start: 0, end: memory.members.length }): void {
  const { count, width, values } = points
  const { tiles, order, spare, members } = memory
  const [wasm, rows] = [treeExports(memory), placed(points, memory) || tiles]
  if (!values) for (let point = 0; point < count; point++) copyPoint(points, point, tiles, point * width)
  else if (rows === tiles) tiles.set(values)
  inBlocks(count, wasm.fillIndexes, order.byteOffset)
  wasm.orderPoints(rows.byteOffset, rows.BYTES_PER_ELEMENT, count, width, order.byteOffset, spare.byteOffset, 0, members.length, start, end)
}

/** Fills the tiles and boxes of a range of ordered leaves. */
export function fillLeaves(points: Points, memory: TreeMemory, { start, end } = { start: 0, end: memory.members.length }): void {
  const { count, width } = points
  const { order, boxes, members, scratch } = memory
  const own = order.subarray(start * leafPoints, end * leafPoints)
  const [wasm, rows, tiles] = [treeExports(memory), placed(points, memory), memory.tiles.subarray(start * leafPoints * width)]
  if (rows) inBlocks(own.length, wasm.gatherPoints, rows.byteOffset, own.byteOffset, width, tiles.byteOffset)
  else for (let at = 0; at < own.length; at++) copyPoint(points, own[at], tiles, at * width)
  wasm.fillNodes(memory.tiles.byteOffset, count, width, boxes.byteOffset, 0, members.length, start, end, scratch.byteOffset)
}

/** Completes a tree whose leaves are filled, with all points as members. Threads that share the boxes write the same values. */
export function buildTree({ count, width }: Points, memory: TreeMemory): void {
  const { boxes, members } = memory
  treeExports(memory).fillNodes(0, count, width, boxes.byteOffset, 0, members.length, 0, -1, 0)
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
