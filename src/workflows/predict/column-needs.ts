import { uniqueNames } from '../../data/preprocessing/column-names.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { type ColumnInfo, isNumber, type Table } from '../../data/preprocessing/table.ts'
import { missingWords } from '../../data/readers/table-columns.ts'
import type { ColumnNeeds } from '../../data/readers/table-options.ts'

/** Whether guessing the type of a column could lose one of its categories: `NA`, or `1.10` beside `1.1`. */
export function needsExactText({ words = [] }: ColumnInfo): boolean {
  const numbers = words.filter(isNumber).map(Number)
  return new Set(numbers).size < numbers.length || missingWords.some((word) => words.includes(word))
}

/** Tells a reader which columns a model needs as text, and which it does not use. @param used - Positions in `like` (default: all) */
export function columnNeeds(like: Pick<Table, 'columns' | 'isNamed'>, used: ReadonlySet<number> | undefined): ColumnNeeds {
  return (names, types) => {
    if (!like.isNamed) return []
    const own = uniqueNames(names).map((name) => ({ name }))
    const places = columnPlaces(own, like.columns)
    const asked = new Map(like.columns.flatMap((column, at) => (used?.has(at) === false ? [] : [[places[at]!, column] as const])))
    // The error for a missing column lists all columns of the file, and equal names are told apart by their order.
    const keepsAll = asked.has(-1) || new Set(names).size < names.length
    return names.map((_, at) => {
      const column = asked.get(at)
      if (!column) return keepsAll ? 'text' : 'nothing'
      return column.words && (types?.[at] === 'text' || needsExactText(column)) ? 'text' : undefined
    })
  }
}
