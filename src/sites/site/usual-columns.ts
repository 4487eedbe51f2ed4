/** Guesses which columns of a table an owner should not offer. */
import { shownText } from '../../base/text/fault-text.ts'
import { formatCount } from '../../base/text/format.ts'
import { columnKinds, sampleOf } from '../../data/preprocessing/column-kinds.ts'
import type { Table } from '../../data/preprocessing/table.ts'
import { isIdName } from '../../data/row-id.ts'
import { columnAt } from './read-table.ts'

/** A column has many groups if that of a typical row has at most this share of the rows. */
const smallShare = 1 / 20
/** A small group has at most this many rows. */
const smallRows = 50
/** With fewer different values, a column such as `patient` or `member` is a category. */
const fewestPersons = 5

const persons = 'pat|patient|person|subject|participant|customer|client|user|member|employee|student'
const personName = new RegExp(`^((${persons})[\\W_]*(id|name|no|nr|nbr|num|number|key|code)?|mrn|ssn|pid|usubjid|pseudonym)$`, 'i')
const privateName = /^((first|last|full|given|family|sur)?[\W_]*name|e?-?mail)$/i

/** All columns, except those that identify rows or persons, or have free text. */
export function usualColumns(table: Table, note: (text: string) => void): string[] {
  const reasons = columnKinds(table).map(({ kind, name }, at) => {
    if (kind === 'id' || kind === 'text' || name.length > 200) return 'identify rows or have free text'
    return mayNamePersons(table, at) ? 'divide the rows into many small groups, which may be persons' : undefined
  })
  const namesWith = (reason: string | undefined): string[] =>
    table.columns.filter((_, at) => reasons[at] === reason).map(({ name }) => name)
  for (const reason of new Set(reasons)) if (reason) note(shownText(`not offered, because they ${reason}: ${namesWith(reason).join(', ')}`))
  return namesWith(undefined)
}

/** The column that seems to name persons with several rows. */
export function likelyPerson(table: Table): string | undefined {
  const repeated = [...table.columns.entries()].filter(([at]) => mayNamePersons(table, at) && hasRepeats(table, at))
  const found = repeated.find(([, { name }]) => personName.test(name)) ?? repeated.find(([at]) => fixesAnother(table, at))
  return found?.[1].name
}

export const personAdvice = (name: string): string =>
  `rows with the same ${name} seem to be one person, but hold-outs and minimum counts go by row (add "person": ${JSON.stringify(name)} to the rules of the table)`

/**
 * The rule `person` for a new table. It is only suggested if the name of the column leaves a doubt, or if a site would then refuse all work.
 * @param sites - The rows of each site
 */
export function usualPerson(
  table: Table,
  sites: readonly (readonly number[])[],
  leastRows: number,
  note: (text: string) => void,
): { person?: string } {
  const person = likelyPerson(table)
  if (person === undefined) return {}
  const at = table.columns.findIndex(({ name }) => name === person)
  const { values } = columnAt(table, at)
  const fewest = Math.min(...sites.map((rows) => new Set(rows.map((row) => values[row])).size))
  if (fewest >= leastRows && personName.test(person)) {
    note(shownText(`the rule person is ${person}, so hold-outs and minimum counts go by person, and this column never leaves`))
    return { person }
  }
  const limit = fewest < leastRows ? `; with ${formatCount(fewest)} persons, a site then needs a lower leastRows than ${leastRows}` : ''
  note(shownText(`warning: ${personAdvice(person)}${limit}`))
  return {}
}

function mayNamePersons(table: Table, at: number): boolean {
  const { name, words, declared } = table.columns[at]!
  const isNamedSo = personName.test(name) || privateName.test(name)
  if (!isNamedSo && (declared || !(words || isIdName(name)))) return false
  const { groups, rows, typical } = groupsOf(table, at)
  if (isNamedSo) return groups >= fewestPersons
  return typical <= smallShare * rows && (typical <= smallRows || fixesAnother(table, at))
}

function hasRepeats(table: Table, at: number): boolean {
  const { groups, rows } = groupsOf(table, at)
  return groups < rows
}

/** The numbers of different values and of rows with a value, and the median over the rows of the size of their group. */
function groupsOf(table: Table, at: number): { groups: number; rows: number; typical: number } {
  const values = columnAt(table, at).values.filter((value) => !Number.isNaN(value))
  const sizes = new Map<number, number>()
  for (const value of values) sizes.set(value, (sizes.get(value) ?? 0) + 1)
  const typical = values.map((value) => sizes.get(value)!).sort()[values.length >> 1] ?? Infinity
  return { groups: sizes.size, rows: values.length, typical }
}

/** Whether a column of many numbers, such as the age, is the same in all rows of each group. */
function fixesAnother(table: Table, at: number): boolean {
  const groups = sampleOf(table, at)
  const rowOf = new Map(Array.from(groups, (group, row) => [group, row]))
  if (2 * rowOf.size > groups.length) return false
  return table.columns.some(({ words }, other) => {
    if (words || other === at) return false
    const values = sampleOf(table, other)
    const isFixed = groups.every((group, row) => Number.isNaN(group) || Object.is(values[row], values[rowOf.get(group)!]))
    return isFixed && new Set(values).size >= 10
  })
}
