import { StageClock } from '../../base/stage-clock.ts'
import { formatCount, formatSeconds } from '../../base/text/format.ts'
import { watchPasses } from '../../data/splits/progress.ts'
import type { CommandContext } from './context.ts'
import { sinksWithBar } from './output.ts'
import { createProgress, linePauseMs, type Progress } from './progress.ts'

/**
 * The clock of a command, whose first stage is `start`. Until it is disposed, each pass over a large table shows its progress under the name
 * of the stage. It needs no timer, because a pass may block this thread.
 */
export function showStages(
  { output, startedMs }: Pick<CommandContext, 'output' | 'startedMs'>,
  now = () => performance.now(),
): StageClock & Disposable {
  const clock = new StageClock('start', startedMs, now)
  let bar: Progress | undefined
  function closeBar(): void {
    bar?.close()
    bar = undefined
  }
  function showBar(done: number, total: number): void {
    if (done === total) return closeBar()
    if (!sinksWithBar.has(output.stderr)) bar = createProgress(output, { title: clock.stage, total, unit: 'splits' })
    bar?.update(done, undefined, total)
  }
  function showLine(done: number, total: number): void {
    // The lines of a long job become rarer, down to one a minute.
    if (output.json || now() - output.notedMs < Math.min(60_000, linePauseMs + 100 * clock.seconds)) return
    output.note(`${clock.stage}: ${formatCount(done)} of ${formatCount(total)} splits, ${formatSeconds(clock.seconds)} since the start`)
  }
  const show = output.stderr.isTTY === true ? showBar : showLine
  const watching = watchPasses(({ done, total }) => {
    if (total > 1) show(done, total)
  })
  clock.onStage = closeBar
  return Object.assign(clock, {
    [Symbol.dispose]() {
      watching[Symbol.dispose]()
      closeBar()
    },
  })
}
