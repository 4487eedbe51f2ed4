import { DriftDetector } from './drift-detector.ts'
import { warn } from '../../../base/warn.ts'
import { extremeText } from './extreme-values.ts'
import { RunningScores, type StreamScores } from './running-scores.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site, State, Task } from '../../../engine/roles/role.ts'
import { mostLiveClasses, type Outputs, type RawShape, type StoredRows } from './live-rows.ts'
import { PredictionExchange } from './prediction-exchange.ts'
import { PreparedBlock } from './prepared-block.ts'
import { type StreamCode, type StreamLearner, type StreamSite, type StreamOptions, vectors } from './stream-code.ts'

/** The result of a run lists the rows of this many drifts: the last ones. */
const keptDrifts = 100
/** A model that has learned an extreme value starts again, if it has seen at most this many rows. */
const youngRows = 200
/** After many extreme values, the model starts again. A tree that began well stays after this many rows, because its splits still hold. */
const youngTreeRows = 2000

/** The positions in the counters: rows, classes, drifts, whether a reset is pending, and rows not learned for extreme values. */
const [seen, known, drifts, pending, leftOut] = [0, 1, 2, 3, 4] as const

/**
 * Prequential evaluation: the learner predicts each row, the prediction is scored, and only then does the row change the model. If only
 * rank 0 gets the predictions, it scores them, and broadcasts whether drift resets the model.
 */
export class Prequential {
  readonly #code: StreamCode
  readonly #site: StreamSite
  readonly #options: StreamOptions
  readonly #block: PreparedBlock
  readonly #scores: RunningScores
  readonly #detector: DriftDetector
  readonly #counters = new Float64Array(5)
  /** The row numbers of the last drifts, from 1, as a ring. */
  readonly #driftRows = new Float64Array(keptDrifts)
  readonly #exchange: PredictionExchange
  #learner: StreamLearner

  constructor(code: StreamCode, site: Site<unknown, StreamOptions>, raw: RawShape, isLive: boolean) {
    const { options } = site
    const { task } = raw
    this.#code = code
    this.#options = options
    this.#block = new PreparedBlock(raw, code.takes, options, options.blockRows)
    this.#site = { ...site, ...this.#block.shape }
    this.#scores = new RunningScores(task, site.classes || mostLiveClasses, options.window)
    this.#detector = new DriftDetector(options.driftDelta, task === 'classification' || task === 'anomalies')
    this.#exchange = new PredictionExchange(this.#site, this.#block, code, isLive)
    if (task === 'classification') this.#counters[known] = site.classes
    const { resumed } = site
    if (resumed) for (const [name, values] of Object.entries(this.#arrays())) values.set(resumed[name].values as F64)
    this.#learner = code.open(this.#site, resumed)
  }

  /** The number of rows so far. */
  get rows(): number {
    return this.#counters[seen]
  }

  get scores(): StreamScores {
    return this.#scores.scores
  }

  /** Cuts raw rows into blocks, and processes them. A block ends at a multiple of `blockRows`, and before a new class. */
  *process(raw: StoredRows, outputs?: Outputs): Task {
    const [block, counters] = [this.#block, this.#counters]
    const { blockRows, onDrift } = this.#options
    const { reachesAll } = this.#exchange
    const hasClasses = block.shape.task === 'classification'
    for (let start = 0; start < raw.rows; start += block.rows) {
      const classesBefore = counters[known]
      if (hasClasses && raw.targets[start] >= classesBefore) counters[known] = raw.targets[start] + 1
      const limit = Math.min(raw.rows, start + blockRows - (this.rows % blockRows))
      let end = hasClasses ? start + 1 : limit
      while (end < limit && !(raw.targets[end] >= counters[known])) end++
      block.first = this.rows
      block.classes = counters[known]
      const takesTurns = this.#code.predictedBy === 'turns' && !this.#learner.readsAllRows?.()
      block.fill(raw, start, end, true, takesTurns ? this.#site : undefined)
      yield* this.#learner.process(block)
      yield* this.#exchange.run()
      if (reachesAll || this.#site.rank === 0) {
        this.#finish(classesBefore)
        this.#score(raw.targets, start, outputs)
      }
      counters[seen] += block.rows
      counters[leftOut] += block.extremeRows
      if (block.extremes.length > 0) this.#handleExtremes(start, outputs)
      if (this.rows % blockRows !== 0) continue
      if (onDrift === 'reset' && !reachesAll) yield* this.#site.broadcast(counters.subarray(pending, pending + 1))
      if (counters[pending] === 0) continue
      block.preparation.extremes.restart()
      this.#reset()
    }
  }

  /** Everything that this worker needs to resume. */
  state(): State {
    return { ...this.#learner.state(), ...vectors(this.#arrays()) }
  }

  /** The model of the learner, with its preprocessing, the scores that exist, and the rows of the last drifts. */
  *model(): Task<State> {
    const learner = this.#learner
    const model = learner.model ? yield* learner.model() : learner.state()
    const count = this.#counters[drifts]
    const numbers = Object.entries({ ...this.scores, classes: this.#counters[known] }).filter(([, value]) => Number.isFinite(value))
    const arrays = {
      ...Object.fromEntries(numbers.map(([name, value]) => [name, Float64Array.of(value)])),
      ...(this.#counters[leftOut] > 0 && { extremeRows: Float64Array.of(this.#counters[leftOut]) }),
      preparation: this.#block.preparation.state,
      drifts: this.#driftRows.slice(0, count).sort(),
    }
    return { ...model, ...vectors(arrays, 'stream:') }
  }

  #arrays(): Readonly<Record<string, F64>> {
    return {
      'stream:counters': this.#counters,
      'stream:driftRows': this.#driftRows,
      'stream:preparation': this.#block.preparation.state,
      'stream:sums': this.#scores.sums,
      'stream:recent': this.#scores.recent,
      'stream:adwin': this.#detector.adwin.state,
      'stream:scale': this.#detector.scale,
    }
  }

  /** Completes the predictions of the block. @param classesBefore - The number of classes before its first row */
  #finish(classesBefore: number): void {
    const block = this.#block
    this.#learner.finish?.(block)
    block.restoreUnits()
    if (block.shape.task !== 'classification') return
    // The learner knows a new class only from the target of this very row.
    if (block.predictions[0] >= classesBefore) block.predictions[0] = Number.NaN
    if (block.classes === 0) block.predictions.fill(Number.NaN)
  }

  /** Scores the block, whose raw targets begin at `start`. A row of a class without a prediction counts as an error. */
  #score(targets: F64, start: number, outputs: Outputs | undefined): void {
    const { rows, predictions, details, shape } = this.#block
    const { task } = shape
    const detects = this.#options.driftDelta > 0
    for (let row = 0; row < rows; row++) {
      const prediction = predictions[row]
      const target = targets[start + row]
      const hasTarget = !Number.isNaN(target)
      let loss = prediction
      if (task === 'classification') loss = hasTarget ? Number(prediction !== target) : Number.NaN
      else if (task === 'regression') loss = Math.abs(prediction - target)
      else if (task === 'clustering' && prediction >= 0) loss = details[row]
      const hasLoss = !Number.isNaN(loss)
      const isScored = task === 'clustering' ? hasLoss : hasTarget && (hasLoss || task === 'regression')
      if (isScored) this.#scores.add(prediction, details[row], target)
      // A row with an extreme value has no target in the block. It is no sign of drift.
      if (!hasLoss || (task === 'regression' && Number.isNaN(this.#block.targets[row]))) continue
      if (!(detects && this.#detector.add(loss))) continue
      this.#driftRows[this.#counters[drifts]++ % keptDrifts] = this.rows + row + 1
      if (this.#options.onDrift === 'reset') this.#counters[pending] = 1
      outputs?.drifts.push(start + row)
    }
    outputs?.predictions.set(predictions.subarray(0, rows), start)
    outputs?.details.set(details.subarray(0, rows), start)
  }

  /** Reports the extreme values of the block, which begins at the raw row `start`. A detector of anomalies forgets them by itself. */
  #handleExtremes(start: number, outputs: Outputs | undefined): void {
    const { extremes, first, shape, preparation } = this.#block
    for (const extreme of extremes) outputs?.extremes.push({ ...extreme, row: start + extreme.row - first })
    if (shape.task === 'anomalies') return
    const target = preparation.clipped.length - 1
    for (const extreme of outputs || this.#site.rank > 0 ? [] : extremes) {
      const name = extreme.column === target ? 'the target' : `column ${extreme.column}`
      warn(`stream: ${extremeText(extreme, name, extreme.row + 1)}`)
    }
    const hasBadStart = this.rows <= youngRows && extremes.some(({ action }) => action === 'forgotten')
    const narrowed = extremes.filter(({ action }) => action === 'narrowed')
    const isGrownTree = this.#code.takes === 'codes and gaps' && this.rows > youngTreeRows && narrowed.every(({ count }) => count > 0)
    if (hasBadStart || (narrowed.length > 0 && !isGrownTree)) this.#reset()
  }

  /** The detector restarts too, because it would take the errors of the new model for drift. */
  #reset(): void {
    this.#counters[pending] = 0
    this.#block.preparation.restart()
    this.#detector.restart()
    this.#learner = this.#code.open(this.#site, undefined)
  }
}
