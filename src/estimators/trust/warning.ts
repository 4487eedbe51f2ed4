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

const withoutValues: Partial<Record<Warning['code'], string>> = {
  'extreme-values': 'has extreme values, which can dominate a model and its score',
  drift: 'differs strongly between the training rows and the scored rows',
}

/** The message for a saved report. Some messages quote values of single rows, which only the terminal shows. */
export function savedMessage({ code, column, message }: Warning): string {
  return withoutValues[code] ? `${column} ${withoutValues[code]}. The output of the command names the values.` : message
}

/** Formats a warning as one line for a terminal. */
export function warningText({ message }: Warning): string {
  return `warning: ${shownText(message)}`
}
