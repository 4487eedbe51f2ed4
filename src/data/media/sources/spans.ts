/** A row of a table may stand for a part of a long recording, as in the manifests of NeMo. */
import { DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { excerpt } from '../../files/file-fault.ts'
import type { InputName } from '../collection.ts'
import type { MediaFile } from '../media-file.ts'
import type { SourceOptions } from './source.ts'
import { columnNamed, fileIn, numberIn, type Table } from './text-table.ts'

/** The files of a table, each with its span if the table gives one. `times` are the columns of the spans. */
export function filesWithSpans(table: Table, column: string, input: InputName, { ignore = [], target, note }: SourceOptions) {
  const fileAt = fileIn(table, column)
  const taken = [...ignore, ...(target === undefined ? [] : [target])].map((each) => columnNamed(table, 'ignore', each))
  const named = (pattern: RegExp) => table.columns.keys().find((name) => pattern.test(name) && !taken.includes(name))
  const offset = named(/^offset$/i)
  const start = offset ?? named(/^(start|begin)([ _]?time)?$/i)
  // Many datasets have cut their files already, and only say where the parts came from.
  if (input === 'image' || !start || !((offset && input === 'audio') || hasSeveral(table, column, start))) return { fileAt, times: [] }
  if (input === 'video')
    throw new DataError(faultText(`data: the column ${start} names parts of clips`, 'whole files', 'several parts of one', 'cut the clips'))
  const end = named(/^(end|stop)([ _]?time)?$/i)
  const duration = end === undefined ? named(/^duration$/i) : undefined
  const times = [start, end ?? duration].filter((name) => name !== undefined)
  note(`each row is a part of its recording, by the seconds in ${times.join(' and ')} (for whole recordings, ignore ${start})`)

  function spanAt(row: number): NonNullable<MediaFile['span']> {
    const [from = 0, until] = times.map((name) => secondsAt(table, name, row))
    if (until === undefined) return { start: from }
    const span = { start: from, end: duration ? from + until : until }
    if (span.end > span.start) return span
    throw new DataError(faultText(`data: ${table.places[row]}: the part is empty`, `an end after ${from} s`, `${span.end} s`, 'correct it'))
  }
  return { fileAt: (row: number): MediaFile => ({ ...fileAt(row), span: spanAt(row) }), times }
}

/** Whether some file has several starts. */
function hasSeveral({ columns }: Table, column: string, start: string): boolean {
  const [starts, firstOf] = [columns.get(start)!, new Map<string, string>()]
  return columns.get(column)!.some((path, row) => firstOf.getOrInsert(path, starts[row]) !== starts[row])
}

function secondsAt({ columns, places }: Table, name: string, row: number): number | undefined {
  const cell = columns.get(name)![row]
  if (!cell) return undefined
  const seconds = numberIn(cell)
  if (seconds >= 0 && Number.isFinite(seconds)) return seconds
  throw new DataError(faultText(`data: ${places[row]}: ${name} cannot be read`, 'seconds from 0 on', excerpt(cell), 'correct it'))
}
