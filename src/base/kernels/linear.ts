/** Kernels for linear models. This is the typed wrapper of assembly/linear.ts, slopes.ts and adapt-rows.ts. */
import type { Segment } from '../memory/segment.ts'
import { requireRoom } from './checks.ts'
import { addressesOf } from './kernel-memory.ts'
import { exportsFor } from './load.ts'

/** Rows `[n, width]`. With `starts` and `columns` they are sparse, and `values` holds their entries. */
export interface DesignRows {
  readonly values: Float32Array | Float64Array
  readonly width: number
  readonly starts?: Int32Array
  readonly columns?: Int32Array
}

/** The first arguments of every kernel that reads such rows. */
export const rowArguments = ({ starts, columns, values, width }: DesignRows) =>
  [starts?.byteOffset ?? 0, columns?.byteOffset ?? 0, values.byteOffset, width] as const

/** The end of the name of the kernel for such rows. */
export const rowType = ({ values }: DesignRows) => (values instanceof Float32Array ? 'Float32' : 'Float64')

/** The losses of a score z. For values y: ½(z − y)², or the error beyond ε, or its square. For classes: binary or one-vs-rest. */
export const losses = ['squared', 'logistic', 'softmax', 'squaredHinge', 'hinge', 'squaredEpsilon', 'epsilon'] as const
export type LinearLoss = (typeof losses)[number]

/** A loss and its parameters. */
export interface LossShape {
  readonly loss: LinearLoss
  /** ε of the losses that have one. */
  readonly epsilon: number
  /** The width of the parabola that smooths the kink of `hinge` and `epsilon`, so that their slopes are continuous. */
  readonly bend: number
}

/** The scores of some rows, and the other inputs of their loss. */
export interface ScoredRows {
  /** `[count, lanes]`. They are replaced by the slopes. */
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
  /** If given, receives the second derivatives, with the shape of `scores`. */
  readonly curvatures?: Float64Array | undefined
}

/** The arrays of `addBent`. `into` is `[width, lanes]`, and the others are `[lanes]`. */
export interface Bent {
  readonly into: Float64Array
  readonly offsets: Float64Array
  readonly sums: Float64Array
  readonly scratch: Float64Array
}

/** The state and the settings of `adapt`. */
export interface OnlineLearner {
  /** The weights, `[width + 1, lanes]`. The last row has the intercepts. */
  readonly w: Float64Array
  /** G, the sum of the squared gradients of each weight so far, plus a positive start. */
  readonly squares: Float64Array
  /** η */
  readonly rate: number
  /** A typical second derivative of the loss. A step shrinks if it would pass the minimum of a parabola with this curvature. */
  readonly curvature: number
  readonly hasIntercept: boolean
}

export type LinearKernels = ReturnType<typeof linearKernels>

/**
 * Kernels for training linear models on `segment`, which must contain all arrays. Weights are `[width, lanes]`, where `lanes` is the number
 * of outputs padded to 1 or an even number. A slope is the derivative of the loss by a score, and a curvature is its second derivative.
 */
export function linearKernels(segment: Segment) {
  const wasm = exportsFor(segment)
  return {
    /** scores[i, :] = xᵢ·w for rows [start, end). */
    scores(rows: DesignRows, start: number, end: number, w: Float64Array, lanes: number, scores: Float64Array): void {
      requireRoom('scores', 'w', w, rows.width * lanes)
      requireRoom('scores', 'scores', scores, (end - start) * lanes)
      wasm[`linearScores${rowType(rows)}`](...rowArguments(rows), start, end, w.byteOffset, lanes, scores.byteOffset)
    },
    /** into += Σ xᵢ·r[i, :]ᵀ over rows [start, end). */
    addSlopes(rows: DesignRows, start: number, end: number, r: Float64Array, lanes: number, into: Float64Array): void {
      requireRoom('addSlopes', 'r', r, (end - start) * lanes)
      requireRoom('addSlopes', 'into', into, rows.width * lanes)
      wasm[`addSlopes${rowType(rows)}`](...rowArguments(rows), start, end, r.byteOffset, lanes, into.byteOffset)
    },
    /** into += Σ xᵢ·tᵢᵀ and sums += Σ tᵢ over rows [start, end), with tᵢ = hᵢ·(xᵢ·v + offsets). @param h - `[end − start, lanes]` */
    addBent(rows: DesignRows, start: number, end: number, h: Float64Array, v: Float64Array, lanes: number, bent: Bent): void {
      const { into, offsets, sums, scratch } = bent
      requireRoom('addBent', 'h', h, (end - start) * lanes)
      requireRoom('addBent', 'v', v, rows.width * lanes)
      requireRoom('addBent', 'into', into, rows.width * lanes)
      requireRoom('addBent', 'scratch', scratch, lanes)
      const places = addressesOf(offsets, sums, scratch, into)
      wasm[`addBent${rowType(rows)}`](...rowArguments(rows), start, end, h.byteOffset, v.byteOffset, lanes, ...places)
    },
    /** into[j] += Σ hᵢ·xᵢⱼ² over rows [start, end). */
    addSquares(rows: DesignRows, start: number, end: number, h: Float64Array, into: Float64Array): void {
      requireRoom('addSquares', 'h', h, end - start)
      requireRoom('addSquares', 'into', into, rows.width)
      wasm[`addSquares${rowType(rows)}`](...rowArguments(rows), start, end, h.byteOffset, into.byteOffset)
    },
    /**
     * Adds the upper triangle of Σ hᵢ·[xᵢ, 1][xᵢ, 1]ᵀ over sparse rows [start, end) to `gram` `[size, size]`.
     * @param places - The index of each column in `gram`, ascending, or −1 to leave it out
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
    ): void {
      requireRoom('addProducts', 'h', h, end - start)
      requireRoom('addProducts', 'gram', gram, size * size)
      requireRoom('addProducts', 'scratch', scratch, 2 * size)
      const entries = addressesOf(rows.starts, rows.columns, rows.values)
      wasm[`addProducts${rowType(rows)}`](...entries, start, end, ...addressesOf(h, places), size, ...addressesOf(gram, scratch))
    },
    /** Replaces the scores by the slopes of a loss, times the row weights. @returns the sum of the losses */
    slopes({ loss, epsilon, bend }: LossShape, scored: ScoredRows, count: number, lanes: number, outputs: number): number {
      const { scores, offsets, sums, targets, weights, classWeights, curvatures } = scored
      requireRoom('slopes', 'scores', scores, count * lanes)
      requireRoom('slopes', 'targets', targets, count)
      const ofScores = addressesOf(scores, offsets, sums)
      const ofRows = addressesOf(targets, weights, classWeights)
      return wasm.linearSlopes(
        losses.indexOf(loss),
        ...ofScores,
        lanes,
        outputs,
        ...ofRows,
        count,
        curvatures?.byteOffset ?? 0,
        epsilon,
        bend,
      )
    },
    /**
     * Takes the step w ← w − η·g/√G, G ← G + g² for each of the rows [start, end). `scored` has their targets and weights, and its other
     * arrays are scratch. @returns the sum of the losses, each measured before its step
     */
    adapt(
      { loss, epsilon, bend }: LossShape,
      rows: DesignRows,
      start: number,
      end: number,
      scored: ScoredRows,
      lanes: number,
      outputs: number,
      { w, squares, rate, curvature, hasIntercept }: OnlineLearner,
    ): number {
      requireRoom('adapt', 'w', w, (rows.width + 1) * lanes)
      requireRoom('adapt', 'squares', squares, (rows.width + 1) * lanes)
      requireRoom('adapt', 'targets', scored.targets, end - start)
      const places = addressesOf(scored.scores, scored.sums, scored.targets, scored.weights, scored.classWeights, w, squares)
      const settings = [losses.indexOf(loss), epsilon, bend, rate, curvature, Number(hasIntercept)] as const
      return wasm[`adaptRows${rowType(rows)}`](...rowArguments(rows), start, end, ...places, lanes, outputs, ...settings)
    },
    /**
     * Replaces the upper triangle of a symmetric `[n, n]` matrix by its Cholesky factor.
     * @param least - If a pivot falls below this fraction of its diagonal, its unknown becomes 0
     * @param scratch - At least n elements
     * @returns the first row that depends on earlier rows, or −1
     */
    factor(matrix: Float64Array, n: number, least: number, scratch: Float64Array): number {
      requireRoom('factor', 'matrix', matrix, n * n)
      requireRoom('factor', 'scratch', scratch, n)
      return wasm.factorUpper(matrix.byteOffset, n, least, scratch.byteOffset)
    },
    /** Replaces b `[n, lanes]` by the solution. @param scratch - At least `lanes` elements */
    solve(factor: Float64Array, n: number, b: Float64Array, lanes: number, scratch: Float64Array): void {
      requireRoom('solve', 'b', b, n * lanes)
      requireRoom('solve', 'scratch', scratch, lanes)
      wasm.solveUpper(factor.byteOffset, n, b.byteOffset, lanes, scratch.byteOffset)
    },
  }
}
