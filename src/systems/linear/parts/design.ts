import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { gramScratchBytes } from '../../../base/kernels/scratch.ts'
import {
  type DesignRows,
  type LinearKernels,
  type LossShape,
  linearKernels,
  type OnlineLearner,
  type ScoredRows,
} from '../../../base/kernels/linear.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { copyFloats, rowsInPlace } from '../../shared/float-rows.ts'
import { type FarColumns, findFarColumns } from './far-columns.ts'

/** Maximum number of columns in a Gram matrix. */
export const mostProducts = 1024

/** The number of outputs of a linear model, and `lanes`, that number padded to 1 or an even number. */
export function outputsOf({ classes }: Pick<RoleShape, 'classes'>): { readonly outputs: number; readonly lanes: number } {
  const outputs = classes > 2 ? classes : 1
  return { outputs, lanes: outputs === 1 ? 1 : outputs + (outputs % 2) }
}

/** The input of linear systems. */
export interface LinearInput {
  /** For one-vs-rest: the extra weight of each class's own rows. Undefined if all rows count the same. */
  readonly classWeights?: ArrayLike<number> | undefined
}

/** The arrays that a worker needs besides its rows to fit a linear model. */
export type DesignMemory = ReturnType<typeof layOutDesign>

/** Number of rows that are processed at a time. */
const blockRows = 256

/** @param hasProducts - Whether the caller needs a Gram matrix */
export function layOutDesign(shape: RoleShape, allocate: Allocate, hasProducts: boolean) {
  const { width: d } = shape
  const { lanes } = outputsOf(shape)
  const size = hasProducts ? Math.min(d, mostProducts) + 1 : 0
  return {
    /** Values or class numbers of a block. */
    targets: allocate('float64', blockRows, 'targets'),
    scores: allocate('float64', blockRows * lanes, 'scores'),
    curvatures: allocate('float64', blockRows * lanes, 'curvatures'),
    /** A copy of rows that kernels cannot read in place, and the weights of a block. */
    block: allocate('float64', shape.isSparse ? 0 : blockRows * d, 'block of rows'),
    weights: allocate('float64', blockRows, 'weights of a block'),
    /** Factors for the row weights; see {@link LinearInput}. */
    classWeights: allocate('float64', lanes, 'weights of classes'),
    /** Per output: the offset of the scores, and the sum of the loss derivatives. */
    offsets: allocate('float64', lanes, 'offsets'),
    sums: allocate('float64', lanes, 'sums of slopes'),
    /** The value subtracted from each column: its mean, or, for products only, the origin of {@link FarColumns}. */
    means: allocate('float64', d, 'means'),
    /** Σ h·x² of every column. */
    squares: allocate('float64', d, 'squares'),
    /** The position of each column in the Gram matrix. For dense rows, the column at each position. */
    places: allocate('int32', d, 'places of columns'),
    products: allocate('float64', size * size, 'products'),
    factor: allocate('float64', size * size, 'factor'),
    productSums: allocate('float64', size, 'sums of products'),
    scratch: allocate('uint8', Math.max(gramScratchBytes(size), 16 * size), 'kernel scratch'),
  }
}

/**
 * The design matrix of a linear model: one worker's rows. Weights are `[d + 1, lanes]`. Their last row is the intercept for centred rows,
 * so that a column far from 0, such as timestamps, keeps its precision.
 */
export interface Design {
  readonly kernels: LinearKernels
  /** Set if the rows are not centred and some columns are far from 0. `products` are then relative to its origin. */
  readonly farColumns: FarColumns | undefined
  /** Sum of the weights of all rows. */
  readonly weight: number
  /**
   * Adds the loss derivatives times the rows to `gradient` `[d + 1, lanes]`.
   * @param bends - If given, receives the second derivatives, `[own rows, lanes]`
   * @returns the sum of the losses
   */
  evaluate(shape: LossShape, w: F64, gradient: F64, bends?: F64): number
  /**
   * Takes one step of adaptive online learning for each row, in their stored order. Unlike in the other methods, the last row of the
   * weights is the intercept for rows that are not centred.
   * @returns the sum of the losses, each measured before the step of its row
   */
  adapt(shape: LossShape, learner: OnlineLearner): number
  /** Converts the intercepts of `adapt` to those of the other methods, in place. */
  centre(w: F64): void
  /** Adds the Hessian of the losses times `v` to `into` `[d + 1, lanes]`. @param bends - The second derivatives from `evaluate` */
  addBent(bends: F64, v: F64, into: F64): void
  /** The weight of each row. */
  readonly weights: CurvatureOf
  /** Σ h·x² of every column, h by {@link CurvatureOf}. */
  squares(curvatureOf: CurvatureOf, into: F64): void
  /**
   * Writes Σ h·[x, 1][x, 1]ᵀ for the ascending `columns` to the upper triangle of `memory.products` `[size, size]`.
   * The caller must sum it over the workers and pass it to `centred`.
   * @returns size
   */
  products(curvatureOf: CurvatureOf, columns: ArrayLike<number>): number
  /** Centres the summed products of sparse rows. Those of dense rows are centred already. */
  centred(products: F64, columns: ArrayLike<number>): void
  /** The second derivative of each row's loss for output k at `w`. */
  curvaturesAt(shape: LossShape, w: F64, k: number): CurvatureOf
  /** Converts weights to coefficients `[outputs, d]` and intercepts. */
  model(w: F64): { readonly coef: F64; readonly intercept: F64 }
}

/** Writes h for rows [start, end), which are numbered among all rows. */
export type CurvatureOf = (start: number, end: number, into: F64) => void

/** @param isCentred - Whether to subtract the means. Pass false if there is no intercept, or if it is penalised. */
export function* openDesign(
  site: Site<DesignMemory, Site['options'], LinearInput>,
  isCentred: boolean,
  hasIntercept: boolean,
): Task<Design> {
  const { data, range, blocks, width: d, memory } = site
  const { outputs, lanes } = outputsOf(site)
  const { targets, scores, curvatures, offsets, sums, means, scratch } = memory
  const kernels = linearKernels(Segment.of(scores) as Segment)
  const weight = blocks.reduce((sum, block) => sum + block.weight, 0)
  const visible = visibleRows(data)
  const { features, sparse, scale, shift } = visible
  const ofClasses = site.input.classWeights
  const classWeights = ofClasses && memory.classWeights
  classWeights?.set(ofClasses!)

  const inPlace = rowsInPlace(visible)
  const copied: DesignRows = { values: memory.block, width: d }
  /** Returns rows that kernels can read, and the index of the first one. */
  const read = (start: number, end: number): readonly [DesignRows, number] => {
    const place = placeOf(data, start, end, range.end)
    if (inPlace) return [inPlace, place]
    copyFloats(features.subarray(place * d, (place + end - start) * d), scale, shift, memory.block)
    return [copied, 0]
  }
  const eachBlock = (visit: (rows: DesignRows, at: number, start: number, count: number) => void): void => {
    for (let start = range.start; start < range.end; start += blockRows) {
      const end = Math.min(range.end, start + blockRows)
      const [rows, at] = read(start, end)
      visit(rows, at, start, end - start)
    }
  }
  const weightsOf: CurvatureOf = (start, end, into) => {
    if (data.weight) into.set(data.weight.subarray(start, end))
    else into.fill(1, 0, end - start)
  }
  const setOffsets = (w: F64): void => {
    offsets.set(w.subarray(d * lanes, (d + 1) * lanes))
    if (isCentred) for (let j = 0, at = 0; j < d; j++) for (let k = 0; k < lanes; k++, at++) offsets[k] -= means[j] * w[at]
  }
  const scoredRows = (start: number, count: number, wanted?: F64): ScoredRows => {
    const place = placeOf(data, start, start + count)
    targets.set(visible.targets.subarray(place, place + count))
    return { scores, offsets, sums, targets, weights: data.weight?.subarray(start, start + count), classWeights, curvatures: wanted }
  }
  const slopesOf = (shape: LossShape, w: F64, rows: DesignRows, at: number, start: number, count: number, wanted?: F64): number => {
    kernels.scores(rows, at, at + count, w, lanes, scores)
    return kernels.slopes(shape, scoredRows(start, count, wanted), count, lanes, outputs)
  }

  const bendsOf = (bends: F64, start: number, count: number): F64 =>
    bends.subarray((start - range.start) * lanes, (start - range.start + count) * lanes)
  /** Adds the terms that all rows have in common: the subtracted means, and the intercept. */
  const addSums = (into: F64): void => {
    if (isCentred) for (let j = 0, at = 0; j < d; j++) for (let k = 0; k < lanes; k++, at++) into[at] -= means[j] * sums[k]
    for (let k = 0; k < lanes; k++) into[d * lanes + k] += sums[k]
  }

  if (isCentred) {
    eachBlock((rows, at, start, count) => {
      weightsOf(start, start + count, memory.weights)
      kernels.addSlopes(rows, at, at + count, memory.weights, 1, means)
    })
    yield* site.sum(means)
    for (let j = 0; j < d; j++) means[j] /= weight
  }

  const farColumns = !isCentred && memory.products.length >= (d + 1) ** 2 ? yield* findFarColumns(site, hasIntercept) : undefined
  if (farColumns) means.set(farColumns.origin)

  return {
    kernels,
    farColumns,
    weight,
    weights: weightsOf,
    evaluate(shape, w, gradient, bends) {
      let loss = 0
      sums.fill(0)
      setOffsets(w)
      eachBlock((rows, at, start, count) => {
        loss += slopesOf(shape, w, rows, at, start, count, bends && bendsOf(bends, start, count))
        kernels.addSlopes(rows, at, at + count, scores, lanes, gradient)
      })
      addSums(gradient)
      return loss
    },
    adapt(shape, learner) {
      let loss = 0
      eachBlock((rows, at, start, count) => {
        loss += kernels.adapt(shape, rows, at, at + count, scoredRows(start, count), lanes, outputs, learner)
      })
      return loss
    },
    centre(w) {
      if (isCentred) for (let j = 0, at = 0; j < d; j++) for (let k = 0; k < lanes; k++, at++) w[d * lanes + k] += means[j] * w[at]
    },
    addBent(bends, v, into) {
      sums.fill(0)
      setOffsets(v)
      eachBlock((rows, at, start, count) =>
        kernels.addBent(rows, at, at + count, bendsOf(bends, start, count), v, lanes, { into, offsets, sums, scratch: scores }),
      )
      addSums(into)
    },
    curvaturesAt(shape, w, k) {
      setOffsets(w)
      return (start, end, into) => {
        const [rows, at] = read(start, end)
        slopesOf(shape, w, rows, at, start, end - start, curvatures)
        for (let i = 0, from = k; i < end - start; i++, from += lanes) into[i] = curvatures[from]
      }
    },
    squares(curvatureOf, into) {
      eachBlock((rows, at, start, count) => {
        curvatureOf(start, start + count, memory.weights)
        kernels.addSquares(rows, at, at + count, memory.weights, into)
      })
    },
    products(curvatureOf, columns) {
      const size = columns.length + 1
      const products = memory.products.subarray(0, size * size)
      products.fill(0)
      if (sparse) {
        memory.places.fill(-1)
        for (let place = 0; place < columns.length; place++) memory.places[columns[place]] = place
        const spare = new Float64Array(scratch.buffer, scratch.byteOffset, 2 * size)
        eachBlock((rows, at, start, count) => {
          curvatureOf(start, start + count, memory.weights)
          kernels.addProducts(rows, at, at + count, memory.weights, memory.places, size, products, spare)
        })
        return size
      }
      const { block, weights } = memory
      const [{ weighRows }, addresses] = [exportsOn(block), addressesOf(memory.places, means, weights, block)]
      memory.places.set(columns)
      for (let start = range.start; start < range.end; start += blockRows) {
        const end = Math.min(range.end, start + blockRows)
        curvatureOf(start, end, weights)
        const [{ values }, at] = read(start, end)
        const bytes = values.BYTES_PER_ELEMENT
        const filled = weighRows(values.byteOffset + at * d * bytes, bytes, d, end - start, columns.length, ...addresses)
        site.kernels.gram(block, weights, 0, filled, columns.length, products, memory.productSums, scratch)
      }
      return size
    },
    centred(products, columns) {
      if (!(sparse && isCentred)) return
      const size = columns.length + 1
      const last = size - 1
      const sum = products[last * size + last]
      const ofColumn = (i: number): number => products[i * size + last]
      for (let i = 0; i < last; i++) {
        const mean = means[columns[i]]
        for (let j = i; j < last; j++) {
          const other = means[columns[j]]
          products[i * size + j] += sum * mean * other - ofColumn(i) * other - ofColumn(j) * mean
        }
      }
      for (let i = 0; i < last; i++) products[i * size + last] -= sum * means[columns[i]]
    },
    model(w) {
      setOffsets(w)
      const coef = new Float64Array(outputs * d)
      for (let k = 0; k < outputs; k++) for (let j = 0; j < d; j++) coef[k * d + j] = w[j * lanes + k]
      return { coef, intercept: offsets.slice(0, outputs) }
    },
  }
}
