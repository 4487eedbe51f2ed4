import { shownText } from '../../base/text/fault-text.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { type Warning, warningText } from '../../estimators/trust/warning.ts'
import type { Answerer } from '../../nn/inference/answerer.ts'
import type { Reporter } from '../caller.ts'

/** The fields of `--json`. `notes` is absent if there are none, and `warnings` if the model has no profile of its training rows. */
export interface PrintedNotes {
  readonly notes: readonly string[] | undefined
  readonly warnings: readonly Warning[] | undefined
}

export function printNotes(notes: RowNotes, { checkDrift }: Answerer, output: Reporter): PrintedNotes {
  const all = notes.all()
  for (const note of all) output.note(note.code ? warningText(note as Warning) : shownText(note.message))
  return { notes: all.length > 0 ? notes.lines() : undefined, warnings: checkDrift && (all.filter(({ code }) => code) as Warning[]) }
}
