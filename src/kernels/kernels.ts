/**
 * The hot loops, one instance per (thread, segment): `kernelsFor(segment)`. Every array that is passed must lie in that segment
 * (`Segment.of`), because a kernel works on byte offsets. Each has a plain twin (`plainKernels`, for arrays on the heap) and a property
 * test between the two. Lengths are checked once a call (`ShapeError`), values never (but the row numbers of `addRows`).
 *
 * Rounding: the element-wise kernels and updates round every float32 operation to float32, so that both twins give the same bits; sums, dot
 * products, `lloyd` and `gram` accumulate in float64, in an order of their own.
 * @packageDocumentation
 */
import type { ReduceOp } from '../memory/dtype.ts'
import type { NumericArray } from '../memory/dtype.ts'

/** Rows of a data set, as their reader or their owner stored them. Kernels read float32 and bytes; others, and scaled float32, are read by plain loops, which take longer. */
export type Rows = Float32Array | Uint8Array | Float64Array | Int32Array

/** What does not change about rows [start, end) from pass to pass. */
export interface RowSurvey {
  readonly start: number
  readonly end: number
  /** Elements of a row. */
  readonly d: number
  /** |x|² of each row, and which of its blocks are not all zeros. */
  readonly records: Uint8Array
  /** Σ|x|² over the rows, in units of the stored values. */
  readonly squares: number
  /** Set it if `records` was overwritten. `lloyd` then surveys the rows that it scores again (default: false). */
  readonly isStale?: boolean
}

/**
 * RMSProp: square = ρ·square + (1 − ρ)·d², d = g + decay·w; average likewise of d; variance = square, less average² where it is centred;
 * step = d / (√(variance + epsilonInside) + epsilonOutside); with momentum velocity = momentum·velocity + step; w -= learningRate·step.
 */
export interface RmspropConstants {
  readonly learningRate: number
  readonly rho: number
  readonly epsilonInside: number
  readonly epsilonOutside: number
  readonly momentum: number
  readonly decay: number
}

/** What spares a pass of `lloyd` to look at every row again. Labels are −1 before the first. */
export interface KeptMargins {
  /** How much farther the second centre is than a row's own, at least: `[end − start]`. */
  readonly margins: Float32Array
  /** `[k]`: the most that the margin of a row of this centre has lost since, by the moves of its own and of any other centre. */
  readonly losses: Float32Array
  /** Rows that have got another centre, when the pass has ended. */
  changed: number
}

/** SIMD kernels over the arrays of one segment. */
export interface Kernels {
  /**
   * into[i] = a[i] (op) b[i]; `into` may be `a` or `b`. float32, float64, int32, all of one kind and length.
   * max and min are those of `Math.max`: a NaN on either side gives NaN, and −0 < +0. int32 sums wrap.
   */
  reduce(op: ReduceOp, a: NumericArray, b: NumericArray, into: NumericArray): void
  /** a[i] = b[i] = a[i] (op) b[i]: two ranks' all-reduce in one pass over the memory. */
  reduceBoth(op: ReduceOp, a: NumericArray, b: NumericArray): void
  /** into = from, of one kind; they may overlap. */
  copy(from: NumericArray, into: NumericArray): void
  /** array[i] = value. */
  fill(array: NumericArray, value: number): void
  /** y += alpha * x. */
  axpy(alpha: number, x: Float32Array | Float64Array, y: Float32Array | Float64Array): void
  /** x *= alpha. */
  scale(alpha: number, x: Float32Array | Float64Array): void
  /** Σ x·y, accumulated in float64. */
  dot(x: Float32Array | Float64Array, y: Float32Array | Float64Array): number
  /** Σ x, accumulated in float64. */
  sum(x: Float32Array | Float64Array): number
  /** Largest element as `Math.max` has it: NaN if there is one, −∞ of an empty array. */
  max(x: Float32Array | Float64Array): number

  /** w -= learningRate·(g + decay·w). */
  sgd(w: Float32Array, g: Float32Array, learningRate: number, decay: number): void
  /** v = momentum·v + g + decay·w; w -= learningRate·v (nesterov: w -= learningRate·(g + decay·w + momentum·v)). PyTorch's form. */
  momentum(
    w: Float32Array,
    g: Float32Array,
    v: Float32Array,
    learningRate: number,
    momentum: number,
    decay: number,
    nesterov: boolean,
  ): void
  /** Adam (Kingma & Ba 2015, Algorithm 1), step counted from 1; decay is added to g, or decoupled (AdamW) when `decoupled`. */
  adam(
    w: Float32Array,
    g: Float32Array,
    m: Float32Array,
    v: Float32Array,
    learningRate: number,
    beta1: number,
    beta2: number,
    epsilon: number,
    step: number,
    decay: number,
    decoupled: boolean,
  ): void
  /** The moments of Adam; g becomes its direction with decoupled decay, m̂ / (√v̂ + epsilon) + decay·w: what LAMB scales layer by layer. */
  adamDirection(
    w: Float32Array,
    g: Float32Array,
    m: Float32Array,
    v: Float32Array,
    beta1: number,
    beta2: number,
    epsilon: number,
    step: number,
    decay: number,
  ): void
  /** a += d²; w -= learningRate·d / (√a + epsilon), d = g + decay·w (Duchi, Hazan, Singer 2011, in PyTorch's form). */
  adagrad(w: Float32Array, g: Float32Array, a: Float32Array, learningRate: number, epsilon: number, decay: number): void
  /** RMSProp in its published variants; see {@link RmspropConstants}. `average` makes it centred, `velocity` adds momentum. */
  rmsprop(
    w: Float32Array,
    g: Float32Array,
    square: Float32Array,
    average: Float32Array | undefined,
    velocity: Float32Array | undefined,
    constants: RmspropConstants,
  ): void
  /**
   * into[rows[i], :] += values[i, :], in order: the gradient of a table from the gradients of its uses; numbers may repeat.
   * @param values - `[rows.length, width]`
   * @param into - `[…, width]`
   * @throws {ShapeError} when a number is no row of `into`
   */
  addRows(values: Float32Array, rows: Int32Array, width: number, into: Float32Array): void
  /** into[rows[i], :] = 0; numbers as `addRows` takes them. */
  clearRows(rows: Int32Array, width: number, into: Float32Array): void
  /**
   * `sgd` without decay on the rows that are named; their g becomes 0, so that a number may repeat.
   * @param w - `[…, width]`, as g; numbers as `addRows` takes them
   */
  sgdRows(w: Float32Array, g: Float32Array, rows: Int32Array, width: number, learningRate: number): void
  /** `adagrad` without decay on the rows that are named, as {@link Kernels.sgdRows} does it. */
  adagradRows(
    w: Float32Array,
    g: Float32Array,
    a: Float32Array,
    rows: Int32Array,
    width: number,
    learningRate: number,
    epsilon: number,
  ): void
  /** Elements into [−limit, limit]. */
  clamp(x: Float32Array, limit: number): void
  /** x = eˣ, to the last bits of float32; of numbers below −87 or above 88 what these have. */
  exp(x: Float32Array): void

  /**
   * into[i, :] = (source[rows[i], :] as float32)·scale + shift, `width` elements a row: a shuffled batch, normalised.
   * All in one segment: a data set's own, whose staging buffers lie beside its rows.
   */
  gather(source: Rows, rows: Int32Array, width: number, into: Float32Array, scale: number, shift: number): void
  /** into[i, :] = source[rows[i], :], as many elements a row as `into` has: class numbers, ids. */
  gatherInt32(source: Rows, rows: Int32Array, into: Int32Array): void

  /**
   * Mirrors and moves images in place; what the frame leaves becomes `fill`.
   * @param images - `[n, channels, height, width]`
   * @param shape - `[channels, height, width]`
   * @param moves - `[n, 3]`: mirrored left to right (0 or 1), then rows down, then columns right
   * @param scratch - at least height·width elements; contents do not matter
   */
  flipShift(images: Float32Array, shape: readonly [number, number, number], moves: Int32Array, fill: number, scratch: Float32Array): void

  /**
   * Looks at rows [start, end) once, for any number of passes of `lloyd`.
   * @param rows - `[n, d]`
   * @param records - at least `surveyBytes(end − start, d)` bytes, aligned to 8
   */
  survey(rows: Rows, start: number, end: number, d: number, records: Uint8Array): RowSurvey
  /**
   * One pass of Lloyd's step over the surveyed rows: nearest centre by squared Euclidean distance (ties: lowest index), exactly as float64
   * arithmetic decides it. Adds the rows to `sums` and 1 to `counts` of their centre, writes `labels[i]` of row i (no labels when empty).
   * @param rows - `[n, d]`, a row is value·scale; unchanged since the survey
   * @param centers - `[k, d]`, float64 where float32 would blur the rows
   * @param sums - `[k, d]`
   * @param counts - `[k]`
   * @param scratch - at least `lloydScratchBytes(k, d)` bytes of this thread's own, aligned to 64; contents do not matter
   * @param kept - Of the pass before: sums, counts and labels are still those of it, and are corrected where a row has another centre now:
   *   for rows of about the same length, since one that is much longer takes digits of the sum along
   * @returns Σ of the least squared distances, in float64
   */
  lloyd(
    rows: Rows,
    scale: number,
    survey: RowSurvey,
    centers: Float32Array | Float64Array,
    k: number,
    sums: Float64Array,
    counts: Float64Array,
    labels: Int32Array,
    scratch: Uint8Array,
    kept?: KeptMargins,
  ): number
  /**
   * distances[i − start] = min(distances[i − start], |row i − center|²) for rows [start, end): the D² of k-means++.
   * @param rows - `[n, d]`, a row is value·scale
   * @param center - `[d]`
   * @returns Σ of the distances that are kept
   */
  nearer(
    rows: Rows,
    scale: number,
    start: number,
    end: number,
    center: Float32Array | Float64Array,
    d: number,
    distances: Float64Array,
  ): number
  /**
   * Adds the upper triangle (the rest stays as it is) of Σ [x, y]ᵀ[x, y] over rows [start, end) to gram `[d+1, d+1]`, and Σ [x, y] to
   * sums `[d+1]`, all in float64.
   * @param rows - `[n, d]`
   * @param targets - `[n]`, of the same kind
   * @param scratch - at least `gramScratchBytes(d)` bytes of this thread's own, aligned to 64; contents do not matter
   */
  gram(
    rows: Float32Array | Float64Array,
    targets: Float32Array | Float64Array,
    start: number,
    end: number,
    d: number,
    gram: Float64Array,
    sums: Float64Array,
    scratch: Uint8Array,
  ): void

  /**
   * Philox4x32-10 words: into[n] = word j mod 4 of the block with key (seed, stream) and counter (row mod 2³², row ≫ 32, j ≫ 2, 0), where
   * j = first + n: what `word(seed, stream, row, j)` of rng.ts gives, as int32 bits.
   */
  philox(seed: number, stream: number, row: number, first: number, into: Int32Array): void
  /**
   * Bernoulli mask for dropout: into[b, j] = 1/keepProbability where u < keepProbability, else 0. u comes from word j mod 4 of the block
   * with key (seed, stream) and counter (samples[b], 0, j ≫ 2, step): it depends on the sample, not on the rank or batch that holds it.
   */
  dropoutMask(
    seed: number,
    stream: number,
    step: number,
    samples: Int32Array,
    width: number,
    keepProbability: number,
    into: Float32Array,
  ): void
}
