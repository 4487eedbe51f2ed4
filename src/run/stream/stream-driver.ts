import { join } from 'node:path'
import { valueColumns } from './rows/stream-table.ts'
import type { StreamScores } from '../../systems/streams/parts/running-scores.ts'
import { writeFailure } from '../../base/files/replace-file.ts'
import type { StreamSystem } from '../../systems/streams/parts/define-stream.ts'
import type { Question, Results, StepRows } from '../../systems/streams/parts/live-rows.ts'
import type { State } from '../../engine/roles/role.ts'
import type { Bookmark } from './bookmark.ts'
import type { PredictionOutput } from './prediction-output.ts'
import { Outbox } from './outbox.ts'
import { withEmptyRows, withoutRows } from './predictions.ts'
import type { RowFeed } from './row-feed.ts'
import type { PieceReader } from './rows/piece-reader.ts'
import type { LabelledRows } from './rows/row-batch.ts'
import type { Source } from './sources/source.ts'
import { type LoggedStep, StepLog } from './step-log.ts'
import { within } from '../../fabric/within.ts'
import { extremeText } from '../../systems/streams/parts/extreme-values.ts'
import { modelFile, StreamModel } from './stream-model.ts'
import type { StreamProgress, StreamSpec } from './stream-spec.ts'
import { withoutLogins } from '../../fabric/broker/broker-url.ts'
import { headOf } from '../../stored/format.ts'
import { bookmarkFormat } from '../../stored/stream.ts'

/** The time between two progress events, in ms. */
const progressMs = 1000
/** The workers wait for each other meanwhile, so a step waits only this long for the receivers of its predictions, in ms. */
const deliveryMs = 100
/** RabbitMQ waits 30 minutes for an acknowledgement, so a queue gets a checkpoint at least this often, in seconds. */
const queueSaveSeconds = 300

/** The parts of a run that the driver connects. */
export interface DriverParts {
  readonly spec: StreamSpec
  readonly system: StreamSystem
  readonly systemOptions: Readonly<Record<string, unknown>>
  readonly source: Source
  readonly feed: RowFeed
  readonly reader: PieceReader
  readonly output: PredictionOutput | undefined
  readonly start: Pick<Bookmark, 'spec' | 'rows' | 'badRows' | 'drifts' | 'undelivered' | 'openLine'>
  /** Reports something that the user must not miss. */
  readonly warn: (message: string) => void
}

/** The rows of the current step, and the state of the reader after them. */
interface Step extends Pick<Bookmark, 'place' | 'rows' | 'badRows'> {
  readonly number: number
  readonly batch: LabelledRows
}

/**
 * Answers the workers of a live source: it gives them rows, hands out their predictions, and decides when they save. It acknowledges a
 * message only after its predictions have been handed out, and a checkpoint contains its rows.
 */
export class StreamDriver {
  /** Asks the workers to record their end as an interruption. */
  readonly interruption = new AbortController()
  readonly outbox: Outbox
  readonly #parts: DriverParts
  readonly #log = new StepLog()
  #asked: LoggedStep | undefined
  #current: Step | undefined
  /** The last step whose predictions have arrived. */
  #finished: Step | undefined
  #counts: Pick<Bookmark, 'rows' | 'badRows' | 'drifts'>
  /** The part of the bookmark that stays before a last line without a line end. */
  #beforeOpenLine: Partial<Bookmark> | undefined
  /** The first undelivered row at the time of the last bookmark. */
  #bookmarkedWaitingRow: number
  /** The rows of the last checkpoint of this run, and those among them that were confirmed. */
  #savedRows = -1
  #confirmedRows = -1
  #acknowledged: Promise<void> | undefined
  #saveAtMs = 0
  #isUnsaved = false
  #shown: { readonly ms: number; readonly rows: number }

  constructor(parts: DriverParts) {
    this.#parts = parts
    const { rows, badRows, drifts, undelivered } = parts.start
    this.outbox = new Outbox(parts.spec, parts.reader.batch.table, parts.output)
    this.#counts = { rows, badRows, drifts }
    this.#bookmarkedWaitingRow = undelivered?.length ? 0 : Number.POSITIVE_INFINITY
    this.#shown = { ms: performance.now(), rows: parts.start.rows }
  }

  answer = async (question: Question): Promise<unknown> => {
    if (question.kind === 'rows') {
      this.#asked = this.#log.at(question.step, () => this.#deliver(question.step + 1))
      return await this.#asked.delivery
    }
    const step = this.#asked as LoggedStep
    if (step.bookmark === undefined) {
      step.bookmark = this.#finish(question)
      this.#log.count(step, (await step.bookmark).length)
    }
    return await step.bookmark
  }

  /** Call it before workers that may be restarted begin with the checkpoint of `step`. */
  start(step: number): void {
    this.saved(step)
    this.#log.rewind(step)
  }

  /** Call it when the workers have written a checkpoint. */
  saved(step: number): void {
    this.#log.forget(step)
    if (this.#finished?.number !== step || this.#parts.spec.out === undefined) return
    this.#savedRows = this.#finished.rows
    this.#confirm()
  }

  /** Waits until the predictions are delivered, and acknowledges what is safe. */
  async settle(): Promise<void> {
    const timer = this.#parts.source.queue && setInterval(() => this.#confirm(), progressMs)
    await this.outbox.settle()
    clearInterval(timer)
    this.#confirm()
    await this.#acknowledged
  }

  progress({ score, windowScore, kappa, baselineScore }: Partial<StreamScores>): StreamProgress {
    const orNull = (value: number | undefined): number | null => (Number.isFinite(value) ? (value as number) : null)
    return {
      ...this.#counts,
      score: orNull(score),
      windowScore: orNull(windowScore),
      kappa: orNull(kappa),
      baselineScore: orNull(baselineScore),
    }
  }

  modelOf(state: State): StreamModel {
    const { system, systemOptions, reader } = this.#parts
    return StreamModel.ofStream(system, withoutLogins(systemOptions), reader.batch.table, state)
  }

  /** Reports and acknowledges the rows that are both saved and delivered. */
  #confirm(): void {
    const { spec, feed, source } = this.#parts
    if (this.outbox.failure) feed.stop()
    const rows = Math.min(this.#savedRows, this.outbox.firstWaitingRow - 1)
    if (rows > this.#confirmedRows && spec.out !== undefined) spec.onEvent?.({ type: 'checkpoint', rows })
    this.#confirmedRows = rows
    this.#acknowledged = source.queue?.acknowledge(rows, feed.hasEnded).catch((error: unknown) => feed.stop(error))
  }

  async #deliver(number: number): Promise<StepRows> {
    const { spec, feed, reader, source, start } = this.#parts
    if (this.#current === undefined) this.outbox.restore(start.undelivered ?? [])
    await this.settle()
    // A step without rows removes the predictions from the checkpoint that were delivered since.
    const isOutdated = spec.out !== undefined && this.#bookmarkedWaitingRow !== this.outbox.firstWaitingRow
    await feed.wait(this.#isUnsaved || isOutdated ? Math.max(0, this.#saveAtMs - performance.now()) : undefined)
    if (feed.hasEnded && !feed.hasNews) await feed.awaitLastPiece()
    if (feed.hasOpenLine && !feed.hasNews) this.#readOpenLine()
    if (feed.hasEnded && !feed.hasNews && !isOutdated) {
      feed.close()
      if (spec.signal?.aborted || feed.error !== undefined || this.outbox.failure) this.interruption.abort()
      return undefined
    }
    const isIdle = !feed.hasNews
    const batch = reader.batch.take()
    feed.taken()
    this.#current = { number, batch, place: { ...reader.place }, ...reader.batch.counts }
    const isDue = isIdle || performance.now() >= this.#saveAtMs || source.queue?.needsAcknowledgement === true
    const saves = (spec.out !== undefined && isDue) || this.#log.isFull
    const seconds = spec.checkpointEverySeconds ?? 10
    if (saves) this.#saveAtMs = performance.now() + 1000 * (source.queue ? Math.min(seconds, queueSaveSeconds) : seconds)
    this.#isUnsaved = spec.out !== undefined && !saves
    return { rows: batch.rows, features: batch.features, targets: batch.targets, saves, isTentative: this.#beforeOpenLine !== undefined }
  }

  #readOpenLine(): void {
    const { spec, feed, reader, source, warn } = this.#parts
    const { batch, place } = reader
    const before = { ...structuredClone({ table: batch.table, place }), ...this.#counts }
    const base64 = reader.rest.toString('base64')
    feed.hasOpenLine = false
    if (!reader.end(spec.out !== undefined))
      return warn(
        `line ${before.place.line} of ${source.name} looks half written, so it is left to the next run (if it is complete, add a line end)`,
      )
    feed.hasNews = true
    this.#beforeOpenLine = { ...before, openLine: { base64, predicted: [...batch.numbers] } }
  }

  /** Returns the bookmark. */
  async #finish(results: Results): Promise<string> {
    const { spec, systemOptions, reader, output, source, start, warn } = this.#parts
    const { table } = reader.batch
    const step = this.#current as Step
    const { batch, place, rows, badRows } = step
    const predicted = { numbers: batch.numbers, kept: batch.kept, predictions: results.predictions, details: results.details }
    this.outbox.send(withoutRows(withEmptyRows(predicted, batch.bad ?? [], table), start.openLine?.predicted ?? []))
    this.#finished = step
    for (const extreme of results.extremes) {
      const { name, date } = (valueColumns(table)[extreme.column] ?? table.target)!
      warn(extremeText(extreme, name, this.#numberOf(extreme.row, batch), date !== undefined))
    }
    this.#counts = { rows, badRows, drifts: this.#counts.drifts + results.drifts.length }
    const action = systemOptions['onDrift'] as 'report' | 'reset'
    for (const row of results.drifts) spec.onEvent?.({ type: 'drift', row: batch.numbers[row]!, action })
    const ms = performance.now()
    if (ms - this.#shown.ms >= progressMs && rows > this.#shown.rows) {
      spec.onEvent?.({
        type: 'progress',
        ...this.progress(results),
        rowsPerSecond: (1000 * (rows - this.#shown.rows)) / (ms - this.#shown.ms),
      })
      this.#shown = { ms, rows }
    }
    const { model } = results
    if (spec.out === undefined) {
      this.#savedRows = rows
      return ''
    }
    // A full disk also fails the checkpoint, which reports it.
    if (model) writeFailure(() => this.modelOf(model).save(join(spec.out as string, modelFile)))
    await within(deliveryMs, this.outbox.sent)
    this.#bookmarkedWaitingRow = this.outbox.firstWaitingRow
    return JSON.stringify({
      ...headOf(bookmarkFormat),
      ...{ spec: start.spec, table, place, ...this.#counts, outputBytes: output?.bytes ?? 0 },
      // A queue sends the rows of these predictions again.
      undelivered: source.queue ? [] : this.outbox.undelivered,
      openLine: rows === start.rows ? start.openLine : undefined,
      ...this.#beforeOpenLine,
    } satisfies Bookmark)
  }

  /** The number in the stream of a row of the batch. A negative position lies before the batch. */
  #numberOf(position: number, { numbers }: LabelledRows): number {
    return numbers[position] ?? this.#counts.rows + 1 + position
  }
}
