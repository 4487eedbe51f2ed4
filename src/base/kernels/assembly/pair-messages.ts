// The messages of workers that grow one boosted tree. The outbox has a message for each block of columns, and the inbox one from each rank.
// For each job, a message has these sums over the sender's rows:
//
//   [rows, gradient, hessian, 0 | the row counts of the split's column | the used bins of a histogram, if the job needs one]

import { intAt } from './basics'
import { addChildren, columnOf, countRows, countsOneColumn, countSplitColumn, needsHistograms, partBy, partNode, reject, search, searchChildren, sumRows } from './pair-growth'
import { columnBytes, Grower, listed, Node, setTotals, Split, Task } from './pair-nodes'

const headBytes: usize = 16 + columnBytes

/** Threads read the outboxes of the others in place, `stride` bytes apart. Two outboxes take turns, because a thread may be one message ahead. */
function openOutbox(g: Grower): void {
  if (g.stride == 0) return
  const last = g.outbox
  g.outbox = g.inbox
  g.inbox = last
}

@inline
function messageFrom(g: Grower, rank: i32, block: i32): usize {
  return g.stride == 0 ? g.inbox + rank * g.boxBytes : g.outbox + block * g.boxBytes + (rank - g.rank) * g.stride
}

function hasHistogram(g: Grower, node: Node): bool {
  return node.task != Task.split || needsHistograms(g, node)
}

/** All workers must sum the same child before they know which is smaller. So they judge by a sample of rows that all of them have. */
function fillsLeft(node: Node): bool {
  const excess = 2 * node.sampleMiddle - node.sampleStart - node.sampleEnd
  return excess == 0 ? node.leftHessian <= node.hessian / 2 : excess < 0
}

/** Does this worker's part of the planned jobs, and returns the length of its messages. */
export function writePairJobs(g: Grower): usize {
  openOutbox(g)
  let length: usize = 0
  for (let job = 0; job < g.numJobs; job++) {
    const node = listed(g.jobs, job)
    const head = g.outbox + length
    if (node.task == Task.sum) {
      sumRows(g, node.start, node.end, g.scratch)
      setTotals(g, node, g.scratch)
      v128.store(head, i32x4(node.count, node.gradient, node.hessian, 0))
    } else if (node.task == Task.count) countRows(g, node, g.scratch)
    else writeSplit(g, node, head)
    for (let block = 1; block < g.blocks; block++) memory.copy(head + block * g.boxBytes, head, headBytes)
    length += headBytes
    if (!hasHistogram(g, node)) continue
    for (let block = 0; block < g.blocks; block++) pack(g, block, g.outbox + block * g.boxBytes + length)
    length += g.packedBytes
  }
  return length
}

function writeSplit(g: Grower, node: Node, head: usize): void {
  partNode(g, node)
  const first = node.sampleStart
  const column = g.sampleBins + columnOf(g, node)
  node.sampleMiddle = first + partBy(g, node, column, g.width as u32, g.sampleRows + (first << 2), node.sampleEnd - first, g.scratch)
  store<i32>(head, node.middle - node.start)
  // If a side has too few rows in total, it has too few on every worker, so all of them send their counts.
  if (min(node.middle - node.start, node.end - node.middle) < g.minRows && countsOneColumn(g, node)) countSplitColumn(g, node, head + 16)
  if (needsHistograms(g, node)) sumRows(g, fillsLeft(node) ? node.start : node.middle, fillsLeft(node) ? node.middle : node.end, g.scratch)
}

/** The bytes of a column's used bins, as a multiple of 16. The last two bins follow separately, because one is for missing values. */
@inline
function usedBytes(g: Grower, column: i32): usize {
  return min((intAt(g.used, column) + 1) >> 1, 127) << 4
}

function pack(g: Grower, block: i32, to: usize): void {
  for (let column = (block * g.numColumns) / g.blocks, end = ((block + 1) * g.numColumns) / g.blocks; column < end; column++) {
    const sums = g.scratch + column * columnBytes
    for (let at = sums, stop = sums + usedBytes(g, column); at < stop; at += 16, to += 16) v128.store(to, v128.load(at))
    v128.store(to, v128.load(sums, 2032))
    to += 16
  }
}

/** Sums the bytes from `offset` on of all workers' messages, as integers. */
function sumMessages(g: Grower, offset: usize, bytes: usize, into: usize): void {
  let sum = g.outbox + (g.rank % g.blocks) * g.boxBytes + offset
  for (let rank = 0; rank < g.worldSize; rank++) {
    if (rank == g.rank) continue
    const other = messageFrom(g, rank, g.rank % g.blocks) + offset
    for (let at: usize = 0; at < bytes; at += 16) v128.store(into + at, i32x4.add(v128.load(sum + at), v128.load(other + at)))
    sum = into
  }
}

function unpack(g: Grower, offset: usize, histogram: usize): void {
  for (let column = g.firstColumn; column < g.endColumn; column++) {
    const bytes = usedBytes(g, column)
    sumMessages(g, offset, bytes, histogram + column * columnBytes)
    sumMessages(g, offset + bytes, 16, histogram + column * columnBytes + 2032)
    offset += bytes + 16
  }
}

/** Settles the planned jobs with the messages of all workers. */
export function readPairJobs(g: Grower): void {
  let next: usize = 0
  for (let job = 0; job < g.numJobs; job++) {
    const node = listed(g.jobs, job)
    const head = next
    next += headBytes + (hasHistogram(g, node) ? g.packedBytes : 0)
    sumMessages(g, head, 16, g.work)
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
      sumMessages(g, head + 16, columnBytes, g.counts)
      reject(g, node)
    } else {
      const filled = addChildren(g, node, count, fillsLeft(node))
      if (!needsHistograms(g, node)) continue
      unpack(g, head + headBytes, filled.histogram)
      searchChildren(g, node, filled, g.firstColumn, g.endColumn)
    }
  }
}

/** Writes the splits that this worker has found in this pass as one message for all, and returns its length. */
export function writePairSplits(g: Grower): usize {
  if (g.numSearched > 0) openOutbox(g)
  for (let i = 0; i < g.numSearched; i++) {
    listed(g.searched, i).finder = g.rank
    memory.copy(g.outbox + i * offsetof<Split>(), intAt(g.searched, i), offsetof<Split>())
  }
  return g.numSearched * offsetof<Split>()
}

/** Keeps the best split of all workers. In a tie, the feature wins that a single worker would search first. */
export function readPairSplits(g: Grower): void {
  for (let rank = 0; rank < g.worldSize; rank++)
    for (let i = 0; i < g.numSearched && rank != g.rank; i++) {
      const own = listed(g.searched, i)
      const other = changetype<Split>(messageFrom(g, rank, 0) + i * offsetof<Split>())
      if (other.gain > own.gain || (other.gain == own.gain && intAt(g.ranking, other.feature) < intAt(g.ranking, own.feature)))
        memory.copy(changetype<usize>(own), changetype<usize>(other), offsetof<Split>())
    }
}
