import { reportedText, scoreOfRun, scoreText } from '../../../engine/records/run-score.ts'
import type { CompareCase, CompareProgress } from '../../../experiments/compare/compare.ts'
import { rankLoss } from '../../../engine/records/run-outcome.ts'
import type { RunRecord } from '../../../engine/records/record.ts'
import { formatMetric, formatTrainTime } from '../../../base/text/format.ts'
import type { Output } from '../../terminal/output.ts'
import { createProgress } from '../../terminal/progress.ts'
import { noteOf } from '../run/run-display.ts'
import type { Progress } from '../../../workflows/caller.ts'

/** Shows the progress of a comparison: a bar for the current run, and a line for each finished run. */
export class CompareDisplay implements Disposable {
  readonly #output: Output
  readonly #scoreOf: (one: CompareCase) => string
  #progress: Progress | undefined
  #seconds = 0

  /** @param scoreOf - The name of the value that the steps of a case report (default: `loss`) */
  constructor(output: Output, scoreOf: (one: CompareCase) => string = () => 'loss') {
    this.#output = output
    this.#scoreOf = scoreOf
  }

  readonly onProgress = ({ run, runs, case: one, event }: CompareProgress): void => {
    const title = `[${run}/${runs}] ${caseTitle(one)}`
    this.#output.watcher?.onEvent?.(event)
    switch (event.type) {
      case 'begin':
        return
      case 'preflight':
        this.#seconds = 0
        this.#progress = createProgress(this.#output, {
          title,
          total: event.preflight.steps,
          unit: 'steps',
          elapsed: () => formatTrainTime(this.#seconds, one.fabric === 'virtual'),
        })
        return
      case 'step': {
        const name = this.#scoreOf(one)
        this.#seconds = event.time
        this.#progress?.update(event.step, `${name} ${formatMetric(name, event.loss)}`, event.steps)
        return
      }
      case 'end':
        this.close()
        if (!this.#output.json && !event.isKept) this.#output.note(`${title}: ${endText(event.record)}`)
        return
      case 'skipped':
        if (!this.#output.json && !event.isPostponed) this.#output.note(`${title}: left out, ${event.reason}`)
        return
      default: {
        const note = noteOf(event)
        if (note !== undefined) this.#output.note(`${title}: ${note}`)
      }
    }
  }

  close(): void {
    this.#progress?.close()
    this.#progress = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

/** For example, `lenet-5/mnist · bsp · mpi ×2 · 10,000 rows`. Mentions injected faults, too. */
export function caseTitle({ workload, system, systemOptions = {}, fabric, workers, rows, faults }: CompareCase): string {
  const spread = workers === 1 && fabric !== 'virtual' ? 'solo' : `${fabric} ×${workers}`
  const size = rows === undefined ? '' : ` · ${rows.toLocaleString('en-US')} rows`
  const loss = faults?.some((fault) => fault.kind !== 'slow') ? ' · a worker is lost on purpose' : ''
  const settings = Object.entries(systemOptions).map(([name, value]) => `:${name}=${String(value)}`)
  const id = (typeof system === 'string' ? system : system.id) + settings.join('')
  return `${workload} · ${id === spread ? id : `${id} · ${spread}`}${size}${loss}`
}

function endText(record: RunRecord): string {
  const { config, summary } = record
  const loss = rankLoss(record)
  if (loss?.injected) {
    if (loss.isMissed) return `rank ${loss.ranks.join(', ')} ended before its fault was due`
    const who = loss.ranks.length > 1 ? `ranks ${loss.ranks.join(', ')} were lost` : `rank ${loss.ranks.join()} was lost`
    if (loss.level === 3) return `${who} and the run continued to its end`
    return `${who} at step ${loss.step}; ${loss.level === 2 ? 'resumable' : 'not resumable'}`
  }
  if (summary.status === 'failed') return `failed: ${summary.error?.message ?? 'no reason given'}`
  const { score } = scoreOfRun(record)
  const reported = summary.finalMetric === undefined ? undefined : reportedText(config.metric.name, summary.finalMetric)
  const result = score ? scoreText(score) : reported
  const time = formatTrainTime(summary.trainSeconds, config.paradigm === 'virtual')
  return `${result ? `${result} in ` : ''}${time}${summary.status === 'interrupted' ? ' (interrupted)' : ''}`
}
