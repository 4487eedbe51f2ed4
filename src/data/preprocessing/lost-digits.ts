/** Matches new rows whose codes or dates were read as numbers, by a reader or by a spreadsheet. */
import { shownText } from '../../base/text/fault-text.ts'
import { warnOnce } from '../../base/warn.ts'
import { firstBlurred } from '../needs-float64.ts'
import { remembered } from './remembered.ts'

/** The lengths of the categories that have only digits. Empty if none has a leading zero. */
const codeLengths = remembered((words: readonly string[]): number[] =>
  words.some((word) => /^0\d+$/.test(word)) ? [...new Set(words.filter((word) => /^\d+$/.test(word)).map(({ length }) => length))] : [],
)

const withoutZeros = (code: string): string => code.replaceAll(/^0+|\.0$/g, '')

/** The digits that several known codes share, such as `7` and `007`. A third spelling may mean any of them, so it counts as new. */
const sharedDigits = remembered((words: readonly string[]): ReadonlySet<string> => {
  const sorted = words.flatMap((word) => (/^\d+(\.0)?$/.test(word) ? [withoutZeros(word)] : [])).sort()
  return new Set(sorted.filter((digits, at) => digits === sorted[at - 1]))
})

/** Turns `2134` into `02134`, if that code is known or if all known codes have five digits. Other texts stay as they are. */
export function withZeros(text: string, known: readonly string[], isKnown: (word: string) => boolean): string {
  const digits = /^(\d+)(\.0)?$/.exec(text)?.[1]
  if (digits === undefined || isKnown(text) || sharedDigits(known).has(withoutZeros(text))) return text
  const padded = codeLengths(known).map((length) => digits.padStart(length, '0'))
  return [digits, ...padded].find(isKnown) ?? (padded.length === 1 ? padded[0] : text)
}

/** Wraps the conversion of a float32 column to codes or dates, so that it warns once about long integers. */
export function warningOfRounding(column: { readonly name: string }, translate: (value: number, row: number) => number): typeof translate {
  let hasWarned = false
  return (value, row) => {
    if (value > firstBlurred && !hasWarned) {
      hasWarned = true
      const problem = `float32 rounds the integers of column ${column.name}, so results may be wrong`
      warnOnce(column, shownText(`data: ${problem} (read the rows with dtype: 'float64')`))
    }
    return translate(value, row)
  }
}
