// The messages of workers that grow one boosted tree. The outbox has a message for each block of columns, without gaps, as a reduce-scatter
// needs them. For each job, a message has these sums over the sender's rows:
//
//   [rows, gradient, hessian, 0 | the row counts of the split's column, if the block has it | the block's histogram, if the job needs one]

import { intAt, setInt } from './basics'
import { addChildren, columnOf, countRows, countsOneColumn, countSplitColumn, needsHistograms, partBy, partNode, reject, search, searchChildren, sumRows } from './pair-growth'
import { columnBytes, Grower, listed, Node, setTotals, Split, Task } from './pair-nodes'

const headBytes: usize = 16

/** Threads read the outboxes of the others in place, `stride` bytes apart. Two outboxes take turns, because a thread may be one message ahead. */
function openOutbox(g: Grower): void {
  if (g.stride == 0) return
  const last = g.outbox
  g.outbox = g.inbox
  g.inbox = last
}

@inline
function firstColumnOf(g: Grower, block: i32): i32 {
  return (block * g.numColumns) / g.blocks
}

function hasCounts(g: Grower, node: Node, block: i32): bool {
  if (node.task != Task.split || !countsOneColumn(g, node)) return false
  return columnOf(g, node) >= firstColumnOf(g, block) && columnOf(g, node) < firstColumnOf(g, block + 1)
}

function hasHistogram(g: Grower, node: Node): bool {
  return node.task != Task.split || needsHistograms(g, node)
}

/** All workers must sum the same child before they know which is smaller. So they judge by a sample of rows that all of them have. */
function fillsLeft(node: Node): bool {
  const excess = 2 * node.sampleMiddle - node.sampleStart - node.sampleEnd
  return excess == 0 ? node.leftHessian <= node.hessian / 2 : excess < 0
}

/** Sets the start of each message and the end of the last one, which it returns. All workers get the same numbers. */
function layOutMessages(g: Grower): usize {
  let end: usize = 0
  for (let block = 0; block < g.blocks; block++) {
    setInt(g.cursors, block, (g.outbox + end) as i32)
    const histogramBytes = packedBytes(g, firstColumnOf(g, block), firstColumnOf(g, block + 1))
    for (let job = 0; job < g.numJobs; job++) end += jobBytes(g, listed(g.jobs, job), block, histogramBytes)
    setInt(g.starts, block + 1, end as i32)
  }
  return end
}

function jobBytes(g: Grower, node: Node, block: i32, histogramBytes: usize): usize {
  const countBytes = hasCounts(g, node, block) ? packedBytes(g, columnOf(g, node), columnOf(g, node) + 1) : 0
  return headBytes + countBytes + (hasHistogram(g, node) ? histogramBytes : 0)
}

/** Does this worker's part of the planned jobs, and returns the mean length of its messages. */
export function writePairJobs(g: Grower): usize {
  openOutbox(g)
  const length = layOutMessages(g)
  for (let job = 0; job < g.numJobs; job++) {
    const node = listed(g.jobs, job)
    let head = i32x4.splat(0)
    if (node.task == Task.sum) {
      sumRows(g, node.start, node.end, g.scratch)
      setTotals(g, node, g.scratch)
      head = i32x4(node.count, node.gradient, node.hessian, 0)
    } else if (node.task == Task.count) countRows(g, node, g.scratch)
    else {
      trySplit(g, node)
      head = i32x4(node.middle - node.start, 0, 0, 0)
    }
    for (let block = 0; block < g.blocks; block++) appendJob(g, node, block, head)
  }
  return length / g.blocks
}

function appendJob(g: Grower, node: Node, block: i32, head: v128): void {
  let to = intAt(g.cursors, block) as usize
  v128.store(to, head)
  to += headBytes
  if (hasCounts(g, node, block)) to = packColumn(g, columnOf(g, node), g.counts, to)
  const end = hasHistogram(g, node) ? firstColumnOf(g, block + 1) : 0
  for (let column = firstColumnOf(g, block); column < end; column++) to = packColumn(g, column, g.scratch + column * columnBytes, to)
  setInt(g.cursors, block, to as i32)
}

function trySplit(g: Grower, node: Node): void {
  partNode(g, node)
  const first = node.sampleStart
  const column = g.sampleBins + columnOf(g, node)
  node.sampleMiddle = first + partBy(g, node, column, g.width as u32, g.sampleRows + (first << 2), node.sampleEnd - first, g.scratch)
  // If a side has too few rows in total, it has too few on every worker, so all of them send their counts.
  if (min(node.middle - node.start, node.end - node.middle) < g.minRows && countsOneColumn(g, node)) countSplitColumn(g, node, g.counts)
  if (needsHistograms(g, node)) sumRows(g, fillsLeft(node) ? node.start : node.middle, fillsLeft(node) ? node.middle : node.end, g.scratch)
}

/** The bytes of a column's used bins, as a multiple of 16. The last two bins follow separately, because one is for missing values. */
@inline
function usedBytes(g: Grower, column: i32): usize {
  return min((intAt(g.used, column) + 1) >> 1, 127) << 4
}

/** The bytes of the columns [first, end) in a message. */
function packedBytes(g: Grower, first: i32, end: i32): usize {
  let bytes: usize = 0
  for (let column = first; column < end; column++) bytes += usedBytes(g, column) + 16
  return bytes
}

@inline
function packColumn(g: Grower, column: i32, sums: usize, to: usize): usize {
  for (let at = sums, stop = sums + usedBytes(g, column); at < stop; at += 16, to += 16) v128.store(to, v128.load(at))
  v128.store(to, v128.load(sums, 2032))
  return to + 16
}

/** Sums the bytes from `offset` on of all workers' messages, as integers. Without totals or a stride, there is only one other worker. */
function sumMessages(g: Grower, offset: usize, bytes: usize, into: usize): void {
  if (g.hasTotals) {
    for (let at: usize = 0; at < bytes; at += 16) v128.store(into + at, v128.load(g.inbox + offset + at))
    return
  }
  const own = g.outbox + intAt(g.starts, g.rank % g.blocks) + offset
  let sum = own
  for (let rank = 0; rank < g.worldSize; rank++) {
    if (rank == g.rank) continue
    const other = g.stride == 0 ? g.inbox + offset : own + (rank - g.rank) * g.stride
    for (let at: usize = 0; at < bytes; at += 16) v128.store(into + at, i32x4.add(v128.load(sum + at), v128.load(other + at)))
    sum = into
  }
}

@inline
function unpackColumn(g: Grower, column: i32, offset: usize, sums: usize): usize {
  const bytes = usedBytes(g, column)
  sumMessages(g, offset, bytes, sums)
  sumMessages(g, offset + bytes, 16, sums + 2032)
  return offset + bytes + 16
}

function unpack(g: Grower, offset: usize, histogram: usize): void {
  for (let column = g.firstColumn; column < g.endColumn; column++) offset = unpackColumn(g, column, offset, histogram + column * columnBytes)
}

/** Settles the planned jobs with the messages of all workers. */
export function readPairJobs(g: Grower): void {
  const block = g.rank % g.blocks
  const histogramBytes = packedBytes(g, g.firstColumn, g.endColumn)
  let next: usize = 0
  for (let job = 0; job < g.numJobs; job++) {
    const node = listed(g.jobs, job)
    const head = next
    next += jobBytes(g, node, block, histogramBytes)
    sumMessages(g, head, headBytes, g.work)
    const count = intAt(g.work, 0)
    if (node.task == Task.sum) {
      node.count = count
      node.gradient = intAt(g.work, 1)
      node.hessian = intAt(g.work, 2)
      unpack(g, head + headBytes, node.histogram)
      search(g, node, 0)
    } else if (node.task == Task.count) {
      unpack(g, head + headBytes, g.counts)
      search(g, node, g.counts)
    } else if (min(count, node.count - count) < g.minRows) {
      // The other workers never search this column, so their rule for it does not matter.
      if (hasCounts(g, node, block)) unpackColumn(g, columnOf(g, node), head + headBytes, g.counts)
      reject(g, node)
    } else {
      const filled = addChildren(g, node, count, fillsLeft(node))
      if (!needsHistograms(g, node)) continue
      unpack(g, next - histogramBytes, filled.histogram)
      searchChildren(g, node, filled, g.firstColumn, g.endColumn)
    }
  }
}

/** Writes the splits that this worker has found in this pass as one message for all, and returns its length. */
export function writePairSplits(g: Grower): usize {
  if (g.numSearched > 0) openOutbox(g)
  for (let i = 0; i < g.numSearched; i++) {
    listed(g.searched, i).finder = g.rank
    memory.copy(g.outbox + i * g.splitBytes, intAt(g.searched, i), g.splitBytes)
  }
  return g.numSearched * g.splitBytes
}

/** In a tie, the feature wins that a single worker would search first. */
function keepBetter(g: Grower, own: Split, other: Split): void {
  if (other.gain > own.gain || (other.gain == own.gain && intAt(g.ranking, other.feature) < intAt(g.ranking, own.feature)))
    memory.copy(changetype<usize>(own), changetype<usize>(other), g.splitBytes)
}

/** Improves the splits in the outbox with those in the inbox. */
export function mergePairSplits(g: Grower): void {
  for (let at = 0; at < g.numSearched * g.splitBytes; at += g.splitBytes) keepBetter(g, changetype<Split>(g.outbox + at), changetype<Split>(g.inbox + at))
}

/** Keeps the best split of all workers. Without a stride, the caller has merged them into the outbox. */
export function readPairSplits(g: Grower): void {
  for (let rank = 0; rank < (g.stride == 0 ? 1 : g.worldSize); rank++) {
    const message = g.outbox + (rank - g.rank) * g.stride
    for (let i = 0; i < g.numSearched; i++) keepBetter(g, listed(g.searched, i), changetype<Split>(message + i * g.splitBytes))
  }
}
