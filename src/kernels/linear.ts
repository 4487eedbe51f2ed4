/**
 * Kernels of linear models: the typed face of assembly/linear.ts and assembly/slopes.ts on one segment.
 * @packageDocumentation
 */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { exportsFor } from './load.ts'

/** Rows `[n, width]`; with `starts` and `columns` sparse ones, of which `values` has the entries. */
export interface DesignRows {
  readonly values: Float32Array | Float64Array
  readonly width: number
  readonly starts?: Int32Array
  readonly columns?: Int32Array
}

/** Losses of a score z: of values y, ½(z − y)² or what lies further off than ε, or its square; of classes, 1 against 0 or each against all others. */
export const losses = ['squared', 'logistic', 'softmax', 'squaredHinge', 'hinge', 'squaredEpsilon', 'epsilon'] as const
export type LinearLoss = (typeof losses)[number]

/** A loss and what shapes it. */
export interface LossShape {
  readonly loss: LinearLoss
  /** ε of the losses that have one. */
  readonly epsilon: number
  /** Where `hinge` and `epsilon` bend they are a parabola, so wide: their slopes have no jumps. */
  readonly bend: number
}

/** Scores of rows, and what their loss depends on. */
export interface ScoredRows {
  /** `[count, lanes]`: become the slopes. */
  readonly scores: Float64Array
  /** `[lanes]`, added to the scores of every row. */
  readonly offsets: Float64Array
  /** `[lanes]`, to which the slopes are added. */
  readonly sums: Float64Array
  /** Values or class numbers, `[count]`. */
  readonly targets: Float64Array
  readonly weights: Float64Array | undefined
  /** `[outputs]`, for one-vs-rest: the factor for the weights of the rows of each class. */
  readonly classWeights?: Float64Array | undefined
  /** Like `scores`: become the curvatures, where they are wanted. */
  readonly curvatures?: Float64Array | undefined
}

/** Where {@link LinearKernels.addBent} works: `into` `[width, lanes]`, the others `[lanes]`. */
export interface Bent {
  readonly into: Float64Array
  readonly offsets: Float64Array
  readonly sums: Float64Array
  readonly scratch: Float64Array
}

/** What linear models are learned with. Weights are `[width, lanes]`: one output, or an even number with an empty one. */
export interface LinearKernels {
  /** scores[i, :] = xᵢ·w for rows [start, end). */
  scores(rows: DesignRows, start: number, end: number, w: Float64Array, lanes: number, scores: Float64Array): void
  /** into += Σ xᵢ·r[i, :]ᵀ over rows [start, end). */
  addSlopes(rows: DesignRows, start: number, end: number, r: Float64Array, lanes: number, into: Float64Array): void
  /** into += Σ xᵢ·tᵢᵀ over rows [start, end), tᵢ = hᵢ·(xᵢ·v + offsets), of which `sums` gets the sum. @param h - `[end − start, lanes]` */
  addBent(rows: DesignRows, start: number, end: number, h: Float64Array, v: Float64Array, lanes: number, bent: Bent): void
  /** into[j] += Σ hᵢ·xᵢⱼ² over rows [start, end). */
  addSquares(rows: DesignRows, start: number, end: number, h: Float64Array, into: Float64Array): void
  /**
   * Adds the upper triangle of Σ hᵢ·[xᵢ, 1][xᵢ, 1]ᵀ over sparse rows [start, end) to `gram` `[size, size]`.
   * @param places - Of each column in `gram`, rising, −1 for those that are left out
   * @param scratch - At least 2·size elements
   */
  addProducts(
    rows: DesignRows,
    start: number,
    end: number,
    h: Float64Array,
    places: Int32Array,
    size: number,
    gram: Float64Array,
    scratch: Float64Array,
  ): void
  /** Slopes of a loss in place of the scores, times the weights of the rows. @returns the sum of the losses */
  slopes(shape: LossShape, rows: ScoredRows, count: number, lanes: number, outputs: number): number
  /**
   * The upper factor of a symmetric `[n, n]` matrix in place of its upper triangle.
   * @param least - Share of its diagonal that a pivot must keep: the unknown of another is 0
   * @param scratch - At least n elements
   * @returns the first row that depends on those before it, or −1
   */
  factor(matrix: Float64Array, n: number, least: number, scratch: Float64Array): number
  /** The solution in place of b `[n, lanes]`. @param scratch - At least `lanes` elements */
  solve(factor: Float64Array, n: number, b: Float64Array, lanes: number, scratch: Float64Array): void
}

type Address = number
type OfRows = (starts: Address, columns: Address, values: Address, d: number, start: number, end: number, ...rest: number[]) => void
type OfSparse = (starts: Address, columns: Address, values: Address, start: number, end: number, ...rest: number[]) => void
interface LinearExports {
  readonly linearScoresFloat32: OfRows
  readonly linearScoresFloat64: OfRows
  readonly addSlopesFloat32: OfRows
  readonly addSlopesFloat64: OfRows
  readonly addBentFloat32: OfRows
  readonly addBentFloat64: OfRows
  readonly addSquaresFloat32: OfRows
  readonly addSquaresFloat64: OfRows
  readonly addProductsFloat32: OfSparse
  readonly addProductsFloat64: OfSparse
  linearSlopes(
    kind: number,
    scores: Address,
    offsets: Address,
    sums: Address,
    lanes: number,
    outputs: number,
    targets: Address,
    weights: Address,
    classWeights: Address,
    count: number,
    curvatures: Address,
    epsilon: number,
    bend: number,
  ): number
  factorUpper(matrix: Address, n: number, least: number, diagonal: Address): number
  solveUpper(factor: Address, n: number, b: Address, lanes: number, scratch: Address): void
}

/** The kernels on `segment`, in which every array must lie. */
export function linearKernels(segment: Segment): LinearKernels {
  const wasm = exportsFor(segment) as unknown as LinearExports
  const kindOf = ({ values }: DesignRows) => (values instanceof Float32Array ? 'Float32' : 'Float64')
  const ofRows = (
    name: 'linearScores' | 'addSlopes' | 'addBent' | 'addSquares',
    rows: DesignRows,
    start: number,
    end: number,
    ...rest: number[]
  ) =>
    wasm[`${name}${kindOf(rows)}`](
      rows.starts?.byteOffset ?? 0,
      rows.columns?.byteOffset ?? 0,
      rows.values.byteOffset,
      rows.width,
      start,
      end,
      ...rest,
    )
  return {
    scores(rows, start, end, w, lanes, scores) {
      requireRoom('scores', 'w', w, rows.width * lanes)
      requireRoom('scores', 'scores', scores, (end - start) * lanes)
      ofRows('linearScores', rows, start, end, w.byteOffset, lanes, scores.byteOffset)
    },
    addSlopes(rows, start, end, r, lanes, into) {
      requireRoom('addSlopes', 'r', r, (end - start) * lanes)
      requireRoom('addSlopes', 'into', into, rows.width * lanes)
      ofRows('addSlopes', rows, start, end, r.byteOffset, lanes, into.byteOffset)
    },
    addBent(rows, start, end, h, v, lanes, { into, offsets, sums, scratch }) {
      requireRoom('addBent', 'h', h, (end - start) * lanes)
      requireRoom('addBent', 'v', v, rows.width * lanes)
      requireRoom('addBent', 'into', into, rows.width * lanes)
      requireRoom('addBent', 'scratch', scratch, lanes)
      const places = [h.byteOffset, v.byteOffset, lanes, offsets.byteOffset, sums.byteOffset, scratch.byteOffset, into.byteOffset]
      ofRows('addBent', rows, start, end, ...places)
    },
    addSquares(rows, start, end, h, into) {
      requireRoom('addSquares', 'h', h, end - start)
      requireRoom('addSquares', 'into', into, rows.width)
      ofRows('addSquares', rows, start, end, h.byteOffset, into.byteOffset)
    },
    addProducts(rows, start, end, h, places, size, gram, scratch) {
      const { starts, columns, values } = rows
      requireRoom('addProducts', 'h', h, end - start)
      requireRoom('addProducts', 'gram', gram, size * size)
      requireRoom('addProducts', 'scratch', scratch, 2 * size)
      wasm[`addProducts${kindOf(rows)}`](
        starts!.byteOffset,
        columns!.byteOffset,
        values.byteOffset,
        start,
        end,
        h.byteOffset,
        places.byteOffset,
        size,
        gram.byteOffset,
        scratch.byteOffset,
      )
    },
    slopes({ loss, epsilon, bend }, { scores, offsets, sums, targets, weights, classWeights, curvatures }, count, lanes, outputs) {
      requireRoom('slopes', 'scores', scores, count * lanes)
      requireRoom('slopes', 'targets', targets, count)
      return wasm.linearSlopes(
        losses.indexOf(loss),
        scores.byteOffset,
        offsets.byteOffset,
        sums.byteOffset,
        lanes,
        outputs,
        targets.byteOffset,
        weights?.byteOffset ?? 0,
        classWeights?.byteOffset ?? 0,
        count,
        curvatures?.byteOffset ?? 0,
        epsilon,
        bend,
      )
    },
    factor(matrix, n, least, scratch) {
      requireRoom('factor', 'matrix', matrix, n * n)
      requireRoom('factor', 'scratch', scratch, n)
      return wasm.factorUpper(matrix.byteOffset, n, least, scratch.byteOffset)
    },
    solve(factor, n, b, lanes, scratch) {
      requireRoom('solve', 'b', b, n * lanes)
      requireRoom('solve', 'scratch', scratch, lanes)
      wasm.solveUpper(factor.byteOffset, n, b.byteOffset, lanes, scratch.byteOffset)
    },
  }
}
