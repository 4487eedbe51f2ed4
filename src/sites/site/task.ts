import type { Done } from '../link/messages.ts'
import type { OwnTable } from './own-table.ts'
import type { Rules } from './rules.ts'
import type { SiteAttempt } from './site-attempt.ts'

/** A request at a site that trusts its group. */
export interface Task {
  readonly attempt: SiteAttempt
  /** The name of the site. */
  readonly name: string
  readonly dir: string
  readonly rules: Rules
  readonly table: OwnTable
  readonly rank: number
  /** Tells the owner, and writes the log. */
  note(text: string): void
  /** Calls `work` if the coordinator reports that the run is complete. */
  onFinished(work: () => void): void
}

/** The content of the last message of a site for a request. */
export type Outcome = Omit<Done, 'type' | 'attempt'>
