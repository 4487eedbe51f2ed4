import { restartText } from '../../engine/records/run-outcome.ts'
import type { ErrorJSON } from '../../base/errors.ts'
import { formatBytes } from '../../base/text/format.ts'
import type { MetricRow, Preflight, Replacement, Restart } from '../../engine/records/record.ts'
import type { UnsavedEvent } from '../../engine/checkpoint/checkpoint-writes.ts'
import { warn } from '../../base/warn.ts'

/** The event that becomes a row of the metrics. */
type Measurement<Type extends MetricRow['kind']> = { readonly type: Type } & Omit<Extract<MetricRow, { kind: Type }>, 'kind'>

/** The events that `onEvent` receives during a run. Progress bars and the writer of the record listen to the same events. */
export type RunEvent =
  /** The system that `system: 'auto'` chose, with a one-line reason. */
  | { readonly type: 'chosen'; readonly system: string; readonly reason: string }
  | { readonly type: 'preflight'; readonly preflight: Preflight }
  /** `time` is the training time so far, in seconds. For an agent, `acting` is set, and `loss` is the return of its last evaluation. */
  | (Measurement<'step'> & { readonly steps: number })
  | Measurement<'evaluation'>
  | { readonly type: 'checkpoint'; readonly step: number; readonly dir: string }
  /** A checkpoint or the final record could not be written, for example because the disk is full. The run continues. */
  | UnsavedEvent
  /** A worker has failed, and a new one takes its rank. */
  | ({ readonly type: 'replaced' } & Replacement)
  /** All workers have started again. */
  | ({ readonly type: 'restarted' } & Restart)
  /** The run waits for more hosts. `message` is a line for the user. */
  | { readonly type: 'waiting'; readonly message: string }
  /** The training has ended, and a workload computes a slow score, or says why it does not. */
  | { readonly type: 'scoring'; readonly message: string }
  /** A worker compiles the model for its GPU, or has compared its first step with the CPU. */
  | { readonly type: 'device'; readonly message: string }
  /** A failure ends the run. */
  | { readonly type: 'lost'; readonly error: ErrorJSON }

/** Passes an event to the listener. Without one, the events that the user must not miss become warnings. */
export function tell(event: RunEvent, { onEvent }: { readonly onEvent?: (event: RunEvent) => void }): void {
  if (onEvent) onEvent(event)
  else for (const note of notesOf(event)) warn(note)
}

/** The lines that the user must see about an event. */
export function notesOf(event: RunEvent): string[] {
  if (event.type === 'preflight') return memoryNotes(event.preflight)
  if (event.type === 'unsaved') return [unsavedText(event)]
  if (event.type === 'restarted') return [restartText(event)]
  return event.type === 'waiting' ? [event.message] : []
}

/** Formats an {@link UnsavedEvent} as one line. */
export function unsavedText({ what, step, error }: UnsavedEvent): string {
  return `the ${what}${what === 'checkpoint' ? ` of step ${step}` : ''} was not saved: ${error.message}`
}

/** Notes for the user if a run trains in passes because its rows do not fit, or if it exceeds its memory limit. */
export function memoryNotes({ memoryBytes, inMemoryBytes, limitBytes = Infinity }: Preflight): string[] {
  const notes = [
    inMemoryBytes !== undefined &&
      `training in passes: the rows do not fit into memory (${formatBytes(inMemoryBytes)} needed), so they are read from the disk in blocks`,
    memoryBytes > limitBytes &&
      `the run needs ${formatBytes(memoryBytes)}, more than its limit of ${formatBytes(limitBytes)}, because Node, idle workers and the names of categories need memory, too`,
  ]
  return notes.filter((note) => note !== false)
}
