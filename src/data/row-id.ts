/** With fewer rows than this, even an ordinary column may have only unique values. */
export const fewRows = 20

/** Number of rows to check. Values that are unique in this many rows are assumed to be unique in all. */
export const judgedRows = 2 ** 17

/**
 * Whether a column identifies the rows instead of describing them. Its values must be present and unique. They must also be texts, or
 * integers that are nearly consecutive or have a name like `id`. A model would learn only the file order from such a column.
 * @param valueAt - Returns the value of a row, or NaN if it is missing
 */
export function isRowId(
  {
    name = '',
    words,
    date,
  }: { readonly name?: string | undefined; readonly words?: readonly string[] | undefined; readonly date?: unknown },
  rows: number,
  valueAt: (row: number) => number,
): boolean {
  if (rows < fewRows || date || (words && words.length < rows)) return false
  const judged = Math.min(rows, judgedRows)
  const seen = new Set<number>()
  let [least, most] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
  for (let row = 0; row < judged; row++) {
    const value = valueAt(row)
    if (!Number.isInteger(value) || seen.has(value)) return false
    seen.add(value)
    least = Math.min(least, value)
    most = Math.max(most, value)
  }
  // Years are consecutive, too, but they are not ids.
  const areYears = least >= 1500 && most < 2100
  return words !== undefined || isIdName(name) || (most - least < 2 * judged && !areYears)
}

/** Whether a column name suggests that its integers name something, such as `store_id`. */
export const isCodeName = (name: string): boolean => /(^|[_\s.-])(id|key|code|sku)$/i.test(name) || /[a-z](I[dD]|Code)$/.test(name)

/** Whether a column name suggests an id: `id`, `customer_id` and `customerId` do, but `paid` does not. */
export function isIdName(name: string): boolean {
  return /^(index|row|number|unnamed.*)$|(^|[_\s.-])(id|key|uuid|guid|no|nr)$/i.test(name) || /[a-z]I[dD]$/.test(name)
}
