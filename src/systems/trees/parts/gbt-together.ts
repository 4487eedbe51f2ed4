/** The messages with which the workers of `gbt-hist` grow a tree, for each value of its option `parallel`. */
import { columnLength, messageKinds, nodeWords, type PairGrower, tasks } from '../../../base/kernels/pair-grower.ts'
import type { Bins } from '../../../base/kernels/trees.ts'
import type { I32, U8 } from '../../../base/memory/dtype.ts'
import { availableCores } from '../../../base/memory/machine.ts'
import { sumOf } from '../../../base/sums.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Task } from '../../../engine/roles/role.ts'
import type { Together } from './grow-pairs.ts'
import { exchangeSplits, sumsExchange } from './pair-exchanges.ts'
import type { GbtSite } from './pair-site.ts'

export function* togetherOf(site: GbtSite, grower: PairGrower, bins: Bins): Task<Together> {
  if (site.worldSize === 1) return alone(grower)
  const { parallel } = site.options
  return parallel === 'rows' ? yield* byRows(site, grower, bins) : { columns: byColumns, voting: byVoting }[parallel](site, grower)
}

/** A worker with the whole table exchanges nothing. */
export function alone(grower: PairGrower): Together {
  grower.set({ maxFailures: grower.get('numColumns') })
  return {
    *split() {
      grower.wasm.growPairsAlone(grower.at)
    },
    *sum() {},
  }
}

/** Workers that all have the whole table sum and search different columns, and exchange only their best splits. */
export function byOwnColumns(site: GbtSite, grower: PairGrower): Together {
  const { rank, worldSize } = site
  const [first, end] = [rank, rank + 1].map((each) => Math.floor((each * grower.get('numColumns')) / worldSize))
  // A worker without a column still needs the totals of the root.
  grower.set({ firstColumn: first, endColumn: end, firstSummed: first, numSummed: Math.max(1, end - first), maxFailures: 1 })
  return { split: inKernels(site, grower), *sum() {} }
}

/** The kernel polls this often for the other threads, which takes about 0.1 ms. The fabric does longer waits, and measures them. */
const polls = 100_000

/** Exchanges the messages that the kernels write, until the tree is finished. */
function inKernels(site: GbtSite, grower: PairGrower): Together['split'] {
  const { wasm, at } = grower
  if (site.inPlace) {
    const { stride, meet } = site.inPlace
    grower.set({ stride, polls: site.worldSize > availableCores() ? 0 : polls })
    return function* () {
      while (!wasm.growPairsInPlace(at)) meet(0, 0)
      meet(4 * grower.get('numWords'), grower.get('numMessages'))
    }
  }
  const exchangeSums = sumsExchange(site, grower)
  return function* () {
    for (let length = wasm.nextPairMessage(at); length >= 0; length = wasm.nextPairMessage(at))
      yield* grower.get('awaited') === messageKinds.sums ? exchangeSums() : exchangeSplits(site, grower, length)
  }
}

/** Does the job of one node and exchanges the best splits, until the tree is finished. */
function inPasses(site: GbtSite, grower: PairGrower, doJob: (node: I32) => Task): Together['split'] {
  const { wasm, at, memory } = grower
  return function* () {
    while (wasm.planPairJobs(at) > 0) {
      yield* doJob(grower.view(memory.jobs[0]))
      yield* exchangeSplits(site, grower, wasm.writePairSplits(at))
      wasm.readPairSplits(at)
    }
  }
}

/** From this number of rows on, a message for each leaf costs little beside its rows. */
const longRows = 500_000
/** From this number of bins on, half a histogram costs more than another message. */
const manyBins = 4096

function* byRows(site: GbtSite, grower: PairGrower, bins: Bins): Task<Together> {
  if (site.owners) return byMaskedSums(site, grower)
  const samplesFeatures = site.options.features < 1
  // Histograms may cross a network here. So even two workers divide the columns, which halves their bytes.
  if (!site.inPlace && (site.rows >= longRows || (sumOf(site.memory.tables.used) >= manyBins && !samplesFeatures)))
    grower.set({ blocks: site.worldSize, isThrifty: 1, ...(samplesFeatures && { maxJobs: 1 }) })
  const blocks = grower.get('blocks')
  const startOf = (block: number): number => Math.floor((block * grower.get('numColumns')) / blocks)
  const own = site.rank % blocks
  grower.set({ firstColumn: startOf(own), endColumn: startOf(own + 1) })
  grower.set({ ...site.memory.sample, numSampleRows: yield* shareSample(site, bins), maxFailures: 1 })
  return { sum: site.sum, split: inKernels(site, grower) }
}

/** Between sites, a message is a masked sum of counts and histograms over all rows. */
function byMaskedSums({ sum }: GbtSite, grower: PairGrower): Together {
  const { wasm, at, memory } = grower
  // Only the sites with few rows on one side would count the column of a split, so their counts would be the total.
  grower.set({ maxFailures: 0, hasTotals: 1, inbox: memory.outbox })
  return {
    sum,
    *split() {
      while (wasm.planPairJobs(at) > 0) {
        yield* sum(grower.view(memory.outbox.byteOffset, wasm.writePairJobs(at) / 4))
        wasm.readPairJobs(at)
      }
    },
  }
}

/** Gives all workers the bins of the same evenly spaced rows, and returns their number. */
function* shareSample({ memory, rows, blocks, rank, sum }: GbtSite, { values, width }: Bins): Task<number> {
  const { sampleBins, sampleRows } = memory.sample
  const { start, end } = blocks[rank]
  for (let i = 0; i < sampleRows.length; i++) {
    const row = Math.floor((i * rows) / sampleRows.length) - start
    if (row >= 0 && row < end - start) sampleBins.set(values.subarray(row * width, (row + 1) * width), i * width)
    sampleRows[i] = i
  }
  yield* sum(new Int32Array(sampleBins.buffer, sampleBins.byteOffset, (sampleRows.length * width) / 4))
  return sampleRows.length
}

const { task, start, middle, end, otherStart, otherMiddle, otherEnd } = nodeWords

function byColumns(site: GbtSite, grower: PairGrower): Together {
  const { wasm, at } = grower
  const sides = new RowSides(site.rows)
  /** Parts a range of the listed rows, and returns its middle. Only the worker that found the split has its column. */
  function* part(node: Int32Array, from: number, to: number): Task<number> {
    const [owner, rows] = [node[nodeWords.finder], site.memory.rows.subarray(from, to)]
    if (rows.length === 0) return from
    const bits = sides.bitsOf(rows)
    const left = owner === site.rank ? sides.record(rows, bits, () => wasm.partPairRows(at, node.byteOffset, from, to) - from) : undefined
    yield* site.broadcast(bits, owner)
    return from + (left ?? sides.apply(rows, bits))
  }
  return {
    // Every worker has all rows, so its sums are complete.
    *sum() {},
    split: inPasses(site, grower, function* (node) {
      if (node[task] === tasks.split) {
        node[middle] = yield* part(node, node[start], node[end])
        node[otherMiddle] = yield* part(node, node[otherStart], node[otherEnd])
      }
      wasm.settleOwnJob(at, node.byteOffset, node[middle] - node[start])
      if (node[task] === tasks.sum) wasm.searchPairNode(at, node.byteOffset, 0)
    }),
  }
}

function byVoting(site: GbtSite, grower: PairGrower): Together {
  const { wasm, at, memory } = grower
  const elect = ballotOf(site, grower)
  // The kernel only lists the nodes to search, because their columns are elected afterwards.
  grower.set({ endColumn: 0 })
  return {
    sum: site.sum,
    split: inPasses(site, grower, function* (node) {
      const job = node[task]
      if (job === tasks.split) {
        node[middle] = wasm.partPairRows(at, node.byteOffset, node[start], node[end])
        node[otherMiddle] = wasm.partPairRows(at, node.byteOffset, node[otherStart], node[otherEnd])
      }
      wasm.settleOwnJob(at, node.byteOffset, job === tasks.split ? yield* site.sumOf(node[middle] - node[start]) : 0)
      if (job === tasks.sum) {
        yield* site.sum(node.subarray(nodeWords.gradient, nodeWords.count + 1))
        wasm.searchPairNode(at, node.byteOffset, 0)
      }
      for (const searched of memory.searched.subarray(0, grower.get('numSearched'))) yield* elect(searched, job === tasks.count)
    }),
  }
}

/** A split of a leaf's rows as one bit per row, so that a worker without the split's column can apply it. */
class RowSides {
  readonly #rows: Int32Array
  readonly #bits: U8

  constructor(mostRows: number) {
    this.#rows = new Int32Array(mostRows)
    this.#bits = new Uint8Array(Math.ceil(mostRows / 8))
  }

  /** Room for the bits of these rows. */
  bitsOf(rows: Int32Array): U8 {
    return this.#bits.subarray(0, Math.ceil(rows.length / 8))
  }

  /**
   * Parts the rows, sets the bits at the former positions of those that went left, and returns their number.
   * @param part - Moves the left rows to the front without changing their order, and returns their number
   */
  record(rows: Int32Array, bits: Uint8Array, part: () => number): number {
    const before = this.#rows
    bits.fill(0)
    before.set(rows)
    const left = part()
    for (let at = 0, next = 0; next < left; at++) {
      const bit = Number(before[at] === rows[next])
      bits[at >> 3] |= bit << (at & 7)
      next += bit
    }
    return left
  }

  /** Parts the rows as the worker that recorded `bits` did, and returns the number of left rows. */
  apply(rows: Int32Array, bits: Uint8Array): number {
    const others = this.#rows
    let left = 0
    // Each row is written to both sides, because a branch would be mispredicted for half of the rows.
    for (let at = 0; at < rows.length; at++) {
      rows[left] = others[at - left] = rows[at]
      left += (bits[at >> 3] >> (at & 7)) & 1
    }
    rows.set(others.subarray(0, rows.length - left), left)
    return left
  }
}

/**
 * Returns a function that elects the columns whose histograms are summed for a node, and searches this worker's part of them. Features that
 * share a column count as one. With `hasCounts`, it also sums row counts.
 * @see Meng et al., A communication-efficient parallel algorithm for decision tree, NIPS 2016
 */
function ballotOf(site: GbtSite, grower: PairGrower): (node: number, hasCounts: boolean) => Task {
  const { rank, worldSize } = site
  const { wasm, at } = grower
  const { scratch, counts } = grower.memory
  const numColumns = grower.get('numColumns')
  const k = Math.min(site.options.votes, numColumns)
  const numElected = Math.min(2 * k, numColumns)
  // The longer blocks are spread evenly, so that both halves of the workers get equally many bytes.
  const firstOf = (owner: number): number => Math.floor((owner * numElected) / worldSize)
  const lengths = upTo(worldSize).map((owner) => (firstOf(owner + 1) - firstOf(owner)) * columnLength)
  const [packed, summed] = [new Int32Array(numElected * columnLength), new Int32Array(lengths[rank])]
  const votes = new Int32Array(k * worldSize)
  const scores = new Float64Array(scratch.buffer, scratch.byteOffset, numColumns)
  const order = Int32Array.from(scores.keys())
  const highest = (count: number): I32 => order.sort((a, b) => scores[b] - scores[a] || a - b).subarray(0, count)
  const column = (histogram: I32, c: number): I32 => histogram.subarray(c * columnLength, (c + 1) * columnLength)
  const ownOf = (winners: I32): I32 => winners.subarray(firstOf(rank), firstOf(rank + 1))

  function* sumColumns(winners: I32, histogram: I32, into: I32): Task {
    for (const [i, c] of winners.entries()) column(packed, i).set(column(histogram, c))
    yield* site.sumBlocks(packed, summed, lengths)
    for (const [i, c] of ownOf(winners).entries()) column(into, c).set(column(summed, i))
  }

  return function* (node, hasCounts) {
    // A vote is one of the k columns that split this worker's rows best, plus 1. Without a gain, it stays 0.
    wasm.scorePairColumns(at, node, scores.byteOffset)
    for (const [place, c] of highest(k).entries()) votes[rank * k + place] = scores[c] > 0 ? c + 1 : 0
    yield* site.gatherBlocks(votes)
    // If the votes tie, the column with the better places wins.
    scores.fill(0)
    for (const [i, vote] of votes.entries()) if (vote > 0) scores[vote - 1] += votes.length - (i % k)
    const winners = highest(2 * k).sort()
    yield* sumColumns(winners, grower.view(grower.view(node)[nodeWords.histogram], numColumns * columnLength), scratch)
    if (hasCounts) yield* sumColumns(winners, counts, counts)
    for (const c of ownOf(winners)) wasm.searchPairs(at, node, scratch.byteOffset, hasCounts ? counts.byteOffset : 0, c, c + 1)
  }
}
