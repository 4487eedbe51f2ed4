import { formatCount } from '../../../base/text/format.ts'
import { type JobProgress, RowJob } from '../../../estimators/predict/jobs/row-job.ts'
import type { Opened } from '../../../estimators/predict/open-answerer.ts'
import type { AnswerOptions } from '../../../nn/inference/answerer.ts'
import { settingsOf, spreadOf } from '../../options/run-options.ts'
import { withTableFlags } from '../../options/table-flags.ts'
import type { Interrupts } from '../../terminal/interrupts.ts'
import type { Output } from '../../terminal/output.ts'
import { createProgress, type Progress } from '../../terminal/progress.ts'
import { workerFlags } from './worker-flags.ts'

interface Showing {
  readonly command: string
  readonly flags: object
  readonly output: Output
  readonly stop: Interrupts
}

/** Runs a job on the workers that the flags name, with a progress display for each of its stages. */
export async function showJob<Result>(
  opened: Opened,
  asked: AnswerOptions,
  { command, flags, output, stop }: Showing,
  work: (job: RowJob) => Promise<Result>,
): Promise<Result> {
  const unit = 'width' in opened.answerer.inputs ? 'bytes' : 'rows'
  let shown: { readonly stage: string; readonly progress: Progress } | undefined
  function onProgress({ stage, done, total, rows }: JobProgress): void {
    if (shown?.stage !== stage) {
      shown?.progress.close()
      shown = { stage, progress: createProgress(output, { title: stage === 'scan' ? 'read' : command, total, unit }) }
    }
    shown.progress.update(done, unit === 'bytes' && rows > 0 ? `${formatCount(rows)} rows` : '', total)
  }
  await using job = new RowJob(opened, {
    spread: spreadOf(settingsOf({ ...flags }, workerFlags)),
    asked,
    signal: stop.signal,
    onGuess: (line) => output.note(withTableFlags(line)),
    onProgress,
    // Ctrl-C must end the workers, and remove the copy of the model.
    onWorkers: () => stop.listen(),
  })
  return await work(job).finally(() => shown?.progress.close())
}
