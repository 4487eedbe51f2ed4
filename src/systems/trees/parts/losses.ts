/**
 * The losses of gradient boosting: log loss for classes, squared error for values, or one of row-losses.ts. Gradients are scaled to
 * integers, as finely as 31-bit sums allow. The scale depends only on the rows, not on the number of workers.
 */
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import type { Pair, Scored, TreeKernels, Units } from '../../../base/kernels/trees.ts'
import { DataError } from '../../../base/errors.ts'
import type { F32, F64, I32 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { ownAllReduce } from '../../../engine/program/parts.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { exactSums, finestUnit } from './exact-sums.ts'
import { openRowLoss, type RowLossName } from './row-losses.ts'

/** The scores of a worker's rows, and the other inputs of the loss. */
export type LossMemory = ReturnType<typeof layOutLoss>

/** Held-out rows that are scored at a time. */
const blockRows = 512

/** With more rows, a gradient has at most ten bits. Rounding to the nearest integer would then erase the small gradients of a frequent class. */
const mostPlainRows = 2 ** 20

/** The number of scores per row: one for two classes or a regression, and otherwise one per class. */
export function outputsOf({ classes }: Pick<RoleShape, 'classes'>): number {
  return classes > 2 ? classes : 1
}

/** Allocates the arrays for one worker's rows. */
export function layOutLoss(shape: RoleShape & { readonly options: LossOptions }, allocate: Allocate) {
  const { ownRows: rows, classes, windowRows, options } = shape
  const outputs = outputsOf(shape)
  const readsTargets = classes > 0 || options.loss === 'poisson' || options.loss === 'gamma'
  // Kernels process four rows at a time.
  const stride = Math.ceil(rows / 4) * 4
  return {
    /** `[outputs, stride]` */
    scores: allocate('float32', outputs * stride, 'scores'),
    /** `[outputs, stride, 2]` */
    pairs: allocate('int32', 2 * outputs * stride, 'gradients'),
    /** `[stride]`: weights in units of {@link Loss.weightUnit}. Rows that the trees leave out, such as held-out rows, have −0. */
    learned: allocate('float32', stride, 'weights'),
    /** Row numbers, and a buffer to reorder them. Code that uses them must list the rows again first. */
    rows: allocate('int32', rows, 'row numbers'),
    spare: allocate('int32', rows, 'spare row numbers'),
    /** A copy of the targets if the rows are on the disk, and if the loss reads them in every round. */
    targets: windowRows && readsTargets ? allocate(classes > 0 ? 'int32' : 'float64', stride, 'targets') : undefined,
    /** The number of training rows of each class. */
    classRows: allocate('float64', classes, 'rows of classes'),
    /** A buffer for a block of held-out rows. */
    heldOut: {
      scores: allocate('float32', outputs * blockRows, 'scores of held-out rows'),
      targets: allocate('int32', blockRows, 'classes of held-out rows'),
      weights: allocate('float32', blockRows, 'weights of held-out rows'),
      pairs: allocate('int32', 2 * outputs * blockRows, 'gradients of held-out rows'),
    },
  }
}

/**
 * The array for the targets of this worker's rows. If the rows are on the disk, fill it before {@link openLoss}. A loss of residuals reads
 * the targets only at its start, so they borrow the memory of the gradients.
 * @throws {DataError} unless each row has one target
 */
export function targetsOf({ data, range }: Site, { targets, pairs }: LossMemory): Site['data']['targets'] {
  if (data.targetWidth !== 1)
    throw new DataError(`boosting: the target cannot be learned — expected one class or value per row, got ${data.targetWidth}`)
  if (!data.window) return data.targets.subarray(range.start, range.end)
  return targets ?? new Float64Array(pairs.buffer, pairs.byteOffset, range.end - range.start)
}

/** A loss at the current scores. */
export interface Loss {
  /** F₀ for each score: the prediction of a model without trees. */
  readonly prior: F64
  /**
   * Computes the gradients and hessians of this worker's rows. Returns the mean loss of the held-out rows, or of all rows if there are
   * none.
   */
  gradients(): Task<number>
  /** The scale of the stored weights, which keeps weights of any size within the range of float32. */
  readonly weightUnit: number
  /** Whether splits give every row the same hessian. */
  readonly isEven: boolean
  /** The factor of the Newton step −G/(H + λ). */
  readonly stepFactor: number
  /** The scale of the hessians in the pairs. */
  readonly hessianUnit: number
  /** The current scale of the gradients in the pairs. */
  readonly gradientUnit: number
  /** Computes the steps of finished leaves, if they do not follow from the pairs. */
  readonly steps?: (leaves: readonly FinishedLeaf[], l2: number, of: TreeRows) => Task<Float64Array>
  /** Whether the scores are logarithms of the predictions. */
  readonly isLog?: boolean
}

/** The pairs and weights of the rows of a tree, and the sum over the workers that have its other rows. */
type TreeRows = Pick<LossMemory, 'pairs' | 'learned'> & Pick<Site, 'sum'>

/** A leaf that is not split any more, with this worker's rows in it. */
export interface FinishedLeaf extends Pair {
  readonly rows: I32
}

/** Options that select the loss. */
export interface LossOptions {
  /** `auto` means log loss for classes, and squared error for values. */
  readonly loss: 'auto' | RowLossName
  readonly quantile: number
  /** The fraction of the rows that is held out. */
  readonly heldOut: number
  /** With `rows`, splits give all rows the same hessian, and only leaf steps use the true hessians (Friedman 2001). */
  readonly splits: 'hessian' | 'rows'
}

/** Opens the loss, with every row at the prior. */
export function* openLoss(site: Site, kernels: TreeKernels, memory: LossMemory, options: LossOptions): Task<Loss> {
  const { heldOut: share } = options
  const isEven = options.splits === 'rows'
  const { data, range, classes, rows: n } = site
  const { scores, learned, heldOut, pairs } = memory
  const rows = range.end - range.start
  const stride = scores.length / outputsOf(site)
  const targets = targetsOf(site, memory)
  const { weightUnit, areEqual } = yield* weightsOfAll(site)
  const weightOf = (i: number): number => Math.fround((data.weight?.[range.start + i] ?? 1) * weightUnit)
  const heldOutWeight = (i: number): number => weightOf(i) - learned[i]
  const firstRow = range.start + (data.firstRow ?? 0)
  learned.fill(1, 0, rows)
  // The trees of scikit-learn leave out rows without weight, but its histograms count them.
  if (data.weight) for (let i = 0; i < rows; i++) learned[i] = weightOf(i) || (isEven ? -0 : 0)
  if (share > 0) holdOut(learned, share, kernels.wordsOfRows(site.seed, heldOutStream, firstRow, 0, memory.spare.subarray(0, rows)))
  function listRows(): { readonly used: I32; readonly leftOut: I32 } {
    const end = kernels.listBySign(learned, memory.rows.subarray(0, rows), memory.spare)
    return { used: memory.rows.subarray(0, end), leftOut: memory.rows.subarray(end, rows) }
  }
  /** Sums counts of rows, which are exact without the passes of `exactSums`. */
  function* summed(counts: F64): Task<Float64Array> {
    yield* site.sum(counts)
    return counts
  }
  const { used, leftOut } = listRows()
  const [sumLearned, sumHeldOut] = yield* data.weight
    ? exactSums(site, 2, (add) => {
        for (let i = 0; i < rows; i++) {
          add(0, learned[i])
          add(1, heldOutWeight(i))
        }
      })
    : summed(Float64Array.of(used.length, leftOut.length))
  if (sumLearned === 0)
    throw new DataError(
      `boosting: no rows are left to learn from — expected fewer held-out rows, got a fraction of ${share} of ${n} rows (lower validationFraction)`,
    )

  if (options.loss !== 'auto') {
    if ((options.loss === 'exponential') !== classes > 0 || classes > 2)
      throw new DataError(
        `boosting: the target does not fit the loss ${options.loss} — expected ${options.loss === 'exponential' ? 'two classes' : 'values'}, got ${classes > 0 ? `${classes} classes` : 'values'} (use another loss)`,
      )
    return yield* openRowLoss(site, options.loss, options.quantile, {
      memory,
      targets,
      heldOutWeight,
      usedRows: () => listRows().used,
      sums: [sumLearned, sumHeldOut],
      weightUnit,
      areEqual,
      isEven,
    })
  }

  const finest = (bound: number): number => finestUnit(bound, n)
  const ownRows: Scored = { scores, targets: targets as Int32Array, weights: learned, rows, pairs, ...(n > mostPlainRows && { firstRow }) }
  const run = (scored: Scored): number => {
    if (classes === 0) return kernels.squared(scored, units)
    return classes > 2 ? kernels.softmax(scored, classes, units) : kernels.logistic(scored, units)
  }
  function runHeldOut(): number {
    const { leftOut } = listRows()
    let loss = 0
    for (let first = 0; first < leftOut.length; first += blockRows) {
      const count = Math.min(blockRows, leftOut.length - first)
      for (let i = 0; i < count; i++) {
        const row = leftOut[first + i]
        heldOut.weights[i] = weightOf(row)
        if (classes > 0) heldOut.targets[i] = targets[row]
        for (let from = row, to = i; from < scores.length; from += stride, to += blockRows) heldOut.scores[to] = scores[from]
      }
      loss += run({ ...heldOut, rows: count })
    }
    return loss
  }
  /** The mean loss over all workers, for a total weight of `sum`. */
  function* mean(ownLoss: number, sum: number): Task<number> {
    site.statistic[0] = ownLoss
    yield* site.sumStatistic(ownAllReduce(site.reproducible))
    return site.statistic[0] / units.loss / sum
  }

  const start = classes > 0 ? yield* startClasses() : yield* startValues()
  let units = start.units
  const own = isEven && classes > 0
  // The scores of K classes have K − 1 degrees of freedom, so Friedman scales the steps by (K − 1)/K.
  const freedom = own && classes > 2 ? (classes - 1) / classes : 1
  const newton = ({ gradient, hessian }: Pair, l2: number): number =>
    gradient === 0 || hessian === 0 ? 0 : (-freedom * gradient) / units.gradient / (hessian / units.gradient + l2)
  return {
    prior: start.prior,
    weightUnit,
    isEven: areEqual && (isEven || classes === 0),
    hessianUnit: own ? units.gradient : units.hessian,
    get gradientUnit() {
      return units.gradient
    },
    ...(own && {
      *steps(leaves: readonly FinishedLeaf[], l2: number, of: TreeRows) {
        const hessians = Float64Array.from(leaves, (leaf) => kernels.hessianOfRows(leaf.rows, of.learned, units.gradient, of.pairs))
        yield* of.sum(hessians)
        return hessians.map((hessian, leaf) => newton({ gradient: (leaves[leaf] as Pair).gradient, hessian }, l2))
      },
    }),
    *gradients() {
      if (classes === 0) {
        // Σ|r| ≤ √(n Σr²), so the gradients can have a finer scale as the residuals shrink.
        const squares = (yield* mean(run(ownRows), 1)) * sumLearned
        units = { ...units, gradient: finest(Math.sqrt(squares)) }
      }
      const ofLearned = run(ownRows)
      const loss = yield* sumHeldOut > 0 ? mean(runHeldOut(), sumHeldOut) : mean(ofLearned, sumLearned)
      for (let k = 0; own && k < start.prior.length; k++)
        kernels.evenHessians(learned.subarray(0, rows), units.gradient, pairs.subarray(2 * k * stride, 2 * (k + 1) * stride))
      return loss
    },
    stepFactor: freedom,
  }

  function* startClasses(): Task<{ prior: F64; units: Units }> {
    exportsOn(pairs).countClasses(used.byteOffset, used.length, ...addressesOf(targets, memory.classRows))
    const sums = yield* !data.weight
      ? summed(memory.classRows)
      : exactSums(site, classes, (add) => {
          for (let i = 0; i < rows; i++) add(targets[i], learned[i])
        })
    // A class without rows needs a finite score too.
    const logs = Float64Array.from(sums, (sum) => Math.log(Math.max(sum / sumLearned, 1e-9)))
    const prior = classes > 2 ? logs : Float64Array.of((logs[1] ?? Math.log(1e-9)) - logs[0])
    for (const [k, score] of prior.entries()) scores.fill(score, k * stride, (k + 1) * stride)
    const gradient = finest(sumLearned)
    return { prior, units: { gradient, hessian: 4 * gradient, loss: 2 ** 16 } }
  }

  function* startValues(): Task<{ prior: F64; units: Units }> {
    const [sum] = yield* exactSums(site, 1, (add) => {
      for (let i = 0; i < rows; i++) add(0, learned[i] * targets[i])
    })
    const prior = sum / sumLearned
    // Store residuals as scores, because they stay precise in float32 whatever the mean is.
    for (let i = 0; i < rows; i++) scores[i] = prior - targets[i]
    const [squares] = yield* exactSums(site, 1, (add) => {
      for (let i = 0; i < rows; i++) add(0, scores[i] ** 2)
    })
    const loss = 2 ** Math.floor(50 - Math.log2(squares || 1))
    return { prior: Float64Array.of(prior), units: { gradient: 1, hessian: finest(sumLearned), loss } }
  }
}

function holdOut(learned: F32, share: number, words: Uint32Array): void {
  for (let i = 0; i < words.length; i++) if (words[i] + 0.5 < share * 2 ** 32 && learned[i] > 0) learned[i] = -0
}

/** The factor that makes the largest weight about 1, and whether the rows of all workers have the same weight. */
function* weightsOfAll({ data, range, gather, owners }: Site): Task<{ readonly weightUnit: number; readonly areEqual: boolean }> {
  // Sites have only class weights, which are near 1.
  if (owners) return { weightUnit: 1, areEqual: !data.weight }
  const own = data.weight?.subarray(range.start, range.end) ?? Float64Array.of(1)
  const ends = own.reduce(([least, most], weight) => [Math.min(least, weight), Math.max(most, weight)], [Infinity, 0])
  const ofRanks = (yield* gather(new Uint8Array(Float64Array.from(ends).buffer))).map(({ buffer }) => new Float64Array(buffer))
  const [least, most] = [Math.min(...ofRanks.map(([low]) => low)), Math.max(...ofRanks.map(([, high]) => high))]
  // For unequal weights, use a power of 2, which causes no rounding.
  return least === most ? { weightUnit: 1 / most, areEqual: true } : { weightUnit: 2 ** -Math.round(Math.log2(most)), areEqual: false }
}

/** The random stream that chooses the held-out rows. */
const heldOutStream = 7
