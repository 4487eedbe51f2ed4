import type { ErrorJSON } from '../../base/errors.ts'
import { isOwnFailure } from './failure-limit.ts'

/** The error that the other ranks receive when `rank` has failed with `error`. */
export function spreadError(error: ErrorJSON, rank: number): ErrorJSON {
  if (!isOwnFailure(error)) return { ...error, details: { ranks: [rank], ...withoutOwn(error.details) } }
  return {
    code: 'PEER_LOST',
    message: `rank ${rank} failed — expected all workers to finish, got: ${error.message}`,
    details: { ranks: [rank], cause: error.code },
  }
}

/** The error of the run. Adds the rank to the message of the first cause, and its host if that is not the driver's host. */
export function causeError(error: ErrorJSON, rank: number, host?: string): ErrorJSON {
  const isOfAll = (!isOwnFailure(error) && error.details['ranks'] !== undefined) || error.code === 'CHECKPOINT'
  const named = isOfAll || error.message.startsWith(`rank ${rank}`)
  const details = { ranks: [rank], ...error.details }
  const who = host === undefined ? `rank ${rank}` : `rank ${rank} on host ${host}`
  return { code: error.code, message: named ? error.message : `${who}: ${error.message}`, details }
}

/** Removes the details that describe the reporting rank. */
function withoutOwn(details: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const { rank: _rank, step: _step, ...rest } = details
  return rest
}
