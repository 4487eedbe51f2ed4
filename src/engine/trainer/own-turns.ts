import type { TrainJob } from '../job/job.ts'
import { endOfTurn, turnLength, turnWord } from '../parameter-server/turn-book.ts'

/** One worker's view of a run whose parameter server assigns the batches in turns (turn-book.ts). */
export class OwnTurns {
  readonly #job: TrainJob
  readonly #worldSize: number
  /** The current turn. `StoreClient.nextTurn` overwrites it. */
  readonly turn = new Int32Array(turnLength)
  /** Whether the turn decides which rows the worker reads. Otherwise, it continues with its own part at its own pace. */
  readonly choosesRows: boolean
  #firstStep = 0

  constructor(job: TrainJob, rank: number, worldSize: number) {
    this.#job = job
    this.#worldSize = worldSize
    this.choosesRows = job.program.store?.turns?.anyPart === true && job.partition.kind === 'shared'
    this.turn[turnWord.part] = rank
    this.startAt(0)
  }

  startAt(step: number): void {
    this.#firstStep = this.turn[turnWord.step] = this.turn[turnWord.start] = step
    this.turn[turnWord.end] = endOfTurn(this.#job, step)
  }

  /** The part of the global batch. */
  get part(): number {
    return this.turn[turnWord.part]!
  }

  /** The step at which the turn begins. */
  get step(): number {
    return this.turn[turnWord.step]!
  }

  get length(): number {
    return this.turn[turnWord.end]! - this.turn[turnWord.start]!
  }

  isOverAt(clock: number): boolean {
    return clock === this.turn[turnWord.end]
  }

  /** The whole steps that the batches of all workers add up to, as far as a worker at this clock knows them. */
  progressAt(clock: number): number {
    const batches = this.turn[turnWord.finished]! + clock - this.turn[turnWord.start]!
    return this.#firstStep + Math.floor(batches / this.#worldSize)
  }
}
