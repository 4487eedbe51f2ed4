import { layOutTree, leafPoints, type TreeSearches, treeSearches } from '../../base/kernels/point-tree.ts'
import { buildTree, fillLeaves, firstBits, orderPoints, resetWitnesses } from '../../systems/clustering/parts/build-tree.ts'
import { copyPoint, type Metric, metricNames, pointsOf, withoutRoot } from '../../systems/clustering/parts/points.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import { Segment } from '../../base/memory/segment.ts'
import { kinds } from '../../base/option-checks.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import type { State } from '../../engine/roles/role.ts'
import { Estimator, type FitOptions } from '../estimator.ts'
import { defineForm, type Form } from '../form.ts'
import { blocksOf, type Rows, rowsAsDataset, type Target } from '../matrix.ts'
import { requireSquares } from '../require-squares.ts'

/**
 * Defines a form that is only its arrays. `labels` has the cluster of every training row. `rows` has the rows that new rows are compared
 * with, and `assignment` says how.
 */
export function labelledForm(id: string, arrays: readonly string[]): Form<State> {
  const same = (state: State): State => state
  return defineForm(id, ['labels', 'rows', 'assignment', ...arrays], same, same)
}

/** A saved model has the index of its metric in this list. */
const savedMetrics = ['minkowski', ...metricNames] as const

/**
 * Describes how new rows are assigned to the stored rows.
 * @param reach - A row gets the lowest cluster within this distance, or −1 if there is none (default: the cluster of the nearest row)
 */
export function assignment(metric: Metric | 'minkowski', p = 2, reach = Number.POSITIVE_INFINITY): NamedTensor {
  return { shape: [3], values: Float64Array.of(savedMetrics.indexOf(metric), p, reach) }
}

const exactly = (x: Rows): Rows => (Array.isArray(x) && kinds.array.fits(x[0]) ? rowsAsDataset(x, true) : x)

/** The base class of estimators that cluster only their training rows. A new row gets the cluster of a stored row near it. */
export abstract class LabelledRows<Options extends object> extends Estimator<Options, State> {
  /** @internal */
  override readonly keeps = 'training rows'
  protected readonly task = 'nothing'
  #index: { readonly of: State; readonly search: TreeSearches; readonly labels: I32 } | undefined

  /** The cluster of a stored row. */
  protected abstract labelOfStored(row: number): number

  /** Lists of rows stay float64, because rounding them would decide ties and distances that equal a threshold. */
  override fit(x: Rows, how?: FitOptions): Promise<this>
  override fit(x: Rows, y: Target | undefined, how?: FitOptions): Promise<this>
  override async fit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    return super.fit(exactly(x), second as Target, third)
  }

  /** Cluster of every training row. */
  get labels_(): Int32Array {
    return this.model['labels'].values as Int32Array
  }

  /** Fits the estimator and returns `labels_`. */
  async fitPredict(x: Rows, how?: FitOptions): Promise<Int32Array> {
    return (await this.fit(x, how)).labels_
  }

  /** The cluster of every row, int32 `[rows]`. Training rows get their `labels_`. */
  predict(x: Rows): Int32Array {
    const data = this.rowsOf(this.model['rows'].values instanceof Float64Array ? exactly(x) : x)
    requireSquares(this.constructor.name, data)
    const found = new Int32Array(data.rows).fill(-1)
    if (this.model['rows'].values.length === 0) return found
    const { search, labels } = this.#indexed()
    const [, , reach] = this.model['assignment'].values
    for (const { first, values } of blocksOf(data)) {
      const points = this.#pointsOf(values, -1)
      for (let start = 0; start < points.count; start += leafPoints) {
        const count = Math.min(leafPoints, points.count - start)
        for (let q = 0; q < count; q++) copyPoint(points, start + q, search.queries, q * points.width)
        if (Number.isFinite(reach)) search.lowest(-1, firstBits(count), labels)
        else search.nearest(firstBits(count), labels)
        for (let q = 0; q < count; q++) if (Number.isFinite(search.answers[q])) found[first + start + q] = search.answers[q]
      }
    }
    return found
  }

  /** @param sign - Separates the all-zero rows of queries from stored ones, because their cosine distance is 1 */
  #pointsOf(features: ArrayLike<number>, sign: number) {
    const [metric, p] = this.model['assignment'].values
    return pointsOf({ features, width: this.nFeaturesIn_, scale: 1, shift: 0 }, savedMetrics[metric], p, () => sign * Math.SQRT1_2)
  }

  /** The k-d tree of the stored rows, which is built for the first prediction. */
  #indexed(): { readonly search: TreeSearches; readonly labels: I32 } {
    const { model } = this
    if (this.#index?.of === model) return this.#index
    const points = this.#pointsOf(model['rows'].values, 1)
    const { count, width, power } = points
    const layOut = (allocate: Allocate) => ({ tree: layOutTree(count, width, allocate), labels: allocate('int32', count, 'labels') })
    const segment = Segment.create(countBytes(layOut), 'stored rows')
    const { tree, labels } = layOut((...of) => segment.allocate(...of))
    orderPoints(points, tree)
    fillLeaves(points, tree)
    buildTree(points, tree)
    for (let at = 0; at < count; at++) labels[at] = this.labelOfStored(tree.order[at])
    resetWitnesses(tree, labels)
    const [metric, , reach] = model['assignment'].values
    this.#index = { of: model, labels, search: treeSearches(tree, width, power, withoutRoot(reach, savedMetrics[metric], power)) }
    return this.#index
  }
}
