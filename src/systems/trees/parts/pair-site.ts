import { CheckpointError } from '../../../base/errors.ts'
import { type JointMemory, layOutJoint, withJointBins } from '../../../base/kernels/joint-bins.ts'
import { missingBin, numBins, treeKernels } from '../../../base/kernels/trees.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { u } from '../../../base/rng.ts'
import { type BallotMemory, layOutBallot } from './ballot.ts'
import { binRows } from './binned-rows.ts'
import { type BinMemory, layOutBins, valueBlocks } from './bins.ts'
import { addTrees } from './boosted-trees.ts'
import { type GrowLimits, growPairTree, type PairRows, type Together } from './grow-pairs.ts'
import type { SearchLimits } from './find-split.ts'
import { type Loss, type LossMemory, type LossOptions, layOutLoss, openLoss, targetsOf } from './losses.ts'
import type { Tree } from './tree.ts'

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
  readonly votes: number
}

/** The arrays that a worker needs besides its rows for gradient boosting. */
export interface PairMemory
  extends BinMemory,
    LossMemory,
    Pick<PairRows, 'histogram' | 'searched' | 'allowed' | 'counts' | 'sides' | 'used'> {
  readonly ballot: BallotMemory
  readonly joint: JointMemory
}

/** The number of parts into which a worker's histogram is cut. With one part, the worker keeps all of its columns for each leaf. */
const blocksOf = ({ worldSize, options }: { readonly worldSize: number; readonly options: PairTreeOptions }): number =>
  options.parallel === 'rows' ? worldSize : 1

/** Allocates the arrays for one worker's rows, and for the features that it searches. */
export function layOutPairs(shape: RoleShape & { readonly options: PairTreeOptions }, allocate: Allocate): PairMemory {
  const { worldSize, options } = shape
  const bins = layOutBins(shape, options.parallel === 'columns' ? Math.ceil(shape.width / worldSize) : shape.width, allocate)
  const blocks = blocksOf(shape)
  const block = 512 * Math.ceil(bins.bins.width / blocks)
  const leaves = Math.min(options.leaves, 2 ** options.depth)
  return {
    ...bins,
    ...layOutLoss(shape, allocate),
    ballot: layOutBallot(options.parallel === 'voting' ? Math.min(2 * options.votes, shape.width) : 0, worldSize, allocate),
    joint: layOutJoint(shape.windowRows ? 0 : shape.ownRows, shape.windowRows ? 0 : bins.bins.width, allocate),
    histogram: allocate('int32', block * blocks, 'histogram'),
    used: allocate('int32', (block / 512) * blocks, 'numbers of bins'),
    sides: allocate('uint8', 256, 'sides of bins'),
    counts: allocate('int32', block, 'numbers of rows'),
    searched: Array.from({ length: leaves }, (_, leaf) => allocate('int32', block, `histogram of leaf ${leaf}`)),
    allowed: Array.from({ length: worldSize === 1 ? leaves : 0 }, (_, leaf) =>
      allocate('uint8', 4 * bins.bins.width, `allowed bins of leaf ${leaf}`),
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
  /** The columns of this worker, and the order in which a single worker would search all features. */
  readonly columns: Pick<PairRows, 'kernels' | 'own' | 'kinds' | 'cuts'> & { readonly order: readonly number[] }
  /** The arrays that a checkpoint needs besides the trees. */
  readonly saved: State
  /** Grows a tree from the latest gradients of score k, and adds it to that score. */
  grow(k: number, together: Together): Task<Tree>
}

/** Collectives for workers that all have the same rows, so that there is nothing to add. */
const sameRows: Pick<Site, 'sum' | 'gather'> = {
  *sum() {},
  *gather(bytes) {
    return [bytes.slice()]
  },
}

/** The columns that are categories, and the direction in which the prediction must change with each column. */
export type PairInput = { readonly categorical?: readonly number[]; readonly monotonic?: readonly number[] }

/** Bins this worker's rows, and initialises their scores with the trees `before`. */
export function* openPairs(
  site: Site<PairMemory, PairTreeOptions & Readonly<Record<string, unknown>>, PairInput>,
  before: readonly Tree[] = [],
): Task<PairSite> {
  const { data, range, width: d, options } = site
  const { learningRate, minRows, drawn } = options
  const kernels = treeKernels(Segment.of(data.features) as Segment)
  const count = range.end - range.start
  const { categorical = [], monotonic } = site.input
  const targets = targetsOf(site, site.memory)
  const isFriedman = options.splits === 'rows'
  const isApart = (f: number): boolean => monotonic !== undefined || categorical.includes(f)
  const isOwn = (f: number): boolean => f >= site.columns.start && f < site.columns.end
  const hasAllColumns = data.width === d
  const overRows = hasAllColumns ? site : { ...site, ...sameRows }
  const binning = { maxBins: options.bins, categorical, isApart, needsEnds: isFriedman, targets }
  const { bins, columns, ends, order, ...values } = yield* binRows(overRows, hasAllColumns ? undefined : site, kernels, binning)
  const memory = { ...site.memory, ...values }
  const growing = withJointBins(kernels, bins, { rows: count, columns: columns.count }, memory.joint)
  const loss = yield* openLoss(overRows, kernels, memory, options)
  const outputs = loss.prior.length
  const stride = memory.scores.length / outputs
  const scores = Array.from({ length: outputs }, (_, k) => memory.scores.subarray(k * stride, (k + 1) * stride))
  // A worker with only some columns cannot compute the scores from the trees, so they are saved.
  const saved: State = options.parallel === 'columns' ? { scores: { shape: [memory.scores.length], values: memory.scores } } : {}
  if (site.resumed?.['scores']) restoreScores(site.resumed['scores'].values, memory.scores)
  else if (before.length > 0) for (const { first, values } of valueBlocks(site, memory.block)) addTrees(before, values, d, scores, first)
  const blocks = blocksOf(site)
  const block = Math.ceil(bins.width / blocks)
  const used = memory.used.subarray(0, block * blocks).fill(1)
  used.set(columns.used)
  const first = Math.min((site.rank % blocks) * block, columns.count)
  const searched = {
    used: used.subarray(first, Math.min(first + block, columns.count)),
    alone: Math.max(0, Math.min(columns.alone - first, block)),
    owners: columns.owners.subarray(numBins * first),
  }
  const histograms = {
    counts: memory.counts.subarray(0, 512 * block),
    histogram: memory.histogram.subarray(0, 512 * used.length),
    searched: memory.searched.map((each) => each.subarray(0, 512 * block)),
    // The search with constraints ignores these limits, and centring moves a split after the search.
    allowed: monotonic || ends ? [] : memory.allowed,
  }
  const all = memory.rows.subarray(0, count)
  kernels.listBySign(memory.learned, all, memory.spare)
  kernels.histogramCounts(bins, all, memory.histogram.fill(0))
  const ofCategories = categorical.map((f) => (isOwn(f) ? countsOf(memory.histogram, memory.places.of[f] >> 8) : new Int32Array()))
  const kinds = { categories: new Map(yield* unseenCategories(site, categorical, ofCategories)), ...(monotonic && { monotonic }) }
  const gains = new Float64Array(d)
  const misses = Float64Array.from(memory.places.of, (place, f) =>
    Number(isOwn(f) && (place & 255) === 0 && memory.histogram[2 * (place + missingBin)] !== 0),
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
    columns: { kernels, own: searched, kinds, cuts: memory.cuts, order },
    saved,
    grow(k, together) {
      const tree = numTrees++
      const round = Math.floor(tree / outputs)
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
        sampleFeatures: options.features < 1 ? featureSampler(d, options.features, site.seed, tree) : undefined,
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
          kernels: growing,
          bins,
          pairs,
          used,
          own: searched,
          kinds,
          misses,
          gains,
          ends,
        },
        now,
        together,
        (own, value) => kernels.addToRows(own, value, scores[k] as Float32Array),
      )
    },
  }
}

/** Samples a fraction of the features for each leaf of a tree. All workers get the same sample. */
function featureSampler(width: number, fraction: number, seed: number, tree: number): (slot: number) => Uint8Array {
  const isSampled = new Uint8Array(width)
  let latest: number | undefined
  return (slot) => {
    if (slot === latest) return isSampled
    latest = slot
    let needed = Math.max(1, Math.ceil(fraction * width))
    for (let f = 0; f < width; f++) {
      isSampled[f] = Number(u(seed, featureStream, (slot + 1) * width + f, tree) * (width - f) <= needed && needed > 0)
      needed -= isSampled[f]
    }
    return isSampled
  }
}

function restoreScores(saved: ArrayLike<number>, into: Float32Array): void {
  if (saved.length !== into.length)
    throw new CheckpointError(
      `resume: the number of rows has changed — expected ${saved.length} scores, got ${into.length} (use the same rows)`,
    )
  into.set(saved)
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

/** The random streams that choose the rows of a round, and the features of a leaf. */
const drawnStream = 12
const featureStream = 41
