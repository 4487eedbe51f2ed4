import { memoryNotes, type RunEvent, unsavedText } from '../../../run/options/events.ts'
import { anySteps, type Preflight } from '../../../records/record.ts'
import { formatBytes, formatMetric, formatNumber, formatSeconds, formatTrainTime } from '../../terminal/format.ts'
import type { Output } from '../../terminal/output.ts'
import { createProgress, type Progress } from '../../terminal/progress.ts'

type StepEvent = Extract<RunEvent, { type: 'step' }>

/** What a display is told about the run. */
export interface RunDisplayOptions {
  /** What stands before the bar. */
  readonly title: string
  /** What to say at the start, in place of ranks and memory. */
  readonly announcement?: string
  /** What evaluations measure. */
  readonly metricName: string
  /** What steps report (default `loss`). */
  readonly scoreName?: string
  /** What is learned from (default `rows`). */
  readonly samples?: string
  /** The clock is that of `virtual`: times and rates are no measurements. */
  readonly simulated?: boolean
  /** Cores that all ranks share; absent where they have others, or a clock of their own. */
  readonly cores?: number | undefined
  /** Of an earlier run that this one goes on from. */
  readonly stepsDone?: number
  /** If a second run follows: how many times as many rows it has. Its memory is announced, unless it has to train in passes. */
  readonly growth?: number
}

/** Most lines of evaluations; the bar shows those between. */
const maxScoreLines = 20

/** Shows one run while it goes on: the preflight line, a bar over its steps with the loss, up to twenty lines of evaluations. */
export class RunDisplay implements Disposable {
  readonly #output: Output
  readonly #options: RunDisplayOptions
  #progress: Progress | undefined
  #first: StepEvent | undefined
  #totalSteps = 0
  #shownStep = -1
  /** On the train clock, as everything that is said of the run. */
  #seconds = 0

  constructor(output: Output, options: RunDisplayOptions) {
    this.#output = output
    this.#options = options
  }

  readonly onEvent = (event: RunEvent): void => {
    switch (event.type) {
      case 'chosen':
        this.#output.note(event.reason)
        return
      case 'preflight':
        // Some estimators learn several times, and keep the best.
        if (!this.#output.json && this.#progress === undefined) {
          const { announcement, cores, stepsDone = 0, growth = 1 } = this.#options
          const left = whatIsLeft(grown(event.preflight, growth), stepsDone)
          this.#output.note(announcement ?? preflightLine(left, stepsDone > 0))
          for (const note of memoryNotes(left)) this.#output.note(note)
          if (cores !== undefined && left.ranks > cores) this.#output.note(crowdedLine(left, cores))
        }
        this.#totalSteps = event.preflight.steps
        this.#progress = createProgress(this.#output, {
          title: this.#options.title,
          total: event.preflight.steps < anySteps ? event.preflight.steps : Number.POSITIVE_INFINITY,
          unit: 'steps',
          elapsed: () => formatTrainTime(this.#seconds, this.#options.simulated),
        })
        return
      case 'step':
        // The rate of this process: a resumed run counts from where it went on.
        this.#first ??= event
        this.#seconds = event.time
        this.#progress?.update(event.step, stepText(event, this.#first, this.#options), event.steps < anySteps ? event.steps : undefined)
        return
      case 'evaluation':
        this.#showScore(event)
        return
      case 'unsaved':
        this.#note(unsavedText(event))
        return
      case 'checkpoint':
      case 'lost':
        return
    }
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
    // Learners that see all rows in every step score every step: the bar shows it, a line for each would bury everything else.
    if (epoch === step || !this.#isDue(step)) {
      this.#progress?.update(step, score)
      return
    }
    this.#shownStep = step
    const of = split === 'test' ? '' : `${split} `
    const at = epoch < 0.1 ? `step ${step}` : `epoch ${Number(epoch.toFixed(2))}`
    this.#progress?.note(`${at}: ${of}${score} after ${formatTrainTime(time, simulated)}`)
  }

  /** One step in each twentieth of the run, with all its splits. */
  #isDue(step: number): boolean {
    const part = (at: number): number => Math.floor((maxScoreLines * at) / Math.max(1, this.#totalSteps))
    return step === this.#shownStep || part(step) > part(this.#shownStep)
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

function grown(preflight: Preflight, factor: number): Preflight {
  const { limitBytes = preflight.freeBytes } = preflight
  const memoryBytes = preflight.memoryBytes + (factor - 1) * (preflight.rowBytes ?? 0)
  return memoryBytes <= limitBytes ? { ...preflight, memoryBytes } : preflight
}

/** Of a run that goes on. */
function whatIsLeft(preflight: Preflight, stepsDone: number): Preflight {
  const { steps, expectedSeconds = 0 } = preflight
  if (steps >= anySteps) return preflight
  const left = Math.max(0, steps - stepsDone)
  return { ...preflight, steps: left, expectedSeconds: (expectedSeconds * left) / Math.max(1, steps) }
}

/** Ranks, threads, memory needed and free, bytes per step, expected time: all in one line. */
export function preflightLine(
  { ranks, threads, memoryBytes, freeBytes, limitBytes = Infinity, bytesPerStep, steps, expectedSeconds = 0 }: Preflight,
  goesOn = false,
): string {
  const parts = [
    `${ranks} ${ranks === 1 ? 'rank' : 'ranks'}, ${threads} ${threads === 1 ? 'thread' : 'threads'}`,
    // An agent's rows come into being as it acts.
    ...(memoryBytes === 0
      ? []
      : [
          `${formatBytes(memoryBytes)} needed of ${formatBytes(Math.min(freeBytes, limitBytes))} ${limitBytes < freeBytes ? 'allowed' : 'free'}`,
        ]),
    // What roles tell each other is known once they have.
    ...(bytesPerStep === 0 && ranks > 1 ? [] : [`${formatBytes(bytesPerStep)} sent per rank and step`]),
    ...(steps >= anySteps ? [] : [`${steps.toLocaleString('en-US')} ${goesOn ? 'more ' : ''}${steps === 1 ? 'step' : 'steps'}`]),
    // Of shorter runs the start is most, which nobody can foretell.
    ...(expectedSeconds < 1 ? [] : [`about ${formatSeconds(expectedSeconds)}`]),
  ]
  return parts.join(' · ')
}

/** What to expect where ranks wait for each other's cores. */
export function crowdedLine({ ranks, expectedSeconds }: Preflight, cores: number): string {
  const time = (expectedSeconds ?? 0) < 1 ? '' : `, about ${formatSeconds(expectedSeconds ?? 0)} or more`
  return `${ranks} ranks take turns on ${cores} ${cores === 1 ? 'core' : 'cores'}: not faster than --workers ${cores}${time}`
}

function stepText(
  { loss, samples, time }: StepEvent,
  first: StepEvent,
  { scoreName = 'loss', samples: unit = 'rows', simulated }: RunDisplayOptions,
): string {
  const rows = time > first.time ? `, ${formatNumber((samples - first.samples) / (time - first.time))} ${unit}/s` : ''
  const rate = rows !== '' && simulated ? `${rows} (simulated)` : rows
  return `${scoreName} ${formatMetric(scoreName, loss)}${rate}`
}
