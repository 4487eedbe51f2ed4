/** The task of every search: fit one model on the training rows of one fold, and score it on the other rows of that fold. */
import type { ModelInput } from '../../../data/preprocessing/automatic.ts'
import type { Dataset } from '../../../data/dataset.ts'
import type { Recipe } from '../../shared/recipe.ts'
import { type Site, type Task, waitFor } from '../../../engine/roles/role.ts'

/** The names of a dataset and its columns. Workers get them in the job, because the rows that they load are only numbers. */
export type RowNames = Pick<Dataset, 'name'> & {
  readonly [Key in 'targetName' | 'classes' | 'featureNames' | 'categories' | 'dates' | 'amounts' | 'declared']?: Dataset[Key] | undefined
} & { readonly foldRule?: 'time' | ArrayLike<unknown> | undefined }

/** How a worker preprocesses the folds for trials with an `input`. */
export interface FoldPreparation {
  /** The memory for the prepared folds of one worker. */
  readonly cacheBytes: number
  /** The positions of the text columns whose embeddings the driver has computed. */
  readonly embedded?: readonly number[] | undefined
  /** The positions of the columns that contain the embeddings. */
  readonly embeddings?: readonly number[]
  /** Whether the preprocessing leaves out the values of single rows and persons (default: false). */
  readonly hidesRows?: boolean
  /** Replaces the automatic preprocessing if the columns must keep their positions. Its output is padded to `width` columns. */
  readonly fixed?: { readonly encoder: Recipe; readonly width: number }
}

/** The settings that all trials of a search share. They are part of its input. */
export interface TrialSetup {
  readonly names?: RowNames
  readonly preparation?: FoldPreparation | undefined
  /** The weight of each row in the fits. */
  readonly weights?: Float64Array | undefined
  /** The number that the caller used for each class, if `y` contained numbers. Metrics such as `f1` treat the class 1 as positive. */
  readonly labels?: readonly number[] | undefined
  /** The training and test rows of each fold, or the number of shuffled folds, which are stratified for classes (default: 5). */
  readonly folds?: number | readonly (readonly [train: Int32Array, test: Int32Array])[]
}

/** A task for a worker. */
export interface Trial {
  readonly model: Recipe
  /** The model gets the rows after the automatic preprocessing for this input (default: the raw rows). */
  readonly input?: ModelInput | undefined
  /** Options that replace those of `model`, as in `withOptions`. */
  readonly options?: Readonly<Record<string, unknown>>
  readonly fold: number
  /** Fit on only this many training rows. They are a random sample, and a larger sample contains every smaller one (default: all). */
  readonly rows?: number
  /** The metrics, as names in `scorers`, or `score` for the model's own (default: `score`). */
  readonly scoring?: readonly string[]
  /** Also score the training rows. */
  readonly scoresTraining?: boolean
  /** Return {@link TrialResult.predictions}. */
  readonly predicts?: boolean
  /** Stop the fit after this time, in seconds. */
  readonly limitSeconds?: number
}

/** The result of a trial. */
export interface TrialResult {
  /** The score for each metric of the trial. Higher is better. */
  readonly scores: readonly number[]
  readonly trainScores?: readonly number[]
  /** For the test rows: the values, or the logits of all classes, `[rows, classes]`. They are float64 if the target is. */
  readonly predictions?: Float32Array | Float64Array
  readonly fitSeconds: number
  readonly scoreSeconds: number
  /** With `input`: the time that the preprocessing of the fold took, perhaps in an earlier trial. */
  readonly prepareSeconds?: number
  /** With `predicts`, on the first fold: the time to predict 1000 rows. */
  readonly predictSeconds?: number
  /** The fit exceeded its `limitSeconds`, so there are no scores. */
  readonly isLate?: true
}

/** The assumed speed of a fit on `virtual`. It only advances the simulated clock. */
const virtualRowsPerSecond = 1e5

/**
 * Returns the function that runs trials on this worker, for `Pool` and `runTasks`. The system needs `rows: 'all'`.
 * @param folds - The number of folds if the input has none
 */
export function* trialsOn(site: Site<unknown, Site['options'], TrialSetup>, folds = 5): Task<(trial: Trial) => Task<TrialResult>> {
  const { trialRunner } = yield* waitFor(import('../../../estimators/model-selection/trial.ts'))
  const run = trialRunner(site, { folds, ...site.input })
  return function* (trial) {
    site.advance((trial.rows ?? site.rows) / virtualRowsPerSecond)
    return (yield run(trial)) as TrialResult
  }
}
