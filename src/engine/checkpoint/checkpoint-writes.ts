import type { ErrorJSON } from '../../base/errors.ts'
import { writeFailure } from '../../base/files/replace-file.ts'

/** Tells the driver that a checkpoint, or the record at the end of a run, could not be written. */
export interface UnsavedEvent {
  readonly type: 'unsaved'
  readonly what: 'checkpoint' | 'record'
  readonly step: number
  readonly error: ErrorJSON
}

/**
 * Writes the checkpoints of one rank. A full disk does not end the run, because the model in memory is still good and the next checkpoint
 * may fit. Of consecutive failures, only the first is reported to the driver.
 */
export class CheckpointWrites {
  readonly #emit: (event: UnsavedEvent) => void
  #hasFailed = false

  constructor(emit: (event: UnsavedEvent) => void) {
    this.#emit = emit
  }

  /** @returns whether `write` succeeded */
  attempt(step: number, write: () => void): boolean {
    const error = writeFailure(write)
    if (error && !this.#hasFailed) this.#emit({ type: 'unsaved', what: 'checkpoint', step, error: error.toJSON() })
    this.#hasFailed = error !== undefined
    return !this.#hasFailed
  }
}
