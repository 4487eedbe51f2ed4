import { shownText } from '../../base/text/fault-text.ts'

/** A reason to doubt a score or a prediction. */
export interface Warning {
  readonly code:
    | 'leak'
    | 'groups'
    | 'time-order'
    | 'rare-class'
    | 'few-rows'
    | 'duplicates'
    | 'drift'
    | 'extreme-values'
    | 'no-signal'
    | 'score-gap'
    | 'new-class'
    | 'sites'
  /** The feature column that the warning is about, if there is one. */
  readonly column?: string
  /** The problem and its fix. It may contain names from the data, so escape it for pages and terminals. */
  readonly message: string
}

/** Formats a warning as one line for a terminal. */
export function warningText({ message }: Warning): string {
  return `warning: ${shownText(message)}`
}
