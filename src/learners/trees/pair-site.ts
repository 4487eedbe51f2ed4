import { type Bins, missingBin, numBins, type TreeKernels, treeKernels } from '../../kernels/trees.ts'
import type { F64 } from '../../memory/dtype.ts'
import { Segment } from '../../memory/segment.ts'
import type { Allocate } from '../../memory/allocate.ts'
import type { RoleShape, Site, Task } from '../../train/roles/role.ts'
import { placeOf, visibleRows } from '../../train/rows/row-window.ts'
import { u } from '../../rng.ts'
import { rowsAs } from '../float-rows.ts'
import { type BinEnds, type BinMemory, cutsOf, layOutBins, narrowed, valueBlocks } from './bins.ts'
import { addTrees } from './boosted-trees.ts'
import { type GrowLimits, growPairTree, type PairRows, type Together } from './grow-pairs.ts'
import type { SearchLimits } from './find-split.ts'
import { type Loss, type LossMemory, type LossOptions, layOutLoss, openLoss, targetsOf } from './losses.ts'
import { type Groups, groupsOf, partClashing, type PlacedColumns, placeColumns } from './placed-columns.ts'
import type { Tree } from './tree.ts'
import { type ValueKind, valueKindOf, type Values, valuesIn } from './value-kind.ts'

/** Options of a tree, as a system declares them. */
export interface PairTreeOptions extends LossOptions {
  readonly leaves: number
  readonly depth: number
  readonly learningRate: number
  readonly l2: number
  readonly minRows: number
  readonly bins: number
  readonly drawn: number
}

/** The arrays that a worker needs besides its rows for gradient boosting. */
export interface PairMemory extends BinMemory, LossMemory, Pick<PairRows, 'histogram' | 'searched' | 'counts' | 'sides' | 'used'> {}

/** Allocates the arrays for one worker's rows, and for the features that it searches. */
export function layOutPairs(shape: RoleShape & { readonly options: PairTreeOptions }, allocate: Allocate): PairMemory {
  const { worldSize, options } = shape
  const bins = layOutBins(shape, allocate)
  const block = 512 * Math.ceil(bins.bins.width / worldSize)
  return {
    ...bins,
    ...layOutLoss(shape, allocate),
    histogram: allocate('int32', block * worldSize, 'histogram'),
    used: allocate('int32', (block / 512) * worldSize, 'numbers of bins'),
    sides: allocate('uint8', 256, 'sides of bins'),
    counts: allocate('int32', block, 'numbers of rows'),
    searched: Array.from({ length: Math.min(options.leaves, 2 ** options.depth) }, (_, leaf) =>
      allocate('int32', block, `histogram of leaf ${leaf}`),
    ),
  }
}

/** One worker's part of growing trees on the rows of all workers. */
export interface PairSite extends Pick<Loss, 'prior' | 'gradients'> {
  readonly isLog: boolean
  /** The number of scores per row. A round grows one tree for each. */
  readonly outputs: number
  /** The loss reduction of each column. */
  readonly gains: F64
  /** Grows a tree from the latest gradients of score k, and adds it to that score. */
  grow(k: number, together: Together): Task<Tree>
}

/** Bins this worker's rows, and initialises their scores with the trees `before`. */
export function* openPairs(
  site: Site<PairMemory, PairTreeOptions & Readonly<Record<string, unknown>>>,
  before: readonly Tree[] = [],
): Task<PairSite> {
  const { data, range, width: d, worldSize, rank, options } = site
  const { learningRate, minRows, drawn } = options
  const kernels = treeKernels(Segment.of(data.features) as Segment)
  const count = range.end - range.start
  const { categorical = [], monotonic } = options as { readonly categorical?: readonly number[]; readonly monotonic?: readonly number[] }
  const targets = targetsOf(site, site.memory)
  const sample = yield* sampleOf(site)
  const Kind = sample.constructor as ValueKind
  const memory = { ...site.memory, cuts: valuesIn(Kind, site.memory.cuts), block: valuesIn(Kind, site.memory.block) }
  const isFriedman = options.splits === 'rows'
  const endsOfBins = (): BinEnds => ({ lowest: new Kind(d * numBins), highest: new Kind(d * numBins), isWhole: site.rows <= sampleRows })
  const ends = isFriedman ? endsOfBins() : undefined
  cutsOf(sample, d, options.bins, memory.cuts, ends)
  for (const f of categorical) for (let c = 0; c < 255; c++) memory.cuts[f * 256 + c] = c < 254 ? c + 0.5 : Number.POSITIVE_INFINITY
  const isApart = (f: number): boolean => monotonic !== undefined || categorical.includes(f)
  const groups = groupsOf(sample, d, memory.cuts, isApart)
  const { bins, columns } = yield* binTogether({ ...site, memory }, kernels, groups, targets)
  const loss = yield* openLoss(site, kernels, memory, options)
  const outputs = loss.prior.length
  const stride = memory.scores.length / outputs
  const scores = Array.from({ length: outputs }, (_, k) => memory.scores.subarray(k * stride, (k + 1) * stride))
  if (before.length > 0) for (const { first, values } of valueBlocks(site, memory.block)) addTrees(before, values, d, scores, first)
  const block = Math.ceil(bins.width / worldSize)
  const used = memory.used.subarray(0, block * worldSize).fill(1)
  used.set(columns.used)
  const first = Math.min(rank * block, columns.count)
  const searched = {
    used: used.subarray(first, Math.min(first + block, columns.count)),
    alone: Math.max(0, Math.min(columns.alone - first, block)),
    owners: columns.owners.subarray(numBins * first),
  }
  const histograms = {
    counts: memory.counts.subarray(0, 512 * block),
    histogram: memory.histogram.subarray(0, 512 * used.length),
    searched: memory.searched.map((each) => each.subarray(0, 512 * block)),
  }
  const all = memory.rows.subarray(0, count)
  kernels.listBySign(memory.learned, all, memory.spare)
  kernels.histogramCounts(bins, all, memory.histogram.fill(0))
  const ofCategories = categorical.map((f) => countsOf(memory.histogram, memory.places.of[f] >> 8))
  const kinds = { categories: new Map(yield* unseenCategories(site, categorical, ofCategories)), ...(monotonic && { monotonic }) }
  const gains = new Float64Array(d)
  const misses = Float64Array.from(memory.places.of, (place) =>
    Number((place & 255) === 0 && memory.histogram[2 * (place + missingBin)] !== 0),
  )
  memory.histogram.fill(0)
  yield* site.sum(misses)
  const l2 = options.l2 * loss.weightUnit
  // The minimum hessian keeps every step below 1000.
  const leastHessian = isFriedman ? 0 : 1e-3 * loss.weightUnit
  let numTrees = before.length
  const firstRow = range.start + (data.firstRow ?? 0)
  /** The training rows of a round, and the other rows. */
  function rowsOfRound(round: number): Pick<PairRows, 'rows' | 'others'> {
    let end = kernels.listBySign(memory.learned, all, memory.spare)
    if (drawn < 1) {
      const learned = memory.spare.subarray(0, end)
      learned.set(all.subarray(0, end))
      let next = end
      end = 0
      for (const row of learned) all[u(site.seed, drawnStream, firstRow + row, round) > drawn ? --next : end++] = row
    }
    return { rows: all.subarray(0, end), others: all.subarray(end) }
  }
  return {
    prior: loss.prior,
    isLog: loss.isLog === true,
    gradients: () => loss.gradients(),
    outputs,
    gains,
    grow(k, together) {
      const round = Math.floor(numTrees++ / outputs)
      const { rows, others } = rowsOfRound(round)
      const pairs = memory.pairs.subarray(2 * k * stride, 2 * (k + 1) * stride)
      const { steps, hessianUnit, gradientUnit } = loss
      const search: SearchLimits = {
        l2: l2 * hessianUnit,
        hessianUnit,
        stepUnit: gradientUnit / hessianUnit,
        step: (leaf) => loss.newton(leaf, l2),
        leastHessian: Math.max(leastHessian, loss.isEven ? minRows : 0) * hessianUnit,
        minRows,
      }
      const now: GrowLimits = {
        leaves: options.leaves,
        depth: options.depth,
        rate: learningRate,
        search,
        gainUnit: hessianUnit / gradientUnit ** 2,
        steps: steps && ((leaves) => steps(leaves, l2, k)),
      }
      return growPairTree(
        {
          ...memory,
          ...histograms,
          rows,
          others,
          kernels,
          bins,
          pairs,
          used,
          own: searched,
          kinds,
          misses,
          gains,
          ends: isFriedman ? ends : undefined,
        },
        now,
        together,
        (own, value) => kernels.addToRows(own, value, scores[k] as Float32Array),
      )
    },
  }
}

/** For each column, a bit set of the categories 0 to 254 that no worker has. @param counts - This worker's rows per bin, by column */
function* unseenCategories(
  { sum }: Pick<Site, 'sum'>,
  columns: readonly number[],
  counts: readonly Int32Array[],
): Task<[number, Int32Array][]> {
  const rows = new Float64Array(columns.length * numBins)
  for (const [i, own] of counts.entries()) rows.set(own, i * numBins)
  if (columns.length > 0) yield* sum(rows)
  return columns.map((column, i) => {
    const unseen = new Int32Array(8)
    for (let bin = 0; bin < missingBin; bin++) if (rows[i * numBins + bin] === 0) unseen[bin >> 5] |= 1 << (bin & 31)
    return [column, unseen]
  })
}

function countsOf(histogram: Int32Array, column: number): Int32Array {
  return Int32Array.from({ length: numBins }, (_, bin) => histogram[2 * (column * numBins + bin)])
}

/**
 * Bins this worker's rows, and fills `targets` if the rows are on the disk. Features share a column only if no row of any worker has two of
 * them.
 */
function* binTogether(
  { data, range, memory, sum }: Site<PairMemory>,
  kernels: TreeKernels,
  groups: Groups,
  targets: Site['data']['targets'],
): Task<{ readonly bins: Bins; readonly columns: PlacedColumns }> {
  const { places, cuts } = memory
  const columns = placeColumns(groups, cuts, places)
  const bins = narrowed(memory.bins, columns.count)
  for (const block of valueBlocks({ data, range }, memory.block)) {
    kernels.bin(block.values, places, cuts, bins, block.first)
    if (data.window) targets.set(block.targets, block.first)
  }
  if (columns.alone < columns.count) yield* sum(places.clashes)
  if (places.clashes.every((each) => each === 0)) return { bins, columns }
  return yield* binTogether({ data, range, memory, sum } as Site<PairMemory>, kernels, partClashing(groups, places), targets)
}

/** Maximum size of the sample from which cuts are computed. */
const sampleRows = 10_000

/** A sample `[rows, d]` that does not depend on the number of workers: one random row from each range of rows, unless its weight is 0. */
function* sampleOf({ data, range, rows: n, width: d, seed, gather }: Site): Task<Values> {
  const counts = (row: number): boolean => data.weight?.[row] !== 0
  const size = Math.min(n, sampleRows)
  const own: number[] = []
  const { firstRow = 0 } = data
  for (let i = Math.floor(((firstRow + range.start) * size) / n); i < size; i++) {
    const [start, end] = [Math.floor((i * n) / size), Math.floor(((i + 1) * n) / size)]
    const row = start - firstRow + Math.floor(u(seed, sampleStream, i, 0) * (end - start))
    if (row >= range.end) break
    if (row >= range.start && counts(row)) own.push(row)
  }
  // Rows stored as float32 or bytes need only float32. For other types, the whole sample decides below.
  const Stored = data.features instanceof Float32Array || data.features instanceof Uint8Array ? Float32Array : Float64Array
  const rows = new Stored(own.length * d)
  for (const [i, row] of own.entries()) {
    const place = placeOf(data, row)
    rows.set(rowsAs<Values>(Stored, visibleRows(data), place, place + 1), i * d)
  }
  const parts = yield* gather(new Uint8Array(rows.buffer))
  const features = new Stored(parts.reduce((sum, { length }) => sum + length, 0) / Stored.BYTES_PER_ELEMENT)
  let at = 0
  for (const { buffer } of parts) {
    const some = new Stored(buffer)
    features.set(some, at)
    at += some.length
  }
  return valueKindOf({ features, width: d, scale: 1, shift: 0 }) === Float32Array ? Float32Array.from(features) : features
}

/** The random stream that chooses the sample. */
const sampleStream = 8
/** The random stream that chooses the rows of a round. */
const drawnStream = 12
