import { restartText } from '../../../engine/records/run-outcome.ts'
import { listed, shownText } from '../../../base/text/fault-text.ts'
import type { StreamEvent, StreamProgress, StreamRun } from '../../../run/stream/stream-spec.ts'
import { withTableFlags } from '../../../workflows/read/table-flags.ts'
import { counted, formatCount, formatMetric, formatNumber } from '../../../base/text/format.ts'
import { Output } from '../../terminal/output.ts'
import { createProgress } from '../../terminal/progress.ts'
import { ofClasses } from '../../../estimators/model-contents.ts'
import type { Progress } from '../../../workflows/caller.ts'

/** A model differs from the baseline if its errors are smaller or larger by this share. */
const clearGain = 0.03

/** Replaces the options of `stream` in a message with flags. */
export function withStreamFlags(text: string): string {
  return withTableFlags(text)
    .replaceAll("task: 'values'", '--task values')
    .replace('exact: true', '--exact')
    .replace("onDrift: 'reset'", '--on-drift reset')
    .replace('the system option clip: false', '--set clip=false')
    .replace('header: false', '--no-header')
    .replace(/(?<=\bas |\bno |leave out )(queue|task|target|output|follow)\b(?=[,)]|$)/g, '--$1')
    .replace('stream: queue needs', 'stream: --queue needs')
}

/** Shows the events of a stream: as lines on standard error, or with `--json` on standard output. */
export class StreamDisplay {
  /** Whether the columns are known and the workers were started. */
  hasStarted = false
  readonly #output: Output
  readonly #progressOutput: Output
  #progress: Progress | undefined
  #metric = 'score'

  /** @param printsPredictions - Whether they go to standard output. On a terminal they would overwrite a progress bar, so lines replace it. */
  constructor(output: Output, printsPredictions: boolean) {
    const { stdout, stderr, json } = output
    this.#output = output
    this.#progressOutput =
      printsPredictions && stdout.isTTY && !output.isQuiet ? new Output(stdout, { write: (text) => stderr.write(text) }, json) : output
  }

  show(event: StreamEvent): void {
    // A stream takes no step while its source is silent, so its start counts as one.
    this.#output.watcher?.onEvent?.(event.type === 'start' ? { type: 'step' } : event)
    if (event.type === 'start') {
      this.hasStarted = true
      this.#metric = event.metric
    }
    if (this.#output.json) this.#output.event('message' in event ? { ...event, message: withStreamFlags(event.message) } : event)
    else if (event.type === 'progress') {
      this.#progress ??= createProgress(this.#progressOutput, { title: 'stream', total: Number.POSITIVE_INFINITY, unit: 'rows' })
      this.#progress.update(event.rows, `${formatCount(event.rowsPerSecond)} rows/s${this.#scores(event)}`)
    } else if (event.type !== 'checkpoint') (this.#progress ?? this.#output).note(lineOf(event))
  }

  showEnd(run: StreamRun): void {
    const { rows, badRows, extremeRows, drifts, score, windowScore, kappa, baselineScore, endedBy, dir, summary } = run
    const seconds = summary.totalSeconds
    this.#progress?.close()
    if (this.#output.json) {
      const scores = { score, windowScore, kappa, baselineScore }
      this.#output.event({ type: 'end', rows, badRows, extremeRows, drifts, ...scores, endedBy, seconds, dir })
      return
    }
    const bad = badRows === 0 ? '' : ` (${formatCount(badRows)} bad)`
    const speed = `${formatCount(rows / seconds)} rows/s`
    this.#output.note(`${counted(rows, 'row')}${bad}, ${speed}${this.#scores(run)}, ${counted(drifts, 'drift')}`)
    if (score !== null && baselineScore !== null) this.#output.note(this.#verdict(score, baselineScore, run.model.classes.length > 0))
    if (extremeRows > 0)
      this.#output.note(
        `the score counts ${counted(extremeRows, 'row')} with extreme values, which the model has not learned (--set clip=false learns all rows)`,
      )
    this.#output.note(`the model and the record are in ${dir}${run.model.classes.length > 0 ? `; the model contains ${ofClasses}` : ''}`)
  }

  #verdict(score: number, baselineScore: number, hasClasses: boolean): string {
    // Accuracy and R² are at most 1, so this is the share of the baseline's errors that the model avoids.
    const gain = (score - baselineScore) / (1 - baselineScore)
    const relation = gain >= clearGain ? 'better than' : gain <= -clearGain ? 'worse than' : 'about as good as'
    const baseline = hasClasses ? 'the most frequent class' : 'the mean'
    return `the model is ${relation} always predicting ${baseline} (${this.#metric} ${formatMetric(this.#metric, baselineScore)})`
  }

  #scores({ score, windowScore, kappa }: StreamProgress): string {
    const metric = this.#metric
    return [
      score === null ? '' : `, ${metric} ${formatMetric(metric, score)}`,
      windowScore === null ? '' : `, window ${formatMetric(metric, windowScore)}`,
      kappa === null ? '' : `, kappa ${formatNumber(kappa)}`,
    ].join('')
  }

  [Symbol.dispose](): void {
    this.#progress?.close()
  }
}

function lineOf(event: Exclude<StreamEvent, { type: 'progress' | 'checkpoint' }>): string {
  switch (event.type) {
    case 'start': {
      const { system, task, target, features } = event
      return shownText(
        `${system} predicts ${task}${target === null || task === 'anomalies' ? '' : ` of ${target}`} from ${listed(features)}`,
      )
    }
    case 'restarted':
      return restartText(event)
    case 'waiting':
    case 'note':
      return withStreamFlags(event.message)
    case 'badRow':
      return `skipped row ${event.row}${event.line === undefined ? '' : ` (line ${event.line})`}: ${withStreamFlags(event.message)}`
    case 'drift':
      return `drift at row ${event.row}: the predictions have changed for the worse; ${event.action === 'reset' ? 'a new model starts' : 'the model continues (--on-drift reset starts a new one)'}`
  }
}
