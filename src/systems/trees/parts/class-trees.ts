/**
 * Divides the trees of a round by class, for tables whose gradients are smaller than their histograms. Every worker gets the bins of all rows
 * once. In a round, it gets the pairs of its classes, grows their trees alone, and returns the value of each row to the row's worker.
 * If a single tree is left, as with two classes, threads or two processes divide its columns.
 */
import { layOutJoint } from '../../../base/kernels/joint-bins.ts'
import { type GrowerShape, layOutGrower, recordBytes } from '../../../base/kernels/pair-grower.ts'
import type { Bins } from '../../../base/kernels/trees.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Task } from '../../../engine/roles/role.ts'
import { narrowed } from './bins.ts'
import { alone, byOwnColumns } from './gbt-together.ts'
import { ByteExchange, type Parcel } from './byte-exchange.ts'
import { type Boosting, PairTrees } from './grow-pairs.ts'
import type { GbtShape } from './pair-site.ts'
import { outputsOf } from './losses.ts'

/** The additional bins and histograms must stay below one of these sizes. */
const mostCopiedBytes = { inAll: 2 ** 27, perWorker: 2 ** 23 }

/** With fewer rows per worker, the workers gain nothing by growing one tree together. */
const leastSharedRows = 10_000

/** If workers divide the columns, each parts all rows. That pays while they part at most this many in total, per column and leaf. */
const mostPartedRows = 200

export type ClassMemory = NonNullable<ReturnType<typeof layOutClasses>>

/** Allocates the arrays for all rows, unless the workers grow all trees on their own rows. */
export function layOutClasses(shape: GbtShape, { width, maxLeaves, maxJobs }: GrowerShape, allocate: Allocate) {
  const { rows, classes, worldSize: p, windowRows, options } = shape
  const histogramBytes = maxLeaves * shape.width * 2048
  const room = Math.max(mostCopiedBytes.inAll / p, mostCopiedBytes.perWorker)
  if (p === 1 || windowRows || options.parallel !== 'rows' || 2 * rows * shape.width + histogramBytes > room) return undefined
  const isDealt = classes > 2 && (12 * rows) / p <= histogramBytes
  const numDealt = isDealt ? classes - (rows / p < leastSharedRows ? 0 : classes % p) : 0
  // The steps of the other losses need the residuals of the rows.
  const hasLast = outputsOf(shape) % p === 1 && options.loss === 'auto' && rows * p <= mostPartedRows * maxLeaves * shape.width
  if (numDealt === 0 && !hasLast) return undefined
  const layOutTurn = () => ({
    pairs: allocate('int32', 2 * rows, 'gradients of a class'),
    values: allocate('float32', rows, 'values of a tree'),
  })
  // The kernels sum four columns at a time, so the last worker may write past the last column.
  const ofLast = { width: width + 4, maxLeaves, maxJobs: options.features < 1 ? 1 : maxJobs, worldSize: p, blocks: 0 }
  return {
    numDealt,
    bins: { values: allocate('uint8', rows * width, 'all bins'), width, columns: allocate('uint8', rows * width, 'all columns of bins') },
    joint: isDealt ? layOutJoint(rows, width, allocate) : undefined,
    grower: layOutGrower({ width, maxLeaves: isDealt ? maxLeaves : 0, maxJobs: 1, worldSize: 1, blocks: 0 }, allocate),
    learned: allocate('float32', rows, 'all weights'),
    rows: allocate('int32', rows, 'all row numbers'),
    spare: allocate('int32', rows, 'all spare row numbers'),
    turns: upTo(Math.ceil(numDealt / p)).map(layOutTurn),
    records: allocate('uint8', Math.ceil(outputsOf(shape) / p) * recordBytes(maxLeaves), 'sent trees'),
    last: hasLast ? { ...layOutTurn(), grower: layOutGrower(ofLast, allocate) } : undefined,
  }
}

/** Grows the first `numTrees` trees of a round, and adds them to the scores. */
interface ClassTrees {
  readonly numTrees: number
  grow(round: number): Task
}

export function* openClassTrees(of: Boosting, ownBins: Bins, memory: ClassMemory): Task<ClassTrees | undefined> {
  const { site, kernels, loss, records } = of
  const { rank, worldSize: p, blocks } = site
  // Between processes, the messages of such a tree cost more than an uneven division of classes.
  const isCheap = site.inPlace !== undefined || (p === 2 && memory.numDealt % 2 === 0)
  // Columns of categories have small histograms, and are summed several at once, so dividing the rows is faster.
  const prefersRows = memory.numDealt === 0 && site.categories.some((count) => count > 0)
  const last = isCheap && !prefersRows ? memory.last : undefined
  const numDealt = last ? loss.prior.length - 1 : memory.numDealt
  if (numDealt === 0 && !last) return undefined
  const others = new ByteExchange(site)
  const { start, end } = blocks[rank]
  const stride = site.memory.scores.length / loss.prior.length
  /** The part of each worker in an array of all rows. */
  const partsOf = (all: ArrayBufferView, rowBytes: number): Uint8Array[] =>
    blocks.map(({ start, end }) => bytesOf(all).subarray(start * rowBytes, end * rowBytes))
  const toAll = (own: ArrayBufferView, all: ArrayBufferView, rowBytes: number): Parcel => ({
    sent: Array(p).fill(bytesOf(own)),
    received: partsOf(all, rowBytes),
    length: site.ownRows * rowBytes,
  })

  const bins = narrowed(memory.bins, of.columns.numColumns)
  yield* others.deliver([toAll(ownBins.values, bins.values, bins.width), toAll(site.memory.learned, memory.learned, 4)])
  kernels.transpose(bins, 0, site.rows)
  // The pairs of this worker's rows, by class. The values of the class's tree later replace them.
  const { buffer, byteOffset } = site.memory.pairs
  const ownPairs = (k: number) => new Uint8Array(buffer, byteOffset + 8 * k * stride, 8 * (end - start))
  const addends = upTo(numDealt).map((k) => new Float32Array(buffer, ownPairs(k).byteOffset, end - start))
  const [before, after, own]: [Parcel[], Parcel[], ((round: number) => Task)[]] = [[], [], []]
  if (last) {
    const trees = new PairTrees(of, { ...memory, ...last, bins, joint: undefined }, 0, site.rows)
    const together = byOwnColumns(site, trees.grower)
    before.push(toAll(ownPairs(numDealt), last.pairs, 8))
    own.push((round) => trees.grow(round, numDealt, last.pairs, last.values.fill(0), together))
    addends.push(last.values.subarray(start, end))
  }
  if (numDealt > 0) {
    const trees = new PairTrees(of, { ...memory, bins }, 0, site.rows)
    const together = alone(trees.grower)
    for (let first = 0; first < numDealt; first += p) {
      const { pairs, values } = memory.turns[first / p]
      const ofClasses = upTo(p).map((owner) => (first + owner < numDealt ? ownPairs(first + owner) : new Uint8Array()))
      before.push({ sent: ofClasses, received: partsOf(pairs, 8), length: 8 * site.ownRows })
      after.push({ sent: partsOf(values, 4), received: ofClasses, length: 4 * site.ownRows })
      if (first + rank < numDealt) own.push((round) => trees.grow(round, first + rank, pairs, values.fill(0), together))
    }
    after.push({ sent: Array(p).fill(memory.records), received: records.parts, length: memory.records.length })
  }
  const scores = addends.map((_, k) => site.memory.scores.subarray(k * stride, k * stride + end - start))
  return {
    numTrees: addends.length,
    *grow(round) {
      yield* others.deliver(before)
      for (const grow of own) yield* grow(round)
      memory.records.set(records.parts[rank])
      if (numDealt > 0) yield* others.deliver(after)
      for (let k = 0; k < scores.length; k++) site.kernels.axpy(1, addends[k], scores[k])
    },
  }
}
