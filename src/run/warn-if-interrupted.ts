import { signalOf } from '../base/abort.ts'
import { AbortError } from '../base/errors.ts'
import type { RunRecord } from '../engine/records/record.ts'
import type { RunOptions } from './options/spec.ts'
import { warn } from '../base/warn.ts'

/** An interrupted run resolves, so that a script can use its model. This function warns that the model is unfinished. */
export async function warnIfInterrupted<Run extends RunRecord>(
  name: string,
  options: RunOptions | undefined,
  start: () => Promise<Run>,
): Promise<Run> {
  if (signalOf(name, options)?.aborted) throw new AbortError(`${name}: aborted before the start, so nothing was learned`)
  const run = await start()
  const { status, steps, checkpoint } = run.summary
  if (status === 'interrupted') {
    const most = run.config.preflight.steps
    const advice = checkpoint === undefined ? 'set out to make the next run resumable' : 'resume continues it'
    warn(
      `${name}: interrupted at step ${steps} of ${most}, so the model has not finished learning (summary.status is interrupted; ${advice})`,
    )
  }
  return run
}
