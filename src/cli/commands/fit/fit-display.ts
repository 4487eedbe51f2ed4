import { shownText } from '../../../base/text/fault-text.ts'
import { AbortError } from '../../../base/errors.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { isTable } from '../../../data/is-table.ts'
import { limitsOf, type SearchProgress, searchWorkers } from '../../../estimators/automl/search-models.ts'
import type { Stage, WorkflowListener, WorkflowOptions } from '../../../workflows/fit/workflow.ts'
import { type RunEvent, unsavedText } from '../../../run/options/events.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { formatCount, formatMetric } from '../../../base/text/format.ts'
import { createProgress, lateProgress } from '../../terminal/progress.ts'
import { noteChange, RunDisplay } from '../run/run-display.ts'
import { leaderboardText } from './leaderboard-text.ts'
import type { StageClock } from '../../../base/stage-clock.ts'
import { choosesOnHosts } from '../../../fabric/host-choice.ts'
import type { RowRules } from '../../../data/row-rules.ts'
import type { Interrupts, Progress } from '../../../workflows/caller.ts'
import { droppedIds } from '../../../workflows/read/column-notes.ts'

interface DisplayFacts {
  readonly clock: StageClock
  /** What Ctrl-C waits for while workers run. */
  readonly saving: string | undefined
  /** The cores that all workers share. */
  readonly cores: number | undefined
  /** Sites may leave out rows, so the second fit does not claim to have all. */
  readonly isAtSites?: boolean
}

/** Shows the stages of `tutti fit`, and decides in each of them what Ctrl-C waits for. */
export class FitDisplay implements WorkflowListener, Disposable {
  stage: Stage['name'] | undefined
  /** The file of the first model of a search, once it is saved. */
  earlyModel: string | undefined
  readonly #context: CommandContext
  readonly #stop: Interrupts
  readonly #options: WorkflowOptions
  readonly #facts: DisplayFacts
  #progress: Progress | undefined
  /** The number of workers, if the hosts have decided it. */
  #workers: number | undefined
  #run: RunDisplay | undefined

  constructor(context: CommandContext, stop: Interrupts, options: WorkflowOptions, facts: DisplayFacts) {
    this.#context = context
    this.#stop = stop
    this.#options = options
    this.#facts = facts
  }

  get clock(): StageClock {
    return this.#facts.clock
  }

  onColumns(rows: Dataset, kept?: readonly number[], rules?: RowRules): void {
    for (const text of isTable(rows) ? droppedIds(rows, kept, rules) : []) this.onNote(text)
  }

  async onStage(stage: Stage): Promise<void> {
    const { output } = this.#context
    const { estimator } = this.#options
    this.close()
    this.stage = stage.name
    switch (stage.name) {
      case 'embed':
        this.#progress = lateProgress(output, { title: 'embedding', unit: 'texts' })
        return
      case 'search':
        return
      case 'searched':
        // The search can be replayed from its checkpoint, so Ctrl-C may now end the command at once.
        await this.#stop.close()
        if (stage.found.run.summary.status === 'interrupted') output.print(leaderboardText(stage.found))
        return
      case 'fit':
      case 'refit':
        if (estimator !== undefined) this.#run = this.#displayOf(stage)
        else this.#progress = lateProgress(output, { title: `fitting the best model on ${formatCount(stage.rows)} rows`, unit: '%' })
        return
      case 'score': {
        if (estimator === undefined) return
        const fitted = `fitted on ${formatCount(stage.rows)} rows`
        if (!output.json) output.note(`saved ${stage.path}, ${fitted}; scoring it (if you stop now, continue with --resume)`)
        // The scores can be computed again from the saved model.
        await this.#stop.close()
        if (this.#stop.signal.aborted)
          throw new AbortError(`interrupted before the model was scored; ${stage.path} is the model, ${fitted}`)
        return
      }
      case 'threshold':
        this.#progress = lateProgress(output, { title: 'choosing the threshold', unit: 'folds' })
        return
      case 'importances':
        this.#progress = lateProgress(output, { title: 'feature importances', unit: 'columns' })
    }
  }

  onWork({ done, total }: { readonly done: number; readonly total: number }): void {
    this.#progress?.update(done, undefined, total)
  }

  onEarlyModel(path: string): void {
    const { output } = this.#context
    if (this.earlyModel === undefined && !output.json) (this.#progress ?? output).note(`a first model is in ${path}; the search continues`)
    this.earlyModel = path
  }

  onNote(text: string): void {
    // Notes come after the work of a stage, except for the warning that the second fit of a search will be late.
    if (this.stage !== 'refit' || this.#run) this.close()
    this.#context.output.note(text)
  }

  readonly onEvent = (event: RunEvent): void => {
    const { output, endWith } = this.#context
    // Ctrl-C must leave no processes behind.
    this.#stop.listen(event.type === 'preflight' ? undefined : this.#facts.saving)
    if (event.type === 'unsaved' && event.what === 'record' && this.stage !== 'refit') endWith(exitCodes.failed)
    const isOpen = this.#options.hostsFrom !== undefined || choosesOnHosts(this.#options)
    if (event.type === 'preflight' && isOpen) this.#workers = event.preflight.ranks
    if (event.type === 'restarted') {
      this.#workers = event.workers
      // The next bar of a search has the new title.
      if (this.stage === 'search') this.close()
    }
    if (!this.#run) output.watcher?.onEvent?.(event)
    if (this.#run) this.#run.onEvent(event)
    else if (event.type === 'unsaved') (this.#progress ?? output).note(unsavedText(event))
    else noteChange(event, output.json ? output : (this.#progress ?? output))
  }

  readonly onProgress = ({ fits, seconds, metric, positive, best }: SearchProgress): void => {
    const total = Math.ceil(60 * (limitsOf(this.#options).minutes ?? Number.POSITIVE_INFINITY))
    const isTimed = Number.isFinite(total)
    const title = `search ×${this.#workers ?? searchWorkers(this.#options)}`
    this.#progress ??= createProgress(this.#context.output, { title, total, unit: isTimed ? 's' : 'fits' })
    const name = positive === undefined ? metric : `${metric} of '${shownText(positive)}'`
    const score = best === undefined ? 'no model has all folds yet' : `best ${name} ${formatMetric(metric, best)}`
    this.#progress.update(isTimed ? Math.min(total, Math.floor(seconds)) : fits, isTimed ? `${formatCount(fits)} fits, ${score}` : score)
  }

  #displayOf({ name, rows, refitRows = rows }: Extract<Stage, { name: 'fit' | 'refit' }>): RunDisplay {
    const { estimator, fabric } = this.#options
    const title = (workers: number): string => `${estimator} ×${workers}`
    const [all, stage] = this.#facts.isAtSites ? ['', 'second fit'] : ['all ', 'all rows']
    return new RunDisplay(this.#context.output, {
      metricName: 'score',
      simulated: fabric === 'virtual',
      ...(name === 'fit'
        ? { title, cores: this.#facts.cores, growth: refitRows / rows }
        : { title: (workers) => `${title(workers)}, ${stage}`, announcement: `fitting again on ${all}${formatCount(rows)} rows` }),
    })
  }

  /** Ends the bar of the current stage. Idempotent. */
  close(): void {
    this.#progress?.close()
    this.#run?.close()
    this.#progress = this.#run = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }
}
