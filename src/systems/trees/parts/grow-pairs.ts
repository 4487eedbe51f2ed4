/**
 * Grows gradient-boosting trees, best leaf first. A *pair* is the hessian and the gradient of a row. Both are integers, so their sums are
 * exact, and a tree is the same for any number of workers.
 */
import { joinBins, type JointMemory } from '../../../base/kernels/joint-bins.ts'
import { type GrowerFields, type GrowerMemory, nodeWords, PairGrower } from '../../../base/kernels/pair-grower.ts'
import type { Bins, TreeKernels } from '../../../base/kernels/trees.ts'
import type { F32, I32 } from '../../../base/memory/dtype.ts'
import { u } from '../../../base/rng.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { FinishedLeaf, Loss, LossMemory } from './losses.ts'
import type { GbtSite } from './pair-site.ts'
import type { TreeRecords } from './tree-records.ts'

/** The arrays with which a worker grows trees on some rows. */
export interface PairRows extends Pick<LossMemory, 'learned' | 'rows' | 'spare'> {
  readonly bins: Bins
  readonly joint: JointMemory | undefined
  readonly grower: GrowerMemory
}

/** The parts of a run that all its trees use. */
export interface Boosting {
  readonly site: GbtSite
  readonly kernels: TreeKernels
  readonly loss: Loss
  readonly records: TreeRecords
  readonly columns: GrowerFields & { readonly numColumns: number }
}

/** How a worker grows a tree with the others. */
export interface Together {
  /** Splits the leaves of the started tree. */
  split(): Task
  /** Sums over the workers that have other rows. */
  readonly sum: Site['sum']
}

/** The random stream that chooses the rows of a round. */
const drawnStream = 12

/** Grows trees on the rows `[start, end)` of the dataset, whose bins are in `memory`. */
export class PairTrees {
  readonly grower: PairGrower
  readonly #of: Boosting
  readonly #memory: PairRows
  readonly #rows: I32
  readonly #firstRow: number
  /** The smallest gain in the last tree of each score. It predicts which nodes the next tree splits. */
  readonly #leastGains: Float64Array

  constructor(of: Boosting, memory: PairRows, start: number, end: number) {
    const { bins, rows, spare } = memory
    const { values, width, columns } = bins
    const { numColumns } = of.columns
    const { options, rank, seed } = of.site
    this.#of = of
    this.#memory = memory
    this.#rows = rows.subarray(0, end - start)
    this.#firstRow = start
    this.#leastGains = new Float64Array(of.loss.prior.length)
    this.grower = new PairGrower(memory.grower)
    this.grower.set({
      ...of.columns,
      ...(memory.joint && joinBins(bins, { rows: end - start, used: of.site.memory.tables.used.subarray(0, numColumns) }, memory.joint)),
    })
    this.grower.set({ bins: values, width, rows, spare, rank, endColumn: numColumns, numSummed: numColumns, maxDepth: options.depth })
    this.grower.set({ minRows: Math.min(options.minRows, of.site.rows), sampled: of.site.memory.sampled })
    this.grower.set({ seed, numSampled: Math.max(1, Math.ceil(options.features * of.site.width)) })
    if (columns.length > 0) this.grower.set({ columnBins: columns, columnStep: columns.length / width, rowStep: 1 })
    else this.grower.set({ columnBins: values, columnStep: 1, rowStep: width })
  }

  /** Grows the tree of score k in a round, adds it to `scores`, and writes its record. */
  *grow(round: number, k: number, pairs: I32, scores: F32, { split, sum }: Together): Task {
    const { loss, site } = this.#of
    const { wasm, at, memory } = this.grower
    const l2 = site.options.l2 * loss.weightUnit
    const gainUnit = loss.hessianUnit / loss.gradientUnit ** 2
    this.#setLimits(l2, this.#leastGains[k] / gainUnit)
    wasm.startPairTree(at, round * loss.prior.length + k, pairs.byteOffset, this.#listRows(round), this.#rows.length)
    yield* split()
    if (loss.steps) memory.values.set(yield* loss.steps(this.#leaves(), l2, { pairs, learned: this.#memory.learned, sum }))
    wasm.finishPairTree(at, loss.steps !== undefined, scores.byteOffset)
    this.#leastGains[k] = wasm.writePairTree(at, gainUnit, this.#of.records.addressOf(k))
  }

  #setLimits(l2: number, likelyGain: number): void {
    const { hessianUnit, gradientUnit, weightUnit, isEven, stepFactor } = this.#of.loss
    const { splits, minRows, learningRate: rate } = this.#of.site.options
    // The minimum hessian keeps every step below 1000.
    const leastHessian = Math.max(splits === 'rows' ? 0 : 1e-3 * weightUnit, isEven ? minRows : 0) * hessianUnit
    const stepUnit = gradientUnit / hessianUnit
    this.grower.setNumbers({ l2: l2 * hessianUnit, leastHessian, hessianUnit, stepUnit, stepFactor, rate, likelyGain })
  }

  /** Lists the training rows of a round before the other rows, and returns their number. */
  #listRows(round: number): number {
    const { seed, options } = this.#of.site
    const { learned, spare } = this.#memory
    const rows = this.#rows
    const count = this.#of.kernels.listBySign(learned, rows, spare)
    if (options.drawn === 1) return count
    spare.set(rows.subarray(0, count))
    let end = 0
    for (let i = 0, next = count; i < count; i++)
      rows[u(seed, drawnStream, this.#firstRow + spare[i], round) > options.drawn ? --next : end++] = spare[i]
    return end
  }

  #leaves(): FinishedLeaf[] {
    const { gradient, hessian, start, end } = nodeWords
    return Array.from(this.grower.memory.leaves.subarray(0, this.grower.get('numLeaves')), (address) => {
      const leaf = this.grower.view(address)
      return { gradient: leaf[gradient], hessian: leaf[hessian], rows: this.#rows.subarray(leaf[start], leaf[end]) }
    })
  }
}
