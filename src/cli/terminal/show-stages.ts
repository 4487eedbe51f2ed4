import { StageClock } from '../../base/stage-clock.ts'
import type { CommandContext } from './context.ts'

/** The clock of a command. Its first stage is `start`. */
export function showStages({ startedMs }: CommandContext): StageClock & Disposable {
  return Object.assign(new StageClock('start', startedMs), { [Symbol.dispose]() {} })
}
