import { restartText } from '../../../engine/records/run-outcome.ts'
import { memoryNotes, type RunEvent, unsavedText } from '../../../run/options/events.ts'
import { anySteps, type Preflight } from '../../../engine/records/record.ts'
import { replacementText } from '../../../engine/records/run-outcome.ts'
import { counted, formatBytes, formatMetric, formatNumber, formatSeconds, formatTrainTime, grouped } from '../../../base/text/format.ts'
import type { Output } from '../../terminal/output.ts'
import { createProgress } from '../../terminal/progress.ts'
import type { Progress } from '../../../workflows/caller.ts'

type StepEvent = Extract<RunEvent, { type: 'step' }>

/** Options of {@link RunDisplay}. */
export interface RunDisplayOptions {
  /** The text in front of the bar. It may depend on the number of workers. */
  readonly title: string | ((workers: number) => string)
  /** Replaces the first line, which otherwise shows the workers and the memory. */
  readonly announcement?: string
  /** The name of the metric of evaluations. */
  readonly metricName: string
  /** The name of the value that steps report (default: `loss`). */
  readonly scoreName?: string
  /** The unit of the throughput (default: `rows`). */
  readonly samples?: string
  /** True on `virtual`, where times and rates are simulated. */
  readonly simulated?: boolean
  /** The cores that all workers share. Absent for workers on other hosts, and on `virtual`. */
  readonly cores?: number | undefined
  /** The steps that a resumed run has already done. */
  readonly stepsDone?: number
  /** If a second run follows: its rows divided by those of this run. The display announces its memory, unless it has to train in passes. */
  readonly growth?: number
}

/** The maximum number of lines for evaluations. The bar shows the others. */
const maxScoreLines = 20

/** Shows the progress of a run: a first line with its resources, a bar with the steps and the loss, and up to twenty evaluations. */
export class RunDisplay implements Disposable {
  readonly #output: Output
  readonly #options: RunDisplayOptions
  #progress: Progress | undefined
  #first: StepEvent | undefined
  #totalSteps = 0
  #shownStep = -1
  /** The training time so far. All times in the display use this clock. */
  #seconds = 0

  constructor(output: Output, options: RunDisplayOptions) {
    this.#output = output
    this.#options = options
  }

  readonly onEvent = (event: RunEvent): void => {
    this.#output.watcher?.onEvent?.(event)
    const note = event.type === 'replaced' ? replacementText(event) : noteOf(event)
    if (note !== undefined) this.#note(note)
    switch (event.type) {
      case 'chosen':
        this.#output.note(event.reason)
        return
      case 'preflight':
        // Some estimators fit several times and keep the best result. Only the first fit is announced.
        if (!this.#output.json && this.#progress === undefined) {
          const { announcement, cores, stepsDone = 0, growth = 1 } = this.#options
          const left = whatIsLeft(grown(event.preflight, growth), stepsDone)
          this.#output.note(announcement ?? preflightLine(left, stepsDone > 0))
          for (const note of memoryNotes(left)) this.#output.note(note)
          if (cores !== undefined && left.ranks > cores) this.#output.note(crowdedLine(left, cores))
        }
        this.#totalSteps = event.preflight.steps
        this.#startBar(event.preflight.ranks)
        return
      case 'step':
        // The rate is measured from the first step of this process, which matters for a resumed run.
        this.#first ??= event
        this.#seconds = event.time
        // An agent ends with a whole unroll, so it may pass its last step.
        this.#progress?.update(
          Math.min(event.step, event.steps),
          stepText(event, this.#first, this.#options),
          event.steps < anySteps ? event.steps : undefined,
        )
        return
      case 'evaluation':
        this.#showScore(event)
        return
      case 'restarted':
        // The title, the rate and the time left depend on the workers.
        this.close()
        this.#first = undefined
        this.#startBar(event.workers)
        return
      default:
        return
    }
  }

  #startBar(workers: number): void {
    const { title, simulated } = this.#options
    this.#progress = createProgress(this.#output, {
      title: typeof title === 'string' ? title : title(workers),
      total: this.#totalSteps < anySteps ? this.#totalSteps : Number.POSITIVE_INFINITY,
      unit: 'steps',
      elapsed: () => formatTrainTime(this.#seconds, simulated),
    })
  }

  #note(text: string): void {
    if (this.#progress && !this.#output.json) this.#progress.note(text)
    else this.#output.note(text)
  }

  close(): void {
    this.#progress?.close()
  }

  #showScore({ split, metric, step, epoch, time }: Extract<RunEvent, { type: 'evaluation' }>): void {
    const { metricName, simulated } = this.#options
    this.#seconds = time
    const score = `${metricName} ${formatMetric(metricName, metric)}`
    // Full-batch systems score every step. A line for each would flood the terminal, so only the bar shows the score.
    if (epoch === step || !this.#isDue(step)) {
      this.#progress?.update(step, score)
      return
    }
    this.#shownStep = step
    const of = split === 'test' ? '' : `${split} `
    const at = epoch < 0.1 ? `step ${step}` : `epoch ${Number(epoch.toFixed(2))}`
    this.#progress?.note(`${at}: ${of}${score} after ${formatTrainTime(time, simulated)}`)
  }

  /** Selects one step in each twentieth of the run. All evaluations of that step are printed. */
  #isDue(step: number): boolean {
    const part = (at: number): number => Math.floor((maxScoreLines * at) / Math.max(1, this.#totalSteps))
    return step === this.#shownStep || part(step) > part(this.#shownStep)
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

/** The line for an event that interrupts the steps. */
export function noteOf(event: RunEvent): string | undefined {
  if (event.type === 'unsaved') return unsavedText(event)
  if (event.type === 'restarted') return restartText(event)
  return event.type === 'waiting' || event.type === 'scoring' || event.type === 'device' ? event.message : undefined
}

/** Prints the line for a restart or a wait, in commands without a {@link RunDisplay}. */
export function noteChange(event: RunEvent, to: Pick<Output, 'note'>): void {
  if (event.type === 'restarted') to.note(restartText(event))
  else if (event.type === 'waiting') to.note(event.message)
}

function grown(preflight: Preflight, factor: number): Preflight {
  const { limitBytes = preflight.freeBytes } = preflight
  const memoryBytes = preflight.memoryBytes + (factor - 1) * (preflight.rowBytes ?? 0)
  return memoryBytes <= limitBytes ? { ...preflight, memoryBytes } : preflight
}

/** Reduces the steps and the expected time by the part that a resumed run has done. */
function whatIsLeft(preflight: Preflight, stepsDone: number): Preflight {
  const { steps, expectedSeconds = 0 } = preflight
  if (steps >= anySteps) return preflight
  const left = Math.max(0, steps - stepsDone)
  return { ...preflight, steps: left, expectedSeconds: (expectedSeconds * left) / Math.max(1, steps) }
}

/** One line with the workers, threads, needed and free memory, bytes per step and expected time. */
export function preflightLine(preflight: Preflight, goesOn = false): string {
  const { ranks, memoryBytes, freeBytes, limitBytes = Infinity, host, bytesPerStep, steps, expectedSeconds = 0 } = preflight
  const parts = [
    workersText(preflight),
    // An agent has no dataset, so its memory is not estimated.
    ...(memoryBytes === 0
      ? []
      : [
          `${formatBytes(memoryBytes)} needed of ${formatBytes(Math.min(freeBytes, limitBytes))} ${limitBytes < freeBytes ? 'allowed' : 'free'}${host ? ` on ${host}` : ''}`,
        ]),
    // The traffic of a system with roles is not known in advance, or only that of its score, which is below 16 bytes.
    ...(bytesPerStep < 16 && ranks > 1 ? [] : [`${formatBytes(bytesPerStep)} sent per worker and step`]),
    ...(steps >= anySteps ? [] : [`${grouped(steps)} ${goesOn ? 'more ' : ''}${steps === 1 ? 'step' : 'steps'}`]),
    // Shorter runs consist mostly of start-up time, which cannot be predicted.
    ...(expectedSeconds < 1 ? [] : [`about ${formatSeconds(expectedSeconds)}`]),
  ]
  return parts.join(' · ')
}

function workersText({ ranks, threads, processes, numHosts }: Preflight): string {
  if (processes === undefined) return `${counted(ranks, 'worker')}, ${counted(threads, 'thread')}`
  const where = numHosts === undefined ? '' : ` on ${counted(numHosts, 'host')}`
  return `${counted(ranks, 'worker')}, ${processes} ${processes === 1 ? 'process' : 'processes'}${where}`
}

/** The warning for more workers than cores. */
export function crowdedLine({ ranks, expectedSeconds }: Preflight, cores: number): string {
  const time = (expectedSeconds ?? 0) < 1 ? '' : `, about ${formatSeconds(expectedSeconds ?? 0)} or more`
  return `${ranks} workers take turns on ${counted(cores, 'core')}: not faster than --workers ${cores}${time}`
}

function stepText(
  { loss, samples, time, acting }: StepEvent,
  first: StepEvent,
  { scoreName = 'loss', samples: unit = 'rows', simulated }: RunDisplayOptions,
): string {
  const rows = time > first.time ? `, ${formatNumber((samples - first.samples) / (time - first.time))} ${unit}/s` : ''
  const rate = rows !== '' && simulated ? `${rows} (simulated)` : rows
  const lag = acting?.policyLag === undefined ? '' : `, policy lag ${formatNumber(acting.policyLag)}`
  // A run with differential privacy reports no loss.
  return `${Number.isNaN(loss) ? `${scoreName} unknown` : `${scoreName} ${formatMetric(scoreName, loss)}`}${rate}${lag}`
}
