/**
 * Divides the trees of a round by class, for tables whose gradients are smaller than their histograms. Every worker gets the bins of all rows
 * once. In a round, it gets the pairs of its classes, grows their trees alone, and returns the value of each row to the row's worker.
 */
import { layOutJoint } from '../../../base/kernels/joint-bins.ts'
import { type GrowerShape, layOutGrower } from '../../../base/kernels/pair-grower.ts'
import type { Bins } from '../../../base/kernels/trees.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { upTo } from '../../../base/up-to.ts'
import { defineRecord } from '../../../engine/roles/records.ts'
import type { Task } from '../../../engine/roles/role.ts'
import { narrowed } from './bins.ts'
import { alone } from './gbt-together.ts'
import { ByteExchange } from './byte-exchange.ts'
import { type Boosting, type GainfulTree, PairTrees } from './grow-pairs.ts'
import type { GbtShape } from './pair-site.ts'
import { decodeTrees, encodeTree } from './tree.ts'

/** The maximum size of the additional bins and histograms of all workers. */
const mostCopiedBytes = 2 ** 27

/** With fewer rows per worker, the workers gain nothing by growing one tree together. */
const leastSharedRows = 10_000

/** The number of classes whose trees single workers grow. All workers grow the other trees together. */
function dealtClasses({ classes, rows, width, worldSize: p, windowRows, options }: GbtShape, maxLeaves: number): number {
  if (p === 1 || classes <= 2 || windowRows || options.parallel !== 'rows') return 0
  const histogramBytes = maxLeaves * width * 2048
  if ((2 * rows * width + histogramBytes) * p > mostCopiedBytes || (12 * rows) / p > histogramBytes) return 0
  return rows / p < leastSharedRows ? classes : classes - (classes % p)
}

export type ClassMemory = NonNullable<ReturnType<typeof layOutClasses>>

/** Allocates the arrays for all rows, unless the workers grow all trees together. */
export function layOutClasses(shape: GbtShape, { width, maxLeaves }: GrowerShape, allocate: Allocate) {
  const { rows, worldSize } = shape
  const numClasses = dealtClasses(shape, maxLeaves)
  if (numClasses === 0) return undefined
  return {
    numClasses,
    bins: { values: allocate('uint8', rows * width, 'all bins'), width, columns: allocate('uint8', rows * width, 'all columns of bins') },
    joint: layOutJoint(rows, width, allocate),
    grower: layOutGrower({ width, maxLeaves, maxJobs: 1, worldSize: 1, blocks: 0 }, allocate),
    learned: allocate('float32', rows, 'all weights'),
    rows: allocate('int32', rows, 'all row numbers'),
    spare: allocate('int32', rows, 'all spare row numbers'),
    turns: upTo(Math.ceil(numClasses / worldSize)).map(() => ({
      pairs: allocate('int32', 2 * rows, 'gradients of a class'),
      values: allocate('float32', rows, 'values of a tree'),
    })),
  }
}

const grownTrees = defineRecord('grown trees', { trees: [{ tree: 'uint8[]', gains: 'float64[]' }] })

/** Returns a function that grows the trees of the first classes in a round, and adds them to the scores. */
export function* openClassTrees(of: Boosting, ownBins: Bins, memory: ClassMemory): Task<(round: number) => Task<GainfulTree[]>> {
  const { site, kernels, loss } = of
  const { rank, worldSize: p, blocks } = site
  const others = new ByteExchange(site)
  const count = site.range.end - site.range.start
  const stride = site.memory.scores.length / loss.prior.length
  /** The part of each worker in an array of all rows. */
  const partsOf = (all: ArrayBufferView, rowBytes: number): Uint8Array[] =>
    blocks.map(({ start, end }) => bytesOf(all).subarray(start * rowBytes, end * rowBytes))
  function exchange(sent: readonly Uint8Array[], received: readonly Uint8Array[], rowBytes: number): Task {
    received[rank].set(sent[rank].subarray(0, received[rank].length))
    return others.allToAll(sent, received, site.ownRows * rowBytes)
  }

  const bins = narrowed(memory.bins, of.columns.numColumns)
  yield* exchange(Array(p).fill(ownBins.values), partsOf(bins.values, bins.width), bins.width)
  yield* exchange(Array(p).fill(bytesOf(site.memory.learned)), partsOf(memory.learned, 4), 4)
  kernels.transpose(bins, 0, site.rows)
  const trees = new PairTrees(of, { ...memory, bins }, 0, site.rows)
  const together = alone(trees.grower)
  // The pairs of this worker's rows, by class. The values of the class's tree later replace them.
  const { buffer, byteOffset } = site.memory.pairs
  const ownPairs = (k: number) =>
    k < memory.numClasses ? new Uint8Array(buffer, byteOffset + 8 * k * stride, 8 * count) : new Uint8Array()
  const turns = memory.turns.map((turn, i) => ({
    ...turn,
    k: i * p + rank,
    ofClasses: upTo(p).map((owner) => ownPairs(i * p + owner)),
    pairsOfRanks: partsOf(turn.pairs, 8),
    valuesOfRanks: partsOf(turn.values, 4),
  }))

  return function* (round) {
    for (const turn of turns) yield* exchange(turn.ofClasses, turn.pairsOfRanks, 8)
    const own = []
    for (const { k, pairs, values } of turns) {
      if (k >= memory.numClasses) break
      site.kernels.fill(values, 0)
      const { tree, gains } = yield* trees.grow(round, k, pairs, values, together)
      own.push({ tree: encodeTree(tree), gains })
    }
    for (const turn of turns) yield* exchange(turn.valuesOfRanks, turn.ofClasses, 4)
    const ofRanks = (yield* others.gather(grownTrees.encode({ trees: own }))).map((bytes) => grownTrees.decode(bytes).trees)
    return upTo(memory.numClasses).map((k) => {
      site.kernels.axpy(
        1,
        new Float32Array(buffer, byteOffset + 8 * k * stride, count),
        site.memory.scores.subarray(k * stride, k * stride + count),
      )
      const { tree, gains } = ofRanks[k % p][Math.floor(k / p)]
      return { tree: decodeTrees(tree)[0], gains }
    })
  }
}
