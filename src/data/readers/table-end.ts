/** Finds notes below a table. This works on bytes, so that every reading of a file has the same rows, whichever columns it parses. */
import type { Assumption } from '../assumption.ts'
import { excerpt } from '../files/file-fault.ts'
import { isMarker } from './mixed-column.ts'
import { queryTypes } from './source-types.ts'

/** The notes and the last rows must be within this many bytes of the end. */
export const tailBytes = 8192

/** A comma before a space is punctuation. */
const cellsOf = (line: string): string[] =>
  line
    .replaceAll(/"([^"]*)"/g, (_, text: string) => text.replaceAll(/[,;|\t]/g, ' '))
    .split(/[,;|](?! )|\t/)
    .map((cell) => cell.trim())

const isValue = (cell = ''): boolean => /^[-+$]?\.?\d[-\d.:/ TZ%]*$/.test(cell)
const heading = /^"?((data )?sources?|(foot)?notes?|quelle|fuente) ?:|^"?(\*+|#|©|copyright) /iu

/** The number of lines at the end that are notes. They have few cells and no numbers, and follow an empty line or start like `Source:`. */
function countNotes(lines: readonly string[], isSheet: boolean): number {
  const last = lines.findLastIndex((line) => cellsOf(line).some(isValue))
  const [before, row] = [lines[last - 1] ?? '', lines[last] ?? ''].map(cellsOf)
  if (row.length < 2 || before.length < 2) return 0
  const rest = lines.slice(last + 1).map((line) => ({ line, cells: cellsOf(line), filled: cellsOf(line).filter(Boolean) }))
  const sparse = rest.slice(rest.findLastIndex(({ filled }) => 2 * filled.length > row.length) + 1)
  const isMisplaced = (cell: string, at: number): boolean => cell !== '' && !isMarker(cell) && isValue(row[at]) && isValue(before[at])
  const marked = sparse.findIndex(({ line, filled }) => filled.length === 0 || heading.test(line))
  // In a sheet, words below a column of numbers are also a sign.
  const isScattered = isSheet && marked < 0 && sparse.some(({ cells }) => cells.some(isMisplaced))
  const notes = isScattered ? sparse : marked < 0 ? [] : sparse.slice(marked)
  const text = notes.map(({ line }) => line).join('\n')
  const isInsideField = text.split('"').length % 2 === 0
  return /\p{L}:? +\S/u.test(text) && !isInsideField ? notes.length : 0
}

/** Yields a text without the notes below its table. It reports them, and a last row that looks like a total. */
export async function* withoutNotes(
  pieces: AsyncIterable<Uint8Array>,
  isSheet: boolean,
  report: (note: Assumption) => void,
): AsyncGenerator<Uint8Array> {
  let held = Buffer.alloc(0)
  let lines: string[] = []
  let hasOnlyRows: boolean | undefined
  for await (const piece of pieces) {
    hasOnlyRows ??= queryTypes(piece) !== undefined
    if (hasOnlyRows) {
      yield piece
      continue
    }
    // More text follows, so the held lines were not the end.
    if (held.length > 0) yield held
    const tail = Buffer.from(piece.subarray(-tailBytes))
    lines = tail.toString('latin1').match(/[^\n]*\n|[^\n]+/g) ?? []
    const notes = lines.splice(lines.length - countNotes(lines, isSheet))
    held = tail.subarray(tail.length - notes.join('').length)
    yield piece.subarray(0, piece.length - held.length)
  }
  const first = held.toString().split('\n').flatMap(cellsOf).find(Boolean)
  if (first) report({ kind: 'rows', text: `the table ends above ${excerpt(first)}; the last lines were skipped as notes` })
  const total = lines.findIndex((line) => /^"?((grand )?totals?|sum|summe|gesamt(ergebnis)?):?"?[,;\t]/i.test(line))
  const below = lines.slice(total + 1)
  if (total > 1 && below.every((line) => /^"?(average|avg|mean|median|min|max|count|mittelwert|durchschnitt):?"?[,;\t]/i.test(line)))
    report({ kind: 'rows', totals: 1 + below.length, text: 'the table ends with a row that is called a total' })
}
