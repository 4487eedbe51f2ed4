import { gramScratchBytes } from '../../kernels/scratch.ts'
import { type DesignRows, type LinearKernels, type LossShape, linearKernels } from '../../kernels/linear.ts'
import type { F64, I32, U8 } from '../../memory/dtype.ts'
import { Segment } from '../../memory/segment.ts'
import type { Allocate } from '../../train/buffers/buffers.ts'
import type { RoleShape, Site, Task } from '../../train/roles/role.ts'
import { placeOf, visibleRows } from '../../train/rows/row-window.ts'
import { copyFloats, rowsInPlace } from '../float-rows.ts'
import { type FarColumns, findFarColumns } from './far-columns.ts'

/** Most columns of which all products are summed at once. */
export const mostProducts = 1024

/** Outputs of a linear model of so many classes, and the room of each row for them: one, or an even number. */
export function outputsOf({ classes }: Pick<RoleShape, 'classes'>): { readonly outputs: number; readonly lanes: number } {
  const outputs = classes > 2 ? classes : 1
  return { outputs, lanes: outputs === 1 ? 1 : outputs + (outputs % 2) }
}

/** Where each class stands against all others: how much more its own rows count for it. Undefined where all count alike. */
export function classWeightsOf(options: Readonly<Record<string, unknown>>): ArrayLike<number> | undefined {
  return options['classWeights'] as ArrayLike<number> | undefined
}

/** What a rank keeps beside its rows to learn a linear model of them. */
export interface DesignMemory {
  /** Values or class numbers of a block. */
  readonly targets: F64
  readonly scores: F64
  readonly curvatures: F64
  /** Rows that kernels cannot read where they lie; and weights of a block. */
  readonly block: F64
  readonly weights: F64
  /** Factors of the weights of rows, see `classWeightsOf`. */
  readonly classWeights: F64
  /** By output: what is added to the scores, and the sum of the slopes. */
  readonly offsets: F64
  readonly sums: F64
  /** What is taken off every column: its mean, or the origin of {@link FarColumns} for products alone. */
  readonly means: F64
  /** Σ h·x² of every column. */
  readonly squares: F64
  /** Of the columns whose products are summed. */
  readonly places: I32
  readonly products: F64
  readonly factor: F64
  readonly productSums: F64
  readonly scratch: U8
}

/** Rows that are worked on at a time. */
const blockRows = 256

/** @param hasProducts - Products of columns will be asked for */
export function layOutDesign(shape: RoleShape, allocate: Allocate, hasProducts: boolean): DesignMemory {
  const { width: d } = shape
  const { lanes } = outputsOf(shape)
  const size = hasProducts ? Math.min(d, mostProducts) + 1 : 0
  return {
    targets: allocate('float64', blockRows, 'targets'),
    scores: allocate('float64', blockRows * lanes, 'scores'),
    curvatures: allocate('float64', blockRows * lanes, 'curvatures'),
    block: allocate('float64', shape.isSparse ? 0 : blockRows * d, 'block of rows'),
    weights: allocate('float64', blockRows, 'weights of a block'),
    classWeights: allocate('float64', lanes, 'weights of classes'),
    offsets: allocate('float64', lanes, 'offsets'),
    sums: allocate('float64', lanes, 'sums of slopes'),
    means: allocate('float64', d, 'means'),
    squares: allocate('float64', d, 'squares'),
    places: allocate('int32', d, 'places of columns'),
    products: allocate('float64', size * size, 'products'),
    factor: allocate('float64', size * size, 'factor'),
    productSums: allocate('float64', size, 'sums of products'),
    scratch: allocate('uint8', Math.max(gramScratchBytes(size), 16 * size), 'kernel scratch'),
  }
}

/**
 * The rows of a rank, of which a linear model is learned. Weights are `[d + 1, lanes]`; the last row is the intercept of rows less the means of their columns, so that a column
 * far from 0, such as time stamps, keeps its digits.
 */
export interface Design {
  readonly kernels: LinearKernels
  /** If means are not taken off, and columns are far from 0: `products` are those of rows less its origin. */
  readonly farColumns: FarColumns | undefined
  /** Sum of the weights of all rows. */
  readonly weight: number
  /**
   * Adds slopes times rows to `gradient` `[d + 1, lanes]`.
   * @param bends - `[own rows, lanes]`: gets the curvatures, where they are wanted
   * @returns the sum of the losses
   */
  evaluate(shape: LossShape, w: F64, gradient: F64, bends?: F64): number
  /** Adds the curvature of the losses times a direction `v` to `into` `[d + 1, lanes]`. @param bends - As `evaluate` left them */
  addBent(bends: F64, v: F64, into: F64): void
  /** What each row counts. */
  readonly weights: CurvatureOf
  /** Σ h·x² of every column, h by {@link CurvatureOf}. */
  squares(curvatureOf: CurvatureOf, into: F64): void
  /**
   * Σ h·[x, 1][x, 1]ᵀ of some columns, rising: upper triangle of `memory.products` `[size, size]`, still to be summed over ranks and given to `centred`.
   * @returns size
   */
  products(curvatureOf: CurvatureOf, columns: ArrayLike<number>): number
  /** Takes the means off products that were summed of sparse rows. */
  centred(products: F64, columns: ArrayLike<number>): void
  /** Curvature of the loss of output k at `w`, row by row. */
  curvaturesAt(shape: LossShape, w: F64, k: number): CurvatureOf
  /** Coefficients `[outputs, d]` and intercepts of weights. */
  model(w: F64): { readonly coef: F64; readonly intercept: F64 }
}

/** Writes h of rows [start, end), by their place among all rows. */
export type CurvatureOf = (start: number, end: number, into: F64) => void

/** @param isCentred - Means are taken off: not without an intercept, nor where it is penalised */
export function* openDesign(site: Site<DesignMemory>, isCentred: boolean, hasIntercept: boolean): Task<Design> {
  const { data, range, blocks, width: d, memory } = site
  const { outputs, lanes } = outputsOf(site)
  const { targets, scores, curvatures, offsets, sums, means, scratch } = memory
  const kernels = linearKernels(Segment.of(scores) as Segment)
  const weight = blocks.reduce((sum, block) => sum + block.weight, 0)
  const visible = visibleRows(data)
  const { features, sparse, scale, shift } = visible
  const ofClasses = classWeightsOf(site.options)
  const classWeights = ofClasses && memory.classWeights
  classWeights?.set(ofClasses!)

  const inPlace = rowsInPlace(visible)
  const copied: DesignRows = { values: memory.block, width: d }
  /** Rows that kernels can read, and where they begin. */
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
  const slopesOf = (shape: LossShape, w: F64, rows: DesignRows, at: number, start: number, count: number, wanted?: F64): number => {
    kernels.scores(rows, at, at + count, w, lanes, scores)
    const place = placeOf(data, start, start + count)
    targets.set(visible.targets.subarray(place, place + count))
    return kernels.slopes(
      shape,
      {
        scores,
        offsets,
        sums,
        targets,
        weights: data.weight?.subarray(start, start + count),
        classWeights,
        curvatures: wanted,
      },
      count,
      lanes,
      outputs,
    )
  }

  const bendsOf = (bends: F64, start: number, count: number): F64 =>
    bends.subarray((start - range.start) * lanes, (start - range.start + count) * lanes)
  /** What all rows have in common: the means that are taken off, and the intercept. */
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
      for (let start = range.start; start < range.end; start += blockRows) {
        const end = Math.min(range.end, start + blockRows)
        curvatureOf(start, end, weights)
        const place = placeOf(data, start, end, range.end)
        let filled = 0
        for (let row = start; row < end; row++) {
          const root = Math.sqrt(weights[row - start])
          if (root === 0) continue
          const first = (place + row - start) * d
          // What is read lies behind what is written.
          for (let i = 0, at = filled * columns.length; i < columns.length; i++, at++) {
            const j = columns[i]
            block[at] = root * (features[first + j] * scale + shift - means[j])
          }
          weights[filled++] = root
        }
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
