import type { ErrorCode, ErrorJSON } from '../../base/errors.ts'

/** A rank is not replaced any more after this many failures within `withinSeconds`. */
const mostFailures = 3
const withinSeconds = 60

/** These errors concern the whole run, so every rank records the same one, and a new worker would meet them, too. */
const ofTheRun: ReadonlySet<ErrorCode> = new Set(['PEER_LOST', 'COLLECTIVE_TIMEOUT', 'PROTOCOL', 'ABORT'])

/** Whether a worker that has thrown this error may be replaced. */
export function isOwnFailure({ code }: ErrorJSON): boolean {
  return !ofTheRun.has(code)
}

/** The message of an error, without the rank at its start. */
export function causeText({ message }: ErrorJSON): string {
  return message.replace(/^rank \d+: /, '')
}

/** The error for a worker that ended without reporting one. */
export function silentEnd(rank: number, reason: string): ErrorJSON {
  return { code: 'PEER_LOST', message: reason, details: { ranks: [rank] } }
}

/** Decides when a rank has failed so often that another worker would not help. */
export class FailureLimit {
  /** The times of the recent failures of each rank. */
  readonly #times = new Map<number, number[]>()

  /**
   * Counts a failure.
   * @param hasWorked - The worker has sent a message. If a replacement has not, its failure is the last one
   * @returns The error that ends the run, or undefined if the worker is to be replaced
   */
  count(rank: number, cause: ErrorJSON, seconds: number, hasWorked: boolean): ErrorJSON | undefined {
    const before = this.#times.get(rank)
    const times = [...(before ?? []).filter((time) => seconds - time < withinSeconds), seconds]
    this.#times.set(rank, times)
    if (before === undefined || (hasWorked && times.length < mostFailures)) return undefined
    const how = hasWorked ? `${mostFailures} times within a minute` : 'again at once after it was replaced'
    return {
      code: cause.code,
      message: `rank ${rank} failed ${how}: ${causeText(cause)}`,
      details: { ...cause.details, ranks: [rank], failures: Math.max(2, times.length) },
    }
  }
}
