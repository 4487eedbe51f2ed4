import type { StageClock } from '../../base/stage-clock.ts'
import type { RunEvent } from './events.ts'

/** The key of an option of `Pipeline.fit`: a function that it calls when all steps before the last one are fitted. */
export const onSummarised = Symbol('onSummarised')

export interface TimedOptions {
  readonly [onSummarised]?: () => void
}

/** Moves a clock from `summarise` to `prepare`. */
export function endSummaries(clock: StageClock): void {
  if (clock.stage === 'summarise') clock.enter('prepare')
}

/** Moves a clock on to `train` and `score`. The start of the workers and the loading of their rows belong to `prepare`. */
export function timeRun(clock: StageClock, event: RunEvent): void {
  if (event.type === 'preflight') endSummaries(clock)
  else if (event.type === 'step' && clock.stage === 'prepare') clock.enter('train', event.time)
  else if (event.type === 'scoring') clock.enter('score')
}
