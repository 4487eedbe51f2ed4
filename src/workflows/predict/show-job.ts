import { formatCount } from '../../base/text/format.ts'
import { type JobProgress, RowJob } from './jobs/row-job.ts'
import type { Opened } from './open-answerer.ts'
import type { AnswerOptions } from '../../nn/inference/answerer.ts'
import { withTableFlags } from '../read/table-flags.ts'
import type { Interrupts, Progress, Reporter } from '../caller.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import type { WorkerOptions } from '../../run/options/spec.ts'

interface Showing {
  readonly command: string
  readonly flags: object
  readonly output: Reporter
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
      shown = { stage, progress: output.progress({ title: stage === 'scan' ? 'read' : command, total, unit }) }
    }
    shown.progress.update(done, unit === 'bytes' && rows > 0 ? `${formatCount(rows)} rows` : '', total)
  }
  await using job = new RowJob(opened, {
    spread: pickWorkerOptions(flags as WorkerOptions),
    asked,
    signal: stop.signal,
    onGuess: (line) => output.note(withTableFlags(line)),
    onProgress,
    // Ctrl-C must end the workers, and remove the copy of the model.
    onWorkers: () => stop.listen(),
  })
  return await work(job).finally(() => shown?.progress.close())
}
