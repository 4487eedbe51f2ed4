/** Matches new rows whose codes or dates were read as numbers, by a reader or by a spreadsheet. */
import { shownText } from '../../base/text/fault-text.ts'
import { warn } from '../metrics/warn.ts'
import { firstBlurred } from '../needs-float64.ts'
import { remembered } from './remembered.ts'

/** The lengths of the categories that have leading zeros. */
const paddedLengths = remembered((words: readonly string[]) => [
  ...new Set(words.filter((word) => /^0\d+$/.test(word)).map(({ length }) => length)),
])

/** The codes that a text may have been before it lost its leading zeros, such as `02134` for `2134`. */
export function withZeros(text: string, known: readonly string[]): string[] {
  const digits = /^(\d+)(\.0)?$/.exec(text)?.[1]
  return digits === undefined ? [] : [digits, ...paddedLengths(known).map((length) => digits.padStart(length, '0'))]
}

/** Wraps the conversion of a float32 column to codes or dates, so that it warns once about long integers. */
export function warningOfRounding(name: string, translate: (value: number, row: number) => number): typeof translate {
  let hasWarned = false
  return (value, row) => {
    if (value > firstBlurred && !hasWarned) {
      hasWarned = true
      warn(shownText(`data: float32 rounds the integers of column ${name}, so results may be wrong (read the rows with dtype: 'float64')`))
    }
    return translate(value, row)
  }
}
