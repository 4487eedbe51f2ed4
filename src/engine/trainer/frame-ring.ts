import type { Kernels } from '../../base/kernels/kernels.ts'
import type { BatchBuffers } from '../buffers/buffers.ts'
import type { FrameMemory } from '../program/frames.ts'
import type { Batch } from '../program/instructions/batches.ts'
import { fillMasks, type MaskBuffer } from '../buffers/masks.ts'
import type { TrainerParts } from './trainer-parts.ts'

/** The frames of one rank, which are reused in turn. */
export class FrameRing {
  readonly #parts: TrainerParts
  readonly #kernels: Kernels
  #last = 0
  /** The number of the current batch, from 0. */
  number = 0
  /** The current frame's fraction of the global batch, by loss weight. */
  share = 1
  /** The part of the global batch that `batch` loads by default. */
  part: number
  /** The steps by which this rank's own rows are behind the run. */
  lag = 0

  constructor(parts: TrainerParts, kernels: Kernels) {
    this.#parts = parts
    this.#kernels = kernels
    this.part = parts.rank.rank
  }

  /** Loads the rows of a step into the oldest frame. */
  begin({ part, of, ahead = 0 }: Batch, stepOfRun: number): void {
    const step = stepOfRun - this.lag
    this.#last = this.at(-1)
    const { carried, divisor, masks, dataKernels, sourceOf, job, rank, device } = this.#parts
    device?.releaseBatch(this.#last)
    if (step % job.stepsPerEpoch === 0) carried.train.clear()
    else carried.train.handOn(this.#kernels)
    this.number = step + ahead
    const source = sourceOf(part ?? this.part, of ?? rank.worldSize)
    const { units, globalUnits } = source.fill(this.number, this.batch)
    divisor[0] = Math.max(1, job.program.divisor === 'local' ? units : globalUnits)
    this.share = units / Math.max(1, globalUnits)
    if (device) device.chooseMasks(job.seed, this.number, this.#last)
    else fillMasks(masks[this.#last] as readonly MaskBuffer[], dataKernels, job.seed, this.number, this.batch.rows)
  }

  /** The index of the frame that was begun `ago` batches before the current one. */
  at(ago = 0): number {
    const { length } = this.#parts.frames
    return (this.#last + length - ago) % length
  }

  /** The batch of the current frame. */
  get batch(): BatchBuffers {
    return this.#parts.staging.train[this.#last] as BatchBuffers
  }

  memory(ago?: number): FrameMemory {
    return this.#parts.frames[this.at(ago)] as FrameMemory
  }
}
