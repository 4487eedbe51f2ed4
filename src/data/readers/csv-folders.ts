/** Gives the parts of a CSV table the columns that are only in the names of their folders. The parser sees them as ordinary fields. */
import type { CsvOptions } from './csv-options.ts'
import type { CsvLayout } from './detected.ts'
import { addedColumns, folderValues } from './folder-columns.ts'

/** Puts the keys in front of the columns, so that the default target stays the same. */
export function withFolderKeys(layout: CsvLayout, file: string, options: CsvOptions): CsvLayout {
  const added = addedColumns(file, layout.header && layout.names, options)
  if (added.length === 0) return layout
  const keys = added.map(([key]) => key)
  const values = added.map(([, value]) => value ?? '')
  return {
    ...layout,
    folderKeys: keys,
    width: keys.length + layout.width,
    names: [...keys, ...layout.names!],
    header: [...keys, ...layout.header!],
    sample: layout.sample.map(({ fields, line }) => ({ fields: [...values, ...fields], line })),
  }
}

/** The layout that the files themselves have. */
export function storedLayout(layout: CsvLayout): CsvLayout {
  const count = layout.folderKeys?.length ?? 0
  return count === 0
    ? layout
    : { ...layout, width: layout.width - count, names: layout.names!.slice(count), header: layout.header!.slice(count) }
}

const [lineFeed, carriageReturn] = [10, 13]

/** Returns a function that adds the values of a file's folders to each record, in consecutive pieces of its text. */
export function fieldAdder({ folderKeys = [], delimiter, quote: mark = '"' }: CsvLayout, file: string): (piece: Uint8Array) => Uint8Array {
  const values = folderValues(file)
  const quoted = (text: string): string => mark + text.replaceAll(mark, mark + mark) + mark
  const fields = Buffer.from(folderKeys.map((key) => quoted(values.get(key) ?? '') + delimiter).join(''))
  const [separator, quote] = [delimiter.charCodeAt(0), mark.charCodeAt(0)]
  let place: 'record' | 'field' | 'text' | 'quotes' = 'record'
  return (piece) => {
    const parts: Uint8Array[] = []
    let done = 0
    for (let at = 0; at < piece.length; at++) {
      const byte = piece[at]
      const endsLine = byte === lineFeed || byte === carriageReturn
      if (place === 'record' && !endsLine) {
        parts.push(piece.subarray(done, at), fields)
        done = at
      }
      // After a closing quote, a second one opens the field again, as at its start.
      if (place === 'quotes') place = byte === quote ? 'field' : 'quotes'
      else if (endsLine) place = 'record'
      else if (byte === separator) place = 'field'
      else place = byte === quote && place !== 'text' ? 'quotes' : 'text'
    }
    return Buffer.concat([...parts, piece.subarray(done)])
  }
}
