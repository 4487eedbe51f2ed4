import { StageClock } from '../../base/stage-clock.ts'
import { formatSeconds } from '../../base/text/format.ts'
import { type PassProgress, watchPasses } from '../../data/splits/progress.ts'
import type { CommandContext } from './context.ts'
import { createProgress, linePauseMs, sinksWithBar } from './progress.ts'
import type { Progress } from '../../workflows/caller.ts'

/** The tasks that do each kind of work. A stage has several passes, so its name alone would seem to start again and again. */
const tasksByWork = {
  'reading the files': ['tableSplit'],
  'decoding the files': ['decodeSplit'],
  'choosing rows': ['findKeys', 'countGroups', 'countPassing'],
  'counting the classes': ['countClasses', 'countMaskValues'],
  'drawing a sample': ['copyPicked', 'sampleColumns'],
  'summarising the columns': ['summariseColumns', 'continueSums', 'sumSplitByClass', 'sumSplitProducts'],
  'preparing the rows': ['keepAndRun'],
  'predicting the rows': ['scoreSplit', 'countInSplit', 'labelSplit', 'callEstimator'],
  'looking for duplicates': ['findCopies'],
}

const workOf = (task: string): string => Object.entries(tasksByWork).find(([, tasks]) => tasks.includes(task))?.[0] ?? 'checking the rows'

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
  const titleOf = (task: string): string => `${clock.stage}: ${workOf(task)}`
  function showBar({ task, done, total }: PassProgress): void {
    if (done === total) return closeBar()
    if (!sinksWithBar.has(output.stderr)) bar = createProgress(output, { title: titleOf(task), total, unit: 'splits' })
    bar?.update(done, undefined, total)
  }
  function showLine({ task, done, total }: PassProgress): void {
    // The lines of a long job become rarer, down to one a minute.
    if (output.json || now() - output.notedMs < Math.min(60_000, linePauseMs + 100 * clock.seconds)) return
    const share = done === 0 ? '' : ` (${Math.floor((100 * done) / total)} %)`
    output.note(`${titleOf(task)}${share}, ${formatSeconds(clock.seconds)} since the start`)
  }
  const show = output.stderr.isTTY === true ? showBar : showLine
  const watching = watchPasses((pass) => {
    if (pass.total > 1) show(pass)
  })
  clock.onStage = closeBar
  return Object.assign(clock, {
    [Symbol.dispose]() {
      watching[Symbol.dispose]()
      closeBar()
    },
  })
}
