/** Divides a k-d tree among the workers. Each has a block of consecutive leaves, which is a region of the space. */
import { blockRange } from '../../../base/block-range.ts'
import { boxLength, leafPoints, type TreeMemory } from '../../../base/kernels/point-tree.ts'
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { fillLeaves } from './build-tree.ts'
import type { Points } from './points.ts'

/** Filling this many leaves costs less than testing their boxes. */
const smallNode = 16

/** All-gathers an array with one value for each point. */
export function gatherPoints(site: Site, values: I32): Task {
  return gatherRegions(site, values, (leaf) => leaf * leafPoints)
}

/** All-gathers the boxes of the leaves. */
export function gatherBoxes(site: Site, { boxes, members }: TreeMemory, width: number): Task {
  return gatherRegions(site, boxes, (leaf) => firstNodeOf(leaf, 0, members.length) * boxLength(width))
}

/** @param startOf - The position in `values` at which a leaf starts */
function gatherRegions({ rows, worldSize, gatherBlocks }: Site, values: I32 | F64, startOf: (leaf: number) => number): Task {
  const leaves = Math.ceil(rows / leafPoints)
  const positionOf = (leaf: number): number => (leaf === leaves ? values.length : startOf(leaf))
  const lengths = Array.from({ length: worldSize }, (_, rank) => {
    const { start, end } = blockRange(leaves, worldSize, rank)
    return positionOf(end) - positionOf(start)
  })
  return gatherBlocks(values, lengths)
}

/** The highest node that starts with a leaf, counted from the node of the leaves `[first, end)`. */
function firstNodeOf(leaf: number, first: number, end: number): number {
  if (leaf === first) return 0
  const middle = (first + end) >> 1
  return leaf < middle ? 1 + firstNodeOf(leaf, first, middle) : 2 * (middle - first) + firstNodeOf(leaf, middle, end)
}

/** Fills the leaves outside a region that its searches can reach. The tree must have all its boxes. */
export function fillBorder(points: Points, tree: TreeMemory, region: RowRange, limit: number): void {
  const length = boxLength(points.width)
  const power = Number.isFinite(points.power) ? points.power : 1
  const isInside = (first: number, end: number): boolean => first >= region.start && end <= region.end

  const ownNodes: number[] = []
  walk(0, 0, tree.members.length, (node, first, end) => {
    if (isInside(first, end)) ownNodes.push(node)
    return !isInside(first, end) && first < region.end && end > region.start
  })

  // The margin for rounding is wider than that of the searches, so they never visit a leaf that is not filled.
  const areNear = (a: number, b: number): boolean => widestGap(tree.boxes, a * length, b * length, length) ** power * (1 - 1e-9) <= limit
  const border: { start: number; end: number }[] = []
  walk(0, 0, tree.members.length, (node, first, end) => {
    if (isInside(first, end) || !ownNodes.some((own) => areNear(node, own))) return false
    if (end - first > smallNode) return true
    const last = border.at(-1)
    if (last?.end === first) last.end = end
    else border.push({ start: first, end })
    return false
  })
  for (const leaves of border) fillLeaves(points, tree, leaves)
}

/** Visits the node of the leaves `[first, end)`, and its children if `visit` returns true. */
function walk(node: number, first: number, end: number, visit: (node: number, first: number, end: number) => boolean): void {
  if (!visit(node, first, end) || end - first === 1) return
  const middle = (first + end) >> 1
  walk(node + 1, first, middle, visit)
  walk(node + 2 * (middle - first), middle, end, visit)
}

/** The largest distance in one column between the boxes at `a` and `b`. */
function widestGap(boxes: F64, a: number, b: number, length: number): number {
  let gap = 0
  for (let pair = 0; pair < length; pair += 4)
    for (let at = pair; at < pair + 2; at++) gap = Math.max(gap, boxes[a + at] - boxes[b + at + 2], boxes[b + at] - boxes[a + at + 2])
  return gap
}
