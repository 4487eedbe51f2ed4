/**
 * The learner of a statistic system. In each step, `localStat` fills a float64 array from the worker's rows, an all-reduce sums it, and
 * `nextState` updates the model from the sum.
 */
import type { F64 } from '../base/memory/dtype.ts'
import type { Allocate } from '../base/memory/allocate.ts'
import type { NamedTensor } from '../base/files/safetensors.ts'
import type { RoleCode, RoleShape, Site, Task } from '../engine/roles/role.ts'

type Options = Readonly<Record<string, unknown>>

/** The sizes that a learner needs to allocate its memory, before the rows are loaded. */
export interface LearnerShape<O extends Options = Options, Input = object>
  extends Pick<RoleShape<O, Input>, 'rows' | 'width' | 'worldSize' | 'options' | 'input' | 'ownRows' | 'windowRows' | 'owners'> {}

/** The rows and the memory of a learner on one worker. */
export interface LearnerContext<Memory, O extends Options = Options, Input = object>
  extends LearnerShape<O, Input>,
    Pick<Site<Memory>, 'rank' | 'seed' | 'data' | 'range' | 'blocks' | 'kernels' | 'memory'> {
  /** Summed over all workers, in place, between `localStat` and `nextState`. */
  readonly statistic: F64
}

/** The part of the Program that a step belongs to: initialising, learning, or scoring the final model. */
export type Stage = 'setup' | 'body' | 'drain'

/** The collectives for a learner that needs more than the sum of its statistic. */
export type LearnerGroup = Pick<Site, 'sum' | 'broadcast' | 'gather' | 'gatherTo' | 'stopRequested'>

/** A learner on one worker. */
export interface Learner {
  /** Initialises the model together with the other workers, after any `restore`. All return false if they end early for a requested stop. */
  initialise?(group: LearnerGroup): Task<boolean>
  /** Fills `statistic` from this worker's rows. */
  localStat(stage: Stage): void
  /** Completes `statistic` together with the other workers, before each sum. */
  beforeSum?(group: LearnerGroup): Task
  /** The number of leading elements of `statistic` that the next sum covers, the same on all workers (default: all). */
  readonly summedLength?: number | undefined
  /** Updates the state from the summed statistic. Returns true when learning has ended, which must happen on all workers at once. */
  nextState(stage: Stage): boolean
  /** The current value of the metric, computed from the summed statistic. */
  readonly score: number
  /** The learned arrays. They are the result of the run, and the content of a checkpoint. */
  readonly state: Readonly<Record<string, NamedTensor>>
  restore(state: Readonly<Record<string, NamedTensor>>): void
  /** Arrays with one value for each of this worker's rows, such as cluster labels. */
  readonly ofRows?: Readonly<Record<string, Int32Array>>
}

/** The worker code of a statistic system. Workers load it from its file, so it can use its options and input but no other values of the driver. */
export interface StatisticLearner<Memory = unknown, O extends Options = Options, Input = object>
  extends Pick<RoleCode, 'metric' | 'takesWeights' | 'takesSparse' | 'takesPasses'> {
  /** The length of the statistic. */
  statisticLength(shape: LearnerShape<O, Input>): number
  /** Allocates arrays in the data segment, where kernels can use them together with the rows (default: none). */
  layOut?(shape: LearnerShape<O, Input>, allocate: Allocate): Memory
  open(context: LearnerContext<Memory, O, Input>): Learner
  /**
   * With `own`, the learner reads only the rows of its range, and sizes its arrays by `ownRows`. A process then loads no other rows, and
   * workers may have different numbers of rows (default: `all`).
   */
  readonly rows?: 'own' | 'all'
}
