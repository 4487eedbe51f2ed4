import type { Given, Plan } from '../estimator.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { kinds } from '../../base/option-checks.ts'
import type { Rows } from '../matrix.ts'
import type { PartialFitOptions } from '../partial-fit.ts'
import { type Centres, Clusters, type Init } from './clusters.ts'
import { copiedRows, sparseBlocks, tensorBlocks } from '../../data/disk/blocks.ts'
import { cutRange, lazyOf } from '../../data/disk/lazy-tensor.ts'
import { isSparse, joinSparse, sparseOf, widthOf } from '../../data/sparse.ts'
import { drawing, sampleWords } from '../../systems/clustering/parts/drawn-rows.ts'
import { middleOf } from '../../systems/clustering/parts/middle-of.ts'
import { type BatchRows, layOutBatch, moveCentres, openBatches } from '../../systems/clustering/parts/mini-batch.ts'
import { seedCentres, seedSparseCentres } from '../../systems/clustering/parts/seed-centres.ts'
import { shifted } from '../../systems/clustering/parts/shifted.ts'
import { setOrigin } from '../../systems/shared/moments/origin.ts'
import { nearRows } from '../../systems/shared/near-rows.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import { Segment } from '../../base/memory/segment.ts'
import { rng } from '../../base/rng.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'

/** Options of {@link MiniBatchKMeans}, with scikit-learn's names and meanings. */
export interface MiniBatchKMeansOptions {
  /** Number of clusters (default: 8). */
  readonly nClusters?: number
  /** `k-means++`, or initial centres `[nClusters, d]` as a flat array or a list of rows (default: `k-means++`). */
  readonly init?: Init
  /** Maximum number of epochs (default: 100). */
  readonly maxIter?: number
  /** Number of rows in a batch (default: 1024). */
  readonly batchSize?: number
  /** Stop after this many batches without an improvement of the mean inertia; 0 never stops early (default: 10). */
  readonly maxNoImprovement?: number
  /** Seed for the initial centres and the batches (default: 1). */
  readonly seed?: number
}

/** K-means on small random batches. On many rows it is faster than {@link KMeans}, with almost the same inertia. */
export class MiniBatchKMeans extends Clusters<MiniBatchKMeansOptions> {
  constructor(options: Given<MiniBatchKMeansOptions & { k?: number }> = {}) {
    const known = { nClusters: kinds.count, maxIter: kinds.count, batchSize: kinds.count, maxNoImprovement: kinds.wholeNumber }
    super({ nClusters: 8, init: 'k-means++', maxIter: 100, batchSize: 1024, maxNoImprovement: 10, seed: 1 }, options, {
      known,
      aliases: { k: 'nClusters' },
      ifNull: { maxNoImprovement: 0 },
    })
  }

  protected plan(data: Dataset): Plan {
    const { nClusters: k, init, maxIter, batchSize, maxNoImprovement: patience, seed } = this.options
    const batchRows = Math.min(batchSize, data.rows)
    const maxSteps = Math.max(1, Math.floor((maxIter * data.rows) / batchRows))
    return {
      system: 'km-minibatch',
      systemOptions: { k, batchRows, patience },
      maxSteps,
      seed,
      ...this.startFrom(init, 'nClusters', k, data),
    }
  }

  /**
   * Moves the centres by one step, with all these rows as the batch. It starts no workers, and also continues after `fit` or `load`.
   * @param x - The first block chooses the initial centres, so it needs at least `nClusters` rows
   */
  partialFit(x: Rows, how?: Pick<PartialFitOptions, 'sampleWeight'>): Promise<this> {
    return this.learnBlock(x, undefined, how, (data, before, { sampleWeight }) => {
      const { nClusters: k, init, seed } = this.options
      const weights = sampleWeight && Float64Array.from(sampleWeight)
      if (before?.counts) return { model: updateCentres(before.values, before.counts, data, weights) }
      if (before)
        throw new ConfigError(
          'MiniBatchKMeans: partialFit cannot continue this model — expected the sizes of its clusters, got only centres (pass clusterCenters_ as init to a new estimator)',
        )
      const centres = this.startFrom(init, 'nClusters', k, data).input?.initialCenters ?? seedFromBlock(data, weights, k, seed)
      return { model: updateCentres(centres, new Float64Array(k), data, weights) }
    })
  }

  /** Centres, float64 `[nClusters, d]`. */
  get clusterCenters_(): Float64Array {
    return this.model.values as Float64Array
  }

  /** Sum of squared distances from the training rows to their centres. After `partialFit`, it covers only the last block. */
  get inertia_(): number {
    return this.model.lastBlock?.inertia ?? this.run_.state['inertia'].values[0]
  }
}

/** The initial centres of `partialFit`, by k-means++ on a sample of the rows. */
function seedFromBlock(data: Dataset, weight: Float64Array | undefined, k: number, seed: number): Float64Array {
  const { scale, shift } = data.normalize
  const [d, numbers] = [widthOf(data), sampleOf(data.rows, weight, Math.max(2000, 3 * k), seed)]
  // A drawn sample already follows the weights.
  const weights = numbers.length === data.rows ? weight?.slice() : undefined
  if (isSparse(data.features))
    return seedSparseCentres({ ...joinSparse(sparseBlocks(data.features, numbers), 'float64'), scale }, d, k, rng(seed, 0), weights).map(
      (value) => value + shift,
    )
  const sample = { features: copiedRows(data.features, numbers).values as BatchRows['features'], scale }
  const [range, origin] = [{ start: 0, end: numbers.length }, new Float64Array(d)]
  setOrigin(sample, d, range, origin)
  const features = nearRows(sample, range, origin, new Float32Array(numbers.length * d))
  const centres = seedCentres({ data: { features, scale: 1 }, range, width: d, weights }, k, rng(seed, 0))
  return Float64Array.from(centres, (value, at) => value + origin[at % d] + shift)
}

/** Ascending row numbers: all rows, or a weighted sample of `size` rows. */
function sampleOf(rows: number, weight: Float64Array | undefined, size: number, seed: number): Int32Array {
  if (rows <= size) return new Int32Array(rows).map((_, row) => row)
  const range = { start: 0, end: rows, weight: weight?.reduce((a, b) => a + b, 0) ?? rows }
  return drawing({ data: { weight }, range, blocks: [range], rank: 0 })(sampleWords(seed, 0, size)).rows.sort()
}

/** Returns the centres after one step on all rows. @param counts - Number of rows that each centre is the mean of so far */
function updateCentres(before: ArrayLike<number>, counts: Float64Array, data: Dataset, weights: Float64Array | undefined): Centres {
  const [k, d, { scale, shift }] = [counts.length, widthOf(data), data.normalize]
  const shape = { k, width: d, batchRows: Math.min(data.rows, 1024), isSparse: isSparse(data.features) }
  const centres = shifted(before, -shift, new Float64Array(k * d))
  const origin = shape.isSparse ? new Float64Array(d) : middleOf(centres, k, d, 100)
  for (let at = 0; at < centres.length; at++) centres[at] -= origin[at % d]
  const layOut = (allocate: Allocate) => ({ ...layOutBatch(shape, allocate), statistic: allocate('float64', k * (d + 1), 'statistic') })
  // Lazy rows get their own segment, because reading them may use the shared workbench.
  const own = lazyOf(data.features) && Segment.create(countBytes(layOut), 'mini-batch')
  const memory = own ? layOut((...of) => own.allocate(...of)) : workbench(layOut)
  const batches = openBatches(memory, { origin, centres })
  const labels = new Int32Array(data.rows)

  function assignAll(): number {
    let inertia = 0
    batches.begin()
    for (const { first, block } of tensorBlocks(data.features)) {
      const sparse = sparseOf(block)
      const rows = { features: (sparse ?? block).values as BatchRows['features'], ...(sparse && { sparse }), scale }
      for (const { start, end } of cutRange({ start: 0, end: block.shape[0] }, shape.batchRows)) {
        inertia += batches.add(rows, { start, end }, weights?.subarray(first + start, first + end))
        labels.set(memory.labels.subarray(0, end - start), first + start)
      }
    }
    return inertia
  }

  const seen = counts.slice()
  assignAll()
  moveCentres(centres, seen, memory.statistic)
  const inertia = assignAll()
  for (let at = 0; at < centres.length; at++) centres[at] += origin[at % d] + shift
  return { shape: [k, d], values: centres, counts: seen, lastBlock: { labels, inertia } }
}
