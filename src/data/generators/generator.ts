import type { Task } from '../registry/task.ts'

/** Parameters of a generated dataset. Each generator has its own defaults, and rejects parameters that it would ignore. */
export interface GeneratorParameters {
  /** Number of features, d. */
  readonly dims: number
  /** Number of classes or clusters, K (0 for regression). */
  readonly classes: number
  /** Number of distinct values in a categorical field, C (0 if there is no such field). */
  readonly values: number
  /** Standard deviation of the noise, or the probability that a bit flips. */
  readonly noise: number
  /** An integer below 2³². */
  readonly seed: number
}

/** The parameters that a user may set, with their ranges. */
export type GeneratorLimits = { readonly [K in 'dims' | 'classes' | 'noise' | 'values']?: { readonly min: number; readonly max: number } }

/** A published synthetic problem. generators.slow.test.ts checks the same contract for every generator. */
export interface Generator {
  readonly id: string
  readonly title: string
  readonly task: Task
  /** Default parameters (`values` defaults to 0). A parameter without an entry in `limits` cannot be changed. */
  readonly defaults: Omit<GeneratorParameters, 'seed' | 'values'> & Partial<Pick<GeneratorParameters, 'values'>>
  readonly limits: GeneratorLimits
  /** Default number of training rows. */
  readonly rows: number
  /** Default number of test rows (default: 20000). */
  readonly testRows?: number
  /** Shape of a row, with `dims` values in total (default: `[dims]`). */
  readonly rowShape?: readonly number[]
  /** Whether the features are ids, which are stored as int32. */
  readonly ids?: boolean
  /** Number of targets per row (default: 1, which gives the shape `[rows]`). */
  readonly targetWidth?: number
  /**
   * Precomputes the values that all rows share, and returns a function that generates one row. That function writes `dims` unrounded
   * features to `into` and returns the target. If a row has several targets, it writes them to `targets`. A row depends only on the seed
   * and its row number.
   */
  prepare(parameters: GeneratorParameters): (row: number, into: Float64Array, targets: Float64Array) => number
}
