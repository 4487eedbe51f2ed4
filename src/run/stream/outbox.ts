import { setImmediate } from 'node:timers/promises'
import { isThenable, withGrace } from '../../base/callbacks.ts'
import type { PredictionOutput } from './prediction-output.ts'
import { type PredictedRows, streamPredictions } from './predictions.ts'
import type { StreamTable } from './rows/stream-table.ts'
import type { StreamSpec } from './stream-spec.ts'

/** A synchronous callback delays the heartbeats of a queue by about this long, in ms. */
const turnMs = 100

/** The predictions of one step, and how far they have been delivered. */
export interface Undelivered extends PredictedRows {
  /** The number of finished calls of `onPrediction`. */
  numCalled: number
  isWritten: boolean
}

/** Delivers predictions to the output and to `onPrediction`, and keeps them until both have taken them. */
export class Outbox {
  /** The first error of the output or of `onPrediction`. `isClosed` means that the reader of the output has closed its pipe. */
  failure: { readonly error: unknown; readonly isClosed: boolean } | undefined
  /** Resolves when all predictions so far are delivered, or have failed. */
  sent: Promise<unknown> = Promise.resolve()
  readonly #spec: StreamSpec
  readonly #table: StreamTable
  readonly #output: PredictionOutput | undefined
  readonly #waiting: Undelivered[] = []
  #hasGivenUp = false

  constructor(spec: StreamSpec, table: StreamTable, output: PredictionOutput | undefined) {
    this.#spec = spec
    this.#table = table
    this.#output = output
  }

  /** The number of the first row whose prediction is not delivered; Infinity if there is none. */
  get firstWaitingRow(): number {
    const rows = this.#waiting.map(({ numbers, numCalled, isWritten }) => numbers[isWritten ? numCalled : 0])
    return Math.min(...rows.filter((row) => row !== undefined))
  }

  /** The waiting predictions as plain data, for a checkpoint. */
  get undelivered(): Undelivered[] {
    return this.#waiting.map((each) => ({ ...each, predictions: Array.from(each.predictions), details: Array.from(each.details) }))
  }

  /** Sends the predictions of a checkpoint. JSON has turned their NaN into null. */
  restore(saved: readonly Undelivered[]): void {
    const numbersOf = (values: ArrayLike<number | null>): Float64Array => Float64Array.from(values, (value) => value ?? Number.NaN)
    for (const each of saved) this.send({ ...each, predictions: numbersOf(each.predictions), details: numbersOf(each.details) })
  }

  /** A file has the predictions when this returns. @throws {StorageError} if the disk is full */
  send(rows: PredictedRows | Undelivered): void {
    const own = { numCalled: 0, isWritten: false, ...rows }
    this.#waiting.push(own)
    if (this.#output?.isFile) {
      if (!own.isWritten) void this.#output.write(this.#table, own)
      own.isWritten = true
    }
    this.sent = this.sent.then(async () => {
      if (!this.#isStopped) await Promise.all([this.#write(own), this.#call(own)])
      if (!this.#isStopped) this.#waiting.shift()
    })
  }

  /** Waits for the receivers. If they take too long after an abort, they are never called again. */
  async settle(): Promise<void> {
    if (this.#waiting.length === 0 || this.#hasGivenUp) return
    await withGrace(this.sent, this.#spec.signal)
    this.#hasGivenUp = this.#waiting.length > 0
  }

  get #isStopped(): boolean {
    return this.#hasGivenUp || this.failure !== undefined
  }

  async #write(rows: Undelivered): Promise<void> {
    try {
      if (!rows.isWritten && this.#output) await this.#output.write(this.#table, rows)
      rows.isWritten = true
    } catch (error) {
      this.failure ??= { error, isClosed: (error as NodeJS.ErrnoException).code === 'EPIPE' }
    }
  }

  async #call(rows: Undelivered): Promise<void> {
    const { onPrediction, queue } = this.#spec
    if (onPrediction === undefined) return
    const predictions = streamPredictions(this.#table, rows)
    let turnAtMs = performance.now() + turnMs
    try {
      while (rows.numCalled < predictions.length && !this.#isStopped) {
        const result = onPrediction(predictions[rows.numCalled]!)
        if (isThenable(result)) await result
        rows.numCalled++
        if (queue === undefined || performance.now() < turnAtMs) continue
        await setImmediate()
        turnAtMs = performance.now() + turnMs
      }
    } catch (error) {
      this.failure ??= { error, isClosed: false }
    }
  }
}
