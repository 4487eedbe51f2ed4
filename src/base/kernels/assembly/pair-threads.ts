// Grows a boosted tree on threads that read each other's messages in place. The whole loop is a kernel, because V8 would compile a hot loop
// in JavaScript once for each thread, on the cores that they need.

import { doPairJobs, planPairJobs } from './pair-growth'
import { readPairJobs, readPairSplits, writePairJobs, writePairSplits } from './pair-messages'
import { Grower, Message } from './pair-nodes'

/**
 * Waits until all threads have arrived. If one of them loses patience first, it returns false on all. The threads share one word, which counts
 * the arrivals in its upper half, and such failures in its lower half.
 */
function meet(g: Grower): bool {
  const word = g.meeting - g.rank * g.stride
  g.numArrivals += g.worldSize
  atomic.add<u64>(word, (1 as u64) << 32)
  for (let polls = g.polls; ; polls--) {
    const seen = atomic.load<u64>(word)
    const missing = g.numArrivals - ((seen >> 32) as i32)
    // If a thread is at the next meeting already, a failure belongs to that one.
    if (missing >= 0 && (seen as i32) != g.numFailures) break
    if (missing <= 0) return true
    if (polls <= 0) atomic.cmpxchg<u64>(word, seen, seen + 1)
  }
  g.numFailures++
  return false
}

/** Reads the awaited messages, and writes the next one. Returns its length, or -1 if the tree is finished. */
export function nextPairMessage(g: Grower): isize {
  if (g.awaited == Message.splits) readPairSplits(g)
  if (g.awaited == Message.sums) readPairJobs(g)
  if (g.awaited != Message.sums || g.blocks == 1) {
    g.awaited = planPairJobs(g) == 0 ? Message.none : Message.sums
    if (g.awaited == Message.none) return -1
    if (g.blocks > 0) return writePairJobs(g)
    doPairJobs(g)
  }
  g.awaited = Message.splits
  return writePairSplits(g)
}

/** Returns whether the tree is finished. If not, the caller must wait for the other threads, and call it again. */
export function growPairsInPlace(g: Grower): bool {
  if (g.awaited == Message.none) g.numMessages = g.numWords = 0
  for (let length = nextPairMessage(g); length >= 0; length = nextPairMessage(g)) {
    if (length == 0) continue
    g.numMessages++
    g.numWords += (length >> 2) as i32
    if (!meet(g)) return false
  }
  return true
}
