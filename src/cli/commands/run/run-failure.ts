import { errorFromJSON, TuttiError } from '../../../errors.ts'
import type { RunRecord } from '../../../records/record.ts'

/** Codes of runs that were given up, though they could have continued. */
const ofLostWorkers: ReadonlySet<string> = new Set(['PEER_LOST', 'COLLECTIVE_TIMEOUT'])

/** What a command knows of a run that has failed. */
export interface FailedRun {
  readonly dir: string
  /** The run continued another one, whose checkpoint is still there. */
  readonly isResumed: boolean
  readonly keepBest: boolean
}

/** Adds to the error of a run what is saved and how to continue, or why nothing is saved. */
export function withWhatIsSaved(error: unknown, { dir, isResumed, keepBest }: FailedRun): unknown {
  const record = (error as { record?: RunRecord }).record
  if (!(error instanceof TuttiError) || record === undefined) return error
  const { code, message, details } = error
  const isLost = ofLostWorkers.has(code)
  const notes = [message]
  if (keepBest && isLost && details['best.onnx'] === undefined) notes.push('no model had been scored yet, so there is no best one')
  if (record.summary.checkpoint !== undefined || (isResumed && (isLost || code === 'ABORT')))
    notes.push(`go on with: tutti run --resume ${dir}`)
  else if (isLost) notes.push('nothing is saved, because the run had no checkpoint yet (start it again)')
  const hinted = errorFromJSON({ code, message: notes.join('; '), details })
  hinted.cause = error
  return hinted
}
