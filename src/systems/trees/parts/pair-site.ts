import { CheckpointError } from '../../../base/errors.ts'
import { layOutJoint } from '../../../base/kernels/joint-bins.ts'
import { columnKinds, type GrowerShape, layOutGrower, recordBytes, splitBytes } from '../../../base/kernels/pair-grower.ts'
import { missingBin, numBins, treeKernels, type TreeKernels } from '../../../base/kernels/trees.ts'
import { forScatteredReads } from '../../../base/memory/pages.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { type BinnedRows, binRows } from './binned-rows.ts'
import { layOutBins, valueBlocks } from './bins.ts'
import { addTrees } from './boosted-trees.ts'
import { layOutClasses, openClassTrees } from './class-trees.ts'
import { togetherOf } from './gbt-together.ts'
import { gatherBytes } from './byte-exchange.ts'
import { type Boosting, PairTrees } from './grow-pairs.ts'
import { type LossOptions, layOutLoss, openLoss, outputsOf, targetsOf } from './losses.ts'
import type { Tree } from './tree.ts'
import { TreeRecords } from './tree-records.ts'

/** Options of a tree, as a system declares them. */
export interface PairTreeOptions extends LossOptions {
  readonly leaves: number
  readonly depth: number
  readonly learningRate: number
  readonly l2: number
  readonly minRows: number
  readonly bins: number
  readonly drawn: number
  readonly features: number
  readonly parallel: 'rows' | 'columns' | 'voting'
  readonly copies: boolean
  readonly votes: number
}

export type GbtShape = RoleShape & { readonly options: PairTreeOptions }
export type GbtSite = Site<ReturnType<typeof layOutPairs>, PairTreeOptions & Readonly<Record<string, unknown>>, PairInput>

/** The rows from which the workers guess the smaller child of a split. */
const sampleRows = 512

/** How the workers grow a tree together on `width` columns of bins. */
function growerShape({ worldSize, rows, options, owners }: GbtShape, width: number): GrowerShape {
  const maxLeaves = Math.min(options.leaves, 2 ** options.depth, Math.max(2, Math.floor(rows / options.minRows)))
  if (worldSize === 1 || options.parallel !== 'rows') return { width, maxLeaves, worldSize, maxJobs: 1, blocks: 0 }
  // Both of the following savings double the memory of the histograms.
  const hasRoom = maxLeaves * width * 2048 <= 2 ** 27
  // Sites sum their messages, so all search all columns.
  if (owners) return { width, maxLeaves, worldSize, maxJobs: hasRoom ? maxLeaves : 1, blocks: 1 }
  // If both of two workers search all columns, a pass needs one message instead of two. That pays unless the search takes long.
  const blocks = hasRoom && worldSize === 2 && width <= Math.max(32, Math.min(256, rows / 2000)) ? 1 : worldSize
  // Each column takes 4 KiB in the boxes of every worker.
  const columnsOfPass = worldSize > 2 ? 1024 : 2048
  // With sampled features, a node is searched only when it joins the tree. If the workers divide that search, each leaf needs a message anyway.
  const maxJobs = (options.features < 1 && blocks > 1) || !hasRoom ? 1 : Math.min(maxLeaves, Math.max(4, Math.floor(columnsOfPass / width)))
  return { width, maxLeaves, worldSize, maxJobs, blocks }
}

/** Allocates the arrays that a worker needs besides its rows. */
export function layOutPairs(shape: GbtShape, inSegment: Allocate) {
  const allocate = forScatteredReads(inSegment)
  const { worldSize, options, width: d } = shape
  const bins = layOutBins(shape, options.parallel === 'columns' ? Math.ceil(d / worldSize) : d, options.splits === 'rows', allocate)
  const { width } = bins.bins
  const growing = growerShape(shape, width)
  const outputs = outputsOf(shape)
  const sampled = growing.blocks > 0 && !shape.owners ? Math.min(sampleRows, shape.rows) : 0
  return {
    ...bins,
    ...layOutLoss(shape, allocate),
    joint: layOutJoint(shape.hasSpareMemory ? shape.ownRows : 0, width, allocate),
    tables: layOutColumns(width, d, allocate),
    grower: layOutGrower(growing, allocate),
    classes: layOutClasses(shape, growing, allocate),
    sample: { sampleBins: allocate('uint8', sampled * width, 'sampled bins'), sampleRows: allocate('int32', sampled, 'sampled rows') },
    records: allocate('uint8', outputs * recordBytes(growing.maxLeaves), 'trees of a round'),
    /** 1 for the features that may split a node. */
    sampled: allocate('uint8', options.features < 1 ? d : 0, 'sampled features'),
  }
}

/** Collectives for workers that all have the same rows, so that there is nothing to add. */
const sameRows: Pick<Site, 'sum' | 'sumStatistic' | 'gather'> = {
  *sum() {},
  *sumStatistic() {
    return true
  },
  *gather(bytes) {
    return [bytes.slice()]
  },
}

/** The columns that are categories, and the direction in which the prediction must change with each column. */
export type PairInput = { readonly categorical?: readonly number[]; readonly monotonic?: readonly number[] }

/** One worker's part of growing trees on the rows of all workers. Bins its rows, and initialises their scores with the trees `before`. */
export function* openPairs(site: GbtSite, before: readonly Tree[] = []) {
  const { data, memory, width: d, options } = site
  const kernels = treeKernels(Segment.of(data.features) as Segment)
  const { categorical = [], monotonic } = site.input
  const targets = targetsOf(site, site.memory)
  const isApart = (f: number): boolean => monotonic !== undefined || categorical.includes(f)
  const hasAllColumns = data.width === d
  const overRows = hasAllColumns ? { ...site, gather: (bytes: Uint8Array) => gatherBytes(site, bytes) } : { ...site, ...sameRows }
  const binning = { maxBins: options.bins, categorical, isApart, targets }
  const binned = yield* binRows(overRows, hasAllColumns ? undefined : site, kernels, binning)
  const { bins, block } = binned
  const loss = yield* openLoss(overRows, kernels, memory, options)
  const outputs = loss.prior.length
  const stride = memory.scores.length / outputs
  const scores = Array.from({ length: outputs }, (_, k) => memory.scores.subarray(k * stride, (k + 1) * stride))
  // A worker with only some columns cannot compute the scores from the trees, so they are saved.
  const saved: State = options.parallel === 'columns' ? { scores: { shape: [memory.scores.length], values: memory.scores } } : {}
  if (site.resumed?.['scores']) restoreScores(site.resumed['scores'].values, memory.scores)
  else if (before.length > 0) for (const { first, values } of valueBlocks(site, block)) addTrees(before, values, d, scores, first)
  const records = new TreeRecords(memory.records, outputs, memory.grower.maxLeaves)
  const boosting = { site, kernels, loss, records, columns: yield* describeColumns(site, kernels, binned) }
  const whole = memory.classes && (yield* openClassTrees(boosting, bins, memory.classes))
  const { start, end } = site.blocks[site.rank]
  const trees = whole?.numTrees === outputs ? undefined : new PairTrees(boosting, { ...memory, bins }, start, end)
  const together = trees && (yield* togetherOf(site, trees.grower, bins))
  const gains = new Float64Array(d)
  let round = before.length / outputs
  return {
    prior: loss.prior,
    isLog: loss.isLog === true,
    *gradients(): Task<number> {
      const mean = yield* loss.gradients()
      if (whole) yield* whole.sharePairs()
      return mean
    },
    /** The loss reduction of each column. */
    gains,
    /** The arrays that a checkpoint needs besides the trees. */
    saved,
    /** Grows a tree for each score from the latest gradients, and adds it to that score. The next call overwrites the encoded trees. */
    *grow(): Task<Uint8Array[]> {
      if (whole) yield* whole.grow(round)
      for (let k = whole?.numTrees ?? 0; together && k < outputs; k++)
        yield* trees.grow(round, k, memory.pairs.subarray(2 * k * stride, 2 * (k + 1) * stride), scores[k], together)
      round++
      return records.read(gains)
    },
  }
}

function restoreScores(saved: ArrayLike<number>, into: Float32Array): void {
  if (saved.length !== into.length)
    throw new CheckpointError(
      `resume: the number of rows has changed — expected ${saved.length} scores, got ${into.length} (use the same rows)`,
    )
  into.set(saved)
}

/** Allocates the tables for `width` columns of bins and `d` features. */
function layOutColumns(width: number, d: number, allocate: Allocate) {
  return {
    used: allocate('int32', width, 'numbers of bins'),
    kinds: allocate('int32', width, 'kinds of columns'),
    owners: allocate('int32', numBins * width, 'features of bins'),
    /** The position of each feature in the search of a single worker. */
    ranking: allocate('int32', d, 'order of features'),
    directions: allocate('int32', d, 'monotonic constraints'),
    /** Non-zero for features with a missing value in some row. For other features, missing values go to the side with more rows. */
    misses: allocate('int32', d, 'features with missing values'),
    /** For each categorical feature, a bit set of the categories 0 to 254 that no row has. */
    unseen: allocate('int32', 8 * d, 'unseen categories'),
  }
}

/** Describes the columns of bins to the kernels that grow boosted trees. */
function* describeColumns(site: GbtSite, kernels: TreeKernels, binned: BinnedRows): Task<Boosting['columns']> {
  const { bins, columns, order, cuts, ends } = binned
  const { categorical = [], monotonic } = site.input
  const { tables, places, rows, spare, learned, grower } = site.memory
  const { used, kinds, misses, unseen } = tables
  used.set(columns.used)
  kinds.fill(columnKinds.shared, columns.alone)
  tables.owners.set(columns.owners)
  tables.directions.set(monotonic?.slice(0, site.width) ?? [])
  for (const [position, f] of order.entries()) tables.ranking[f] = position

  const isOwn = (f: number): boolean => f >= site.columns.start && f < site.columns.end
  const all = rows.subarray(0, site.range.end - site.range.start)
  kernels.listBySign(learned, all, spare)
  // V8 switches to optimised code only between calls.
  for (let at = 0; at < all.length; at += 4096) kernels.histogramCounts(bins, all.subarray(at, at + 4096), grower.counts)
  const rowsIn = (f: number, bin: number): number => (isOwn(f) && (places.of[f] & 255) === 0 ? grower.counts[2 * (places.of[f] + bin)] : 0)
  for (const f of misses.keys()) misses[f] = rowsIn(f, missingBin)
  const counts = Int32Array.from({ length: categorical.length * missingBin }, (_, at) =>
    rowsIn(categorical[Math.floor(at / missingBin)], at % missingBin),
  )
  yield* site.sum(misses)
  yield* site.sum(counts)
  for (const [i, f] of categorical.entries()) {
    const ofFeature = counts.subarray(i * missingBin, (i + 1) * missingBin)
    for (let bin = 0; bin < missingBin; bin++) if (ofFeature[bin] === 0) unseen[8 * f + (bin >> 5)] |= 1 << (bin & 31)
    if (!isOwn(f)) continue
    kinds[places.of[f] >> 8] = columnKinds.categories
    used[places.of[f] >> 8] = Math.max(1, ofFeature.findLastIndex((count) => count > 0) + 1)
  }
  return {
    ...tables,
    ...(ends && { lowest: ends.lowest, highest: ends.highest, hasAllEnds: Number(ends.isWhole) }),
    directions: monotonic ? tables.directions : 0,
    numColumns: columns.count,
    numFeatures: site.width,
    splitBytes: categorical.length > 0 ? splitBytes.withCategories : splitBytes.ordered,
    places: places.of,
    cuts,
    isFloat64: Number(cuts instanceof Float64Array),
  }
}
