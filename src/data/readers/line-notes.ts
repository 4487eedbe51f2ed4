import type { Assumption } from '../assumption.ts'

/** The notes about the lines of a CSV file. Of each kind, a reader keeps the first. */
export interface LineNotes {
  readonly encoding?: string | undefined
  /** A copy of the header. */
  readonly copy?: Assumption | undefined
  /** A quoted field that seems to contain other rows. */
  readonly quote?: Assumption | undefined
  /** Notes or a total below the table. */
  readonly end?: readonly Assumption[] | undefined
}

const encodingNote: Assumption = {
  kind: 'encoding',
  text: 'the file is not UTF-8, so it is read as Windows-1252; the option encoding selects another encoding',
}

export function listNotes({ encoding, copy, quote, end }: LineNotes): Assumption[] {
  return [encoding === 'windows-1252' ? encodingNote : [], copy ?? [], quote ?? [], end ?? []].flat()
}

/** Adds the notes about later lines, whose numbers are too low by `shift`. */
export function joinNotes(notes: LineNotes, later: LineNotes, shift: number): LineNotes {
  const moved = (note: Assumption | undefined): Assumption | undefined =>
    note && { ...note, text: note.text.replaceAll(/(?<=line )\d+/g, (line) => String(Number(line) + shift)) }
  return {
    encoding: notes.encoding ?? later.encoding,
    copy: notes.copy ?? moved(later.copy),
    quote: notes.quote ?? moved(later.quote),
    end: notes.end?.length ? notes.end : later.end,
  }
}
