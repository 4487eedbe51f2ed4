/**
 * Divides the trees of a round by class, for tables whose gradients are smaller than their histograms. Every worker gets the bins of all rows
 * once. In a round, it gets the pairs of its classes, grows their trees alone, and returns the value of each row to the row's worker.
 * If a single tree is left, as with two classes, the workers divide its columns.
 */
import { layOutJoint } from '../../../base/kernels/joint-bins.ts'
import { type GrowerShape, layOutGrower, recordBytes } from '../../../base/kernels/pair-grower.ts'
import type { Bins } from '../../../base/kernels/trees.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { sumOf } from '../../../base/sums.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Task } from '../../../engine/roles/role.ts'
import { mostBins, narrowed } from './bins.ts'
import { alone, byOwnColumns } from './gbt-together.ts'
import { allToAll, joinRows } from './byte-exchange.ts'
import { type Boosting, type PairRows, PairTrees } from './grow-pairs.ts'
import type { GbtShape } from './pair-site.ts'
import { outputsOf } from './losses.ts'

/** The additional bins and histograms of all counted workers must stay below this size. */
const mostCopiedBytes = 2 ** 27

/** More workers choose as eight do, because summing histograms does not become cheaper with their number. */
const counted = (workers: number): number => Math.min(workers, 8)

/** With fewer rows per worker, the workers gain nothing by growing one tree together. */
const leastSharedRows = 10_000

/** If workers divide the columns, each parts all rows. That pays while they part at most this many in total, per column and leaf. */
const mostPartedRows = 200

export type ClassMemory = NonNullable<ReturnType<typeof layOutClasses>>

/** Allocates the arrays for all rows, unless the workers grow all trees on their own rows. */
export function layOutClasses(shape: GbtShape, { width, maxLeaves, maxJobs }: GrowerShape, allocate: Allocate) {
  const { rows, classes, worldSize: p, windowRows, options } = shape
  const histogramBytes = maxLeaves * shape.width * 2048
  const room = mostCopiedBytes / counted(p) - 2 * rows * shape.width
  const outputs = outputsOf(shape)
  const keptBytes = outputs === 1 ? histogramBytes / counted(p) : histogramBytes
  if (p === 1 || shape.owners || windowRows || options.parallel !== 'rows' || !options.copies || keptBytes > room) return undefined
  const isDealt = classes > 2 && (12 * rows) / p <= histogramBytes
  const numDealt = isDealt ? classes - (rows / p < leastSharedRows ? 0 : classes % p) : 0
  // The steps of the other losses need the residuals of the rows.
  const hasLast = outputs % p === 1 && options.loss === 'auto' && rows * counted(p) <= mostPartedRows * maxLeaves * shape.width
  if (numDealt === 0 && !hasLast) return undefined
  const stride = Math.ceil(shape.ownRows / 4) * 4
  const resultBytes = 4 * stride + recordBytes(maxLeaves)
  const numOwn = Math.ceil(numDealt / p)
  // The kernels sum several columns at a time, so a worker may write past its last column.
  const widths = { width: width + 4, ownWidth: Math.ceil(width / p) + 1 }
  const ofLast = { ...widths, maxLeaves, maxJobs: options.features < 1 ? 1 : maxJobs, worldSize: p, blocks: 0 }
  return {
    numDealt,
    bins: { values: allocate('uint8', rows * width, 'all bins'), width, columns: allocate('uint8', rows * width, 'all columns of bins') },
    joint: isDealt && shape.hasSpareMemory ? layOutJoint(rows, width, allocate) : undefined,
    grower: layOutGrower({ width, maxLeaves: isDealt ? maxLeaves : 0, maxJobs: 1, worldSize: 1, blocks: 0 }, allocate),
    learned: allocate('float32', rows, 'all weights'),
    rows: allocate('int32', rows, 'all row numbers'),
    spare: allocate('int32', rows, 'all spare row numbers'),
    pairs: allocate('int32', 2 * rows, 'gradients of a class'),
    values: allocate('float32', rows, 'values of a tree'),
    /** For each class: the values of its tree for this worker's rows, and the record of the tree. */
    results: allocate('uint8', numDealt * resultBytes, 'results of classes'),
    inboxes: upTo(p).map(() => allocate('uint8', numOwn * 8 * stride, 'received gradients')),
    outboxes: upTo(p).map(() => allocate('uint8', numOwn * resultBytes, 'sent results')),
    taken: allocate('int32', 1, 'taken classes'),
    last: hasLast ? layOutGrower(ofLast, allocate) : undefined,
  }
}

/** Grows the first `numTrees` trees of a round, and adds them to the scores. */
interface ClassTrees {
  readonly numTrees: number
  /** Call it after the gradients have changed. Workers then need not wait while rank 0 reports the round. */
  sharePairs(): Task
  grow(round: number): Task
}

export function* openClassTrees(of: Boosting, ownBins: Bins, memory: ClassMemory): Task<ClassTrees | undefined> {
  const { site, kernels, loss } = of
  const { worldSize: p } = site
  // Between processes, or after several trees per thread, the messages of such a tree cost more than an uneven division of classes.
  const isEven = memory.numDealt % p === 0
  const isCheap = site.inPlace ? isEven || memory.numDealt < 2 * p : memory.numDealt === 0 || (p === 2 && isEven)
  // Columns with few values have small histograms, and are summed several at once, so dividing the rows is faster.
  const fullColumns = sumOf(site.memory.tables.used) / mostBins
  const prefersRows = memory.numDealt === 0 && site.rows * counted(p) > mostPartedRows * site.memory.grower.maxLeaves * fullColumns
  const last = isCheap && !prefersRows ? memory.last : undefined
  const numDealt = last ? loss.prior.length - 1 : memory.numDealt
  if (numDealt === 0 && !last) return undefined
  const bins = narrowed(memory.bins, of.columns.numColumns)
  yield* joinRows(site, ownBins.values, bins.values, bins.width)()
  yield* joinRows(site, site.memory.learned, memory.learned, 4)()
  kernels.transpose(bins, 0, site.rows)
  const dealt = numDealt > 0 ? dealtTrees(of, { ...memory, bins, numDealt }) : undefined
  if (!last) return dealt

  const { start, end } = site.blocks[site.rank]
  const first = (numDealt * site.memory.scores.length) / loss.prior.length
  const [scores, values] = [site.memory.scores.subarray(first, first + end - start), memory.values.subarray(start, end)]
  const trees = new PairTrees(of, { ...memory, grower: last, bins, joint: undefined }, 0, site.rows)
  const together = byOwnColumns(site, trees.grower)
  const joinPairs = joinRows(site, site.memory.pairs.subarray(2 * first), memory.pairs, 8)
  return {
    numTrees: numDealt + 1,
    *sharePairs() {
      yield* joinPairs()
      if (dealt) yield* dealt.sharePairs()
    },
    *grow(round) {
      yield* trees.grow(round, numDealt, memory.pairs, memory.values.fill(0), together)
      site.kernels.axpy(1, values, scores)
      if (dealt) yield* dealt.grow(round)
    },
  }
}

/**
 * The trees that one worker grows alone. A thread takes the next free class, and uses the memory of the others in place. Other workers have
 * fixed classes, and exchange gradients and results once per round. Rank 0 has the fewest.
 */
function dealtTrees(of: Boosting, memory: Omit<ClassMemory, 'bins'> & PairRows): ClassTrees {
  const { site, loss, records } = of
  const { rank, worldSize: p, blocks, inPlace } = site
  const { numDealt, pairs, values, results, inboxes, outboxes } = memory
  const trees = new PairTrees(of, memory, 0, site.rows)
  const together = alone(trees.grower)
  const { copyBytes, axpyFloat32 } = trees.grower.wasm
  const valueBytes = site.memory.scores.byteLength / loss.prior.length
  // All workers need the same records, so more than two gather them instead of sending a copy with each result.
  const gathersTrees = !inPlace && p > 2
  const recordSize = recordBytes(memory.grower.maxLeaves)
  const treeBytes = gathersTrees ? 0 : recordSize
  const [pairBytes, resultBytes] = [2 * valueBytes, valueBytes + treeBytes]
  const firstOf = (owner: number): number => Math.floor((owner * numDealt) / p)
  const [first, end, most] = [firstOf(rank), firstOf(rank + 1), Math.ceil(numDealt / p)]
  const byOwner = (all: ArrayBufferView, bytes: number): Uint8Array[] =>
    upTo(p).map((owner) => bytesOf(all).subarray(firstOf(owner) * bytes, firstOf(owner + 1) * bytes))
  const numOwn = upTo(p).map((owner) => firstOf(owner + 1) - firstOf(owner))
  const meeting = (bytes: number) =>
    inPlace &&
    function* (): Task {
      inPlace.meet(most * bytes, 1)
    }
  const sharePairs = meeting(pairBytes) ?? allToAll(site, byOwner(site.memory.pairs, pairBytes), inboxes, (_, to) => numOwn[to] * pairBytes)
  const shareResults = meeting(resultBytes) ?? allToAll(site, outboxes, byOwner(results, resultBytes), (from) => numOwn[from] * resultBytes)
  const [dealtRecords, recordLengths] = [site.memory.records.subarray(0, numDealt * recordSize), numOwn.map((count) => count * recordSize)]
  /** For the rows of each worker, the address that class 0 has or would have. */
  const addressesIn = (own: ArrayBufferView, boxes: readonly Uint8Array[], bytes: number): number[] =>
    boxes.map((box, r) => (inPlace || r === rank ? own.byteOffset + (r - rank) * (inPlace?.stride ?? 0) : box.byteOffset - first * bytes))
  const [sources, targets] = [addressesIn(site.memory.pairs, inboxes, pairBytes), addressesIn(results, outboxes, resultBytes)]
  const taken = inPlace && new Int32Array(results.buffer, memory.taken.byteOffset - rank * inPlace.stride, 1)
  // In a round, each thread takes one number that is too high.
  const next = (k: number): number => (taken ? Atomics.add(taken, 0, 1) % (numDealt + p) : k < end ? k : numDealt)
  const counts = blocks.map((block) => block.end - block.start)
  return {
    numTrees: numDealt,
    sharePairs,
    *grow(round) {
      for (let k = next(first); k < numDealt; k = next(k + 1)) {
        for (let r = 0; r < p; r++) copyBytes(sources[r] + k * pairBytes, pairs.byteOffset + 8 * blocks[r].start, 8 * counts[r])
        yield* trees.grow(round, k, pairs, values.fill(0), together)
        for (let r = 0; r < p; r++) {
          copyBytes(values.byteOffset + 4 * blocks[r].start, targets[r] + k * resultBytes, 4 * counts[r])
          copyBytes(records.addressOf(k), targets[r] + k * resultBytes + valueBytes, treeBytes)
        }
      }
      yield* shareResults()
      if (gathersTrees) yield* site.gatherBlocks(dealtRecords, recordLengths)
      for (let k = 0, at = results.byteOffset; k < numDealt; k++, at += resultBytes) {
        axpyFloat32(1, at, site.memory.scores.byteOffset + k * valueBytes, counts[rank])
        copyBytes(at + valueBytes, records.addressOf(k), treeBytes)
      }
    },
  }
}
