/** The types that `autofit` and `tutti fit` share with `runWorkflow`. */
import type { Dataset } from '../../data/dataset.ts'
import type { Origin } from '../../nn/onnx/metadata.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import type { Found, SearchOptions } from '../../estimators/automl/search-models.ts'
import type { Task } from '../../estimators/matrix.ts'
import type { HeldOut, HoldOutOptions } from '../../estimators/model-selection/hold-out.ts'
import type { Pipeline } from '../../estimators/pipeline.ts'
import type { EarlyRefit } from './early-refit.ts'
import type { FitFiles, FitFolder } from './fit-folder.ts'
import type { Judgement } from './judge.ts'
import type { StageClock, StageTime } from '../../base/stage-clock.ts'
import type { DeviceChoice } from '../../nn/device-choice.ts'
import type { ThresholdGoal } from '../../estimators/trust/threshold-goal.ts'
import type { Threshold } from '../../estimators/trust/threshold-text.ts'
import type { RowRules } from '../../data/row-rules.ts'
import type { Answerer, answerer } from '../../nn/inference/answerer.ts'

/**
 * Options of `autofit`. In a search, `workers` is the number of trials that run at once (default: one per core).
 * `device` and `precision` apply to the encoder of `embed`.
 */
export interface AutofitOptions extends SearchOptions, Omit<HoldOutOptions, 'seed'>, SpreadOptions, RunOptions, DeviceChoice {
  /** A pretrained encoder, `hf:NAME` or a folder, whose embeddings of free text are used instead of TF-IDF weights (default: none). */
  readonly embed?: string | undefined
  /** The names of the columns to embed (default: all columns of free text). */
  readonly embedColumns?: readonly string[] | undefined
  /** The column with the weight of each row in the fits and the scores. It is not a feature (default: equal weights). */
  readonly weight?: string | undefined
  /**
   * For two classes: the model predicts the class `positive` from a threshold on, which the folds choose for this goal, such as
   * `{ precision: 0.5 }`, `{ cost: [1, 20] }` or `'f1'` (default: it predicts the more likely class).
   */
  readonly threshold?: ThresholdGoal | string | undefined
  /** Whether the model that was scored is fitted again on all rows (default: true). */
  readonly refit?: boolean | undefined
}

/** Options of the workflow. */
export interface WorkflowOptions extends AutofitOptions {
  /** The id of the one estimator to fit (default: a search chooses the model). */
  readonly estimator?: string | undefined
  /** Orders the rows of each query, or finds new links in a graph (default: the model predicts the target). */
  readonly task?: 'ranking' | 'links' | undefined
  /** For a ranking: the column with the query of each row (default: `qid` of a LIBSVM file). */
  readonly within?: string | undefined
  /** For a ranking: whether a higher or a lower target is better (default: `higher`). */
  readonly better?: 'higher' | 'lower' | undefined
  /** The flags of the command, which `tutti fit --resume` needs. */
  readonly flags?: object
}

/** The stages of the workflow, in their order. A stage ends when the next one begins. */
export type Stage =
  | { readonly name: 'embed' | 'search' | 'threshold' | 'importances' }
  | { readonly name: 'searched'; readonly found: Found }
  /** `refitRows` is present if a fit on that many rows will follow. */
  | { readonly name: 'fit' | 'refit'; readonly rows: number; readonly refitRows?: number | undefined }
  /** The model that was fitted on `rows` is now in `path`. */
  | { readonly name: 'score'; readonly rows: number; readonly path: string | undefined }

/** Receives the events of the workflow. Those of the workers go to the options `onEvent` and `onProgress`. */
export interface WorkflowListener {
  /** The clock of a command that has begun before the workflow. */
  readonly clock?: StageClock
  /** The kinds of the columns of these rows are settled. @param kept - The positions of ids that are used anyway */
  onColumns?(rows: Dataset, kept?: readonly number[], rules?: RowRules): void
  onStage?(stage: Stage): void | Promise<void>
  /** The progress of a stage that runs on this machine. */
  onWork?(progress: { readonly done: number; readonly total: number }): void
  /** The search has saved a first usable model, and continues. */
  onEarlyModel?(path: string): void
  /** Reports a problem that does not end the workflow, such as a file that could not be written. */
  onNote(text: string): void
}

/** The work that depends on where the rows are, such as in this process or at the sites of a group. `runStages` does the rest. */
export interface RowPlace {
  /** Identifies the rows, so that a workflow resumes only with the same ones. The stages never read its values. */
  readonly table: Dataset
  readonly task: Task
  divide(rules: RowRules): HeldOut
  fit(workflow: Workflow, how: AutofitOptions): Promise<Candidate>
  judge(workflow: Workflow, candidate: Candidate): Promise<Judgement>
  /** Makes the user's model from a pipeline that was fitted on `part` (default: the pipeline itself). */
  complete?(pipeline: Pipeline, part: 'train' | 'all'): CompleteModel
}

/** The model that the user gets. `Pipeline.load` must find the pipeline in its file, so that a fit can resume. */
export interface CompleteModel {
  save(path: string): void
  [answerer](): Answerer
}

/** The values that all stages of one workflow share. */
export interface Workflow {
  readonly parts: HeldOut
  readonly task: Task
  /** Whether a fit on `parts.all` follows the scores. */
  readonly refits: boolean
  /** Whether the model gets a threshold. Without it, an early model would give other answers than the user has asked for. */
  readonly hasThreshold?: boolean
  /** Whether the fit promises differential privacy for the training rows. */
  readonly isPrivate?: boolean
  readonly folder: FitFolder | undefined
  readonly listener: WorkflowListener
  readonly early: EarlyRefit
  /** Makes the model to save from a pipeline of the training rows. */
  readonly complete: (pipeline: Pipeline) => CompleteModel
  readonly clock: StageClock
}

/** A model that has been fitted on the training rows. */
export interface Candidate {
  /** The id of its estimator, or `ensemble`. */
  readonly id: string
  /** Its name in texts. */
  readonly name: string
  readonly scored: Pipeline
  /** The duration of its fit. */
  readonly seconds: number
  /** The search that chose it, with the content of `leaderboard.json` in `facts`. */
  readonly search?: Found & { readonly facts: object }
  /** The encoder of `embed`. */
  readonly encoder?: Origin | undefined
  readonly threshold?: Threshold
  /** The one of two classes that the user has named, or else the rarer one. */
  readonly positive?: string | undefined
  /** Fits the same model on other rows, without a record. */
  readonly fitOn?: (rows: Dataset, weights: Float64Array | undefined) => Promise<Pipeline>
  /** Fits the same model on all rows. */
  refit(): Promise<Pipeline>
}

/** The result of the workflow. */
export interface Fitted extends Omit<Candidate, 'refit'>, Judgement, Pick<Workflow, 'parts' | 'task'> {
  /** The model for new rows. It is `scored` if there was no second fit, or if that failed. */
  readonly model: Pipeline
  /** The form of `model` that is saved. */
  readonly complete: CompleteModel
  /** The number of rows that `model` was fitted on. */
  readonly modelRows: number
  readonly stages: readonly StageTime[]
  /** Undefined without a run folder. */
  readonly files: FitFiles | undefined
  /** The error of the second fit. It is not thrown, so that the scores are not lost. */
  readonly failure?: unknown
}
