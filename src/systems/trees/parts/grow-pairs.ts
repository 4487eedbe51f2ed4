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
import type { Tree } from './tree.ts'

/** The arrays with which a worker grows trees on some rows. */
export interface PairRows extends Pick<LossMemory, 'learned' | 'rows' | 'spare'> {
  readonly bins: Bins
  readonly joint: JointMemory
  readonly grower: GrowerMemory
}

/** The parts of a run that all its trees use. */
export interface Boosting {
  readonly site: GbtSite
  readonly kernels: TreeKernels
  readonly loss: Loss
  readonly columns: GrowerFields & { readonly numColumns: number }
}

/** How a worker grows a tree with the others. */
export interface Together {
  /** Does the jobs that the grower has planned. */
  pass(): Task
  /** Sums over the workers that have other rows. */
  readonly sum: Site['sum']
}

/** A tree, and the loss reduction of each of its splits. */
export interface GainfulTree {
  readonly tree: Tree
  readonly gains: Float64Array
}

/** The random streams that choose the rows of a round, and the features of a leaf. */
const drawnStream = 12
const featureStream = 41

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
    const { options, rank } = of.site
    this.#of = of
    this.#memory = memory
    this.#rows = rows.subarray(0, end - start)
    this.#firstRow = start
    this.#leastGains = new Float64Array(of.loss.prior.length)
    this.grower = new PairGrower(memory.grower)
    this.grower.set({
      ...of.columns,
      ...joinBins(bins, { rows: end - start, used: of.site.memory.tables.used.subarray(0, numColumns) }, memory.joint),
    })
    this.grower.set({ bins: values, width, rows, spare, rank, endColumn: numColumns, maxDepth: options.depth })
    this.grower.set({ minRows: Math.min(options.minRows, of.site.rows), sampled: of.site.memory.sampled })
    if (columns.length > 0) this.grower.set({ columnBins: columns, columnStep: columns.length / width, rowStep: 1 })
    else this.grower.set({ columnBins: values, columnStep: 1, rowStep: width })
  }

  /** Grows the tree of score k in a round, and adds it to `scores`. */
  *grow(round: number, k: number, pairs: I32, scores: F32, { pass, sum }: Together): Task<GainfulTree> {
    const { loss, site } = this.#of
    const { wasm, at, memory } = this.grower
    const l2 = site.options.l2 * loss.weightUnit
    const gainUnit = loss.hessianUnit / loss.gradientUnit ** 2
    this.#setLimits(l2, this.#leastGains[k] / gainUnit)
    wasm.startPairTree(at, pairs.byteOffset, this.#listRows(round), this.#rows.length)
    for (let node = 0; wasm.planPairJobs(at) > 0; yield* pass())
      while (site.options.features < 1 && node <= 2 * this.grower.get('numLeaves'))
        this.#sampleFeatures(round * loss.prior.length + k, node++)
    if (loss.steps) memory.values.set(yield* loss.steps(this.#leaves(), l2, { pairs, learned: this.#memory.learned, sum }))
    wasm.finishPairTree(at, loss.steps !== undefined, scores.byteOffset)
    const tree = this.#tree()
    const gains = memory.gains.slice(0, tree.feature.length).map((gain) => gain * gainUnit)
    this.#leastGains[k] = gains.length + 1 < memory.maxLeaves ? 0 : gains.toSorted()[0]
    return { tree, gains }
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

  /** Marks a fraction of the features for a node of a tree. All workers get the same sample. */
  #sampleFeatures(tree: number, node: number): void {
    const { width, seed, options, memory } = this.#of.site
    let needed = Math.max(1, Math.ceil(options.features * width))
    for (let f = 0, at = node * width; f < width; f++, at++) {
      memory.sampled[at] = Number(u(seed, featureStream, at, tree) * (width - f) <= needed && needed > 0)
      needed -= memory.sampled[at]
    }
  }

  #leaves(): FinishedLeaf[] {
    const { gradient, hessian, start, end } = nodeWords
    return Array.from(this.grower.memory.leaves.subarray(0, this.grower.get('numLeaves')), (address) => {
      const leaf = this.grower.view(address)
      return { gradient: leaf[gradient], hessian: leaf[hessian], rows: this.#rows.subarray(leaf[start], leaf[end]) }
    })
  }

  #tree(): Tree {
    const { features, thresholds, children, values, sets } = this.grower.memory
    const inner = this.grower.get('numLeaves') - 1
    return {
      feature: features.slice(0, inner),
      threshold: this.grower.get('isFloat64') ? thresholds.slice(0, inner) : new Float32Array(thresholds.subarray(0, inner)),
      children: children.slice(0, 2 * inner),
      leaves: new Float32Array(values.subarray(0, inner + 1)),
      outputs: 1,
      sets: sets.slice(0, 8 * this.grower.get('numSets')),
    }
  }
}
