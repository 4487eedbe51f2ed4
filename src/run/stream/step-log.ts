import { CheckpointError } from '../../base/errors.ts'
import type { StepRows } from '../../systems/streams/parts/live-rows.ts'

/** A checkpoint is due when the log has this size. If checkpoints fail, the log is dropped at four times the size. */
const fullBytes = 2 ** 24
/** The estimated memory of a step without its rows. */
const stepBytes = 2048

/** The driver's answers in one step. */
export interface LoggedStep {
  readonly delivery: Promise<StepRows>
  bookmark?: Promise<string>
  rows?: StepRows
  bytes: number
}

/**
 * The steps since the last checkpoint. Restarted workers get the same answers again, so the source is read only once, and no prediction is
 * handed out twice.
 */
export class StepLog {
  #steps: LoggedStep[] = []
  /** A run that cannot restart keeps only its current step. */
  #mayRestart = false
  #next = 0
  #bytes = 0

  get isFull(): boolean {
    return this.#mayRestart && this.#bytes >= fullBytes
  }

  /** Returns a logged step, or adds the next one. */
  at(step: number, deliver: () => Promise<StepRows>): LoggedStep {
    if (step < this.#next) return this.#steps.at(step - this.#next) as LoggedStep
    if (!this.#mayRestart || this.#bytes > 4 * fullBytes) this.forget(step)
    const delivery = deliver().then((rows) => {
      this.count(added, stepBytes + (rows ? rows.features.byteLength + rows.targets.byteLength : 0))
      added.rows = rows
      return rows
    })
    const added: LoggedStep = { delivery, bytes: 0 }
    this.#steps.push(added)
    this.#next = step + 1
    return added
  }

  count(step: LoggedStep, bytes: number): void {
    step.bytes += bytes
    this.#bytes += bytes
  }

  /** Drops the steps that the checkpoint of `step` contains. It never contains tentative rows. */
  forget(step: number): void {
    const first = this.#next - this.#steps.length
    const stays = ({ rows }: LoggedStep, at: number): boolean => rows?.isTentative || first + at >= step
    const dropped = this.#steps.flatMap((each, at) => (each.rows && !stays(each, at) ? [each.rows.features, each.rows.targets] : []))
    // A transfer frees the rows soon. V8 alone would keep up to 64 MiB of them.
    if (this.#bytes > fullBytes / 4) structuredClone(null, { transfer: dropped.map(({ buffer }) => buffer as ArrayBuffer) })
    this.#steps = this.#steps.filter(stays)
    this.#bytes = this.#steps.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /** Call it before workers begin with the checkpoint of `step`. */
  rewind(step: number): void {
    if (step < this.#next - this.#steps.length)
      throw new CheckpointError('stream: cannot restart — expected a recent checkpoint, got none (free some disk space)')
    this.forget(step)
    this.#mayRestart = true
    this.#next = step + this.#steps.length
  }
}
