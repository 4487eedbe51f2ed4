import { reworded, TuttiError } from '../../../base/errors.ts'
import type { RunRecord } from '../../../engine/records/record.ts'
import { resumeCommand } from './saved-settings.ts'

/** The error codes of runs that ended because a worker was lost or timed out. */
const ofLostWorkers: ReadonlySet<string> = new Set(['PEER_LOST', 'COLLECTIVE_TIMEOUT'])

/** The facts about a failed run that its error lacks. */
interface FailedRun {
  readonly dir: string
  /** Whether the run was resumed, so that an earlier checkpoint exists. */
  readonly isResumed: boolean
  readonly keepBest: boolean
}

/** Adds to the error of a run how to resume it, or why nothing was saved. */
export function withWhatIsSaved(error: unknown, { dir, isResumed, keepBest }: FailedRun): unknown {
  const record = (error as { record?: RunRecord }).record
  if (!(error instanceof TuttiError) || record === undefined) return error
  const { code, message, details } = error
  const isLost = ofLostWorkers.has(code)
  // The command below replaces the library's advice.
  const notes = [message.replace(' (resume from the last checkpoint)', '')]
  if (keepBest && isLost && details['best.onnx'] === undefined) notes.push('no model had been scored yet, so there is no best one')
  // The last checkpoint of an exploded run has the ruined model.
  if (details['hasExploded']) return error
  if (record.summary.checkpoint !== undefined || (isResumed && (isLost || code === 'ABORT')))
    notes.push(`resume with: ${resumeCommand(dir)}`)
  else if (isLost) notes.push('nothing is saved, because the run had no checkpoint yet (start it again)')
  return reworded(error, notes.join('; '))
}
