import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32, NumericArray } from '../../base/memory/dtype.ts'
import type { OverlapQueue } from '../exchange/overlap.ts'
import type { BatchSource, PlacedRows } from '../rows/batch-source.ts'
import type { Staging, TrainBuffers } from '../buffers/buffers.ts'
import type { CarriedState } from '../buffers/carried-state.ts'
import type { CodedMemory } from '../exchange/coded-sum.ts'
import type { GradientSum } from '../exchange/gradient-sum.ts'
import type { KeptState } from '../device/keep-state.ts'
import type { WorkerDevice } from '../device/worker-device.ts'
import type { FrameMemory } from '../program/frames.ts'
import type { ParameterShard } from '../sharding/parameter-shard.ts'
import type { TrainJob } from '../job/job.ts'
import type { MaskBuffer } from '../buffers/masks.ts'
import type { Pieces } from '../buffers/pieces.ts'
import type { Scoring } from './scoring.ts'
import type { StoreClient } from '../parameter-server/store.ts'

/** The memory of one rank. train-rank.ts allocates it. */
export interface RankMemory {
  /** Its layout is that of this rank's own parameters. */
  readonly job: TrainJob
  readonly rank: RankEnvironment
  readonly shard: ParameterShard
  readonly buffers: TrainBuffers
  /** The frozen parameters that are apart from the flat buffers, by the names of their inputs. */
  readonly frozen: Readonly<Record<string, F32>>
  readonly staging: Staging
  readonly frames: readonly FrameMemory[]
  /** The dropout masks of each frame. */
  readonly masks: readonly (readonly MaskBuffer[])[]
  /** The recurrent state between batches, for training and for evaluation. */
  readonly carried: { readonly train: CarriedState; readonly evaluation: CarriedState }
  /** The divisor of the training loss. */
  readonly divisor: F32
  /** The values between scoring units, for each batch in flight. */
  readonly handedOn: readonly Readonly<Record<string, NumericArray>>[]
  readonly coded: CodedMemory | undefined
  readonly device?: WorkerDevice | undefined
}

/** The parts of a trainer. train-rank.ts assembles them. */
export interface TrainerParts extends RankMemory, KeptState {
  /** The same arrays as `buffers`, but a device may have newer values. */
  readonly bound: TrainBuffers
  /** The source of part `part` of `of` equal parts of a global batch. */
  readonly sourceOf: (part: number, of: number) => BatchSource
  /** The rows for evaluations during the run, and the rows on which only the final model is scored. */
  readonly scored: PlacedRows | undefined
  readonly test: PlacedRows | undefined
  readonly pieces: Pieces
  readonly scoring: Scoring
  readonly dataKernels: Kernels
  readonly store: StoreClient | undefined
  readonly overlap: OverlapQueue | undefined
  readonly gradientSum: GradientSum | undefined
}
