/** Carries out the requests with which the sites agree on a table. */
import { groupBy } from '../../base/group-by.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import { daysOf } from '../../data/dates/date-text.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { foldCase } from '../../data/spellings.ts'
import { most } from '../shared/fields.ts'
import type { RequestFor } from '../shared/request.ts'
import { type AgreedColumn, columnsAndTarget, type Description } from '../shared/selection.ts'
import { talliedColumns, withoutRareWords } from '../shared/tally.ts'
import { frequentWords, personsByValue } from './frequent-words.ts'
import { declaredWords, type OfferedColumn, type OwnTable, type Selected } from './own-table.ts'
import { refuseUnless } from './rules.ts'
import { cellOf } from './table-csv.ts'
import type { Outcome, Task } from './task.ts'
import { isChatCell } from '../../data/conversation.ts'

type Described = Description['columns'][number]

/** As in the readers, a target with at most this many different integers has classes. */
const mostNumbersAsClasses = 20

/** It sends nothing, so the caller can show the result to the owner first. */
export function describeAtSite(request: RequestFor<'describe'>, { table, rules }: Pick<Task, 'table' | 'rules'>): Description {
  const { leastCount } = rules
  const { ignore = [], only, isPrivate } = request
  const named = (names: readonly string[]): (OfferedColumn | undefined)[] => {
    const wanted = names.map((name) => ({ name }))
    return columnPlaces(table.columns, wanted).map((at) => table.columns[at])
  }
  const [target] = request.target === undefined ? [] : named([request.target])
  const [ignored, wanted] = [named(ignore), only ? named(only) : table.columns]
  const used = table.columns.filter((column) => column === target || (wanted.includes(column) && !ignored.includes(column)))
  const common = { leastCount, offersIgnored: ignored.map(Boolean) }
  if (isPrivate) {
    const missing = used.flatMap(({ name, range }) => (range ? [] : name))
    refuseUnless(
      missing.length === 0,
      `its rules have no range for ${listed(missing)} (for differential privacy, its owner must add each column to ranges)`,
    )
    const classes = target && declaredWords(target)
    return { ...common, columns: used.map(describeByRules), ...(classes && { classes }) }
  }

  /** The list does not show which of the declared words are frequent here. */
  function wordsOf(column: OfferedColumn, size: number): string[] {
    const all = [...(declaredWords(column) ?? []), ...frequentWords(column, leastCount, size, table.persons)]
    const distinct = groupBy(all, foldCase).map(([first]) => first)
    return distinct.slice(0, size).sort()
  }
  const columns = used.map((column) => ({
    name: column.name,
    ...(column.words && { words: wordsOf(column, most.categories) }),
    ...(column.date && { date: column.date }),
    ...(column.unit && { unit: column.unit }),
    ...(declaredWords(column) && { isDeclared: true }),
    ...(hasConversations(column) && { isChat: true }),
    isEmpty: column.values.every(Number.isNaN),
  }))
  return { ...common, columns, ...(target && hasClasses(target) && { classes: wordsOf(target, most.classes) }) }
}

/** The majority decides, so that the description says nothing about a single row. */
function hasConversations({ name, words = [], values }: OfferedColumn): boolean {
  const areChats = words.map((text) => isChatCell(text, name))
  if (!areChats.includes(true)) return false
  const codes = values.filter((code) => !Number.isNaN(code))
  return 2 * codes.filter((code) => areChats[code]).length > codes.length
}

function hasClasses(target: OfferedColumn): boolean {
  if (target.words ?? declaredWords(target)) return true
  const distinct = [...new Set(target.values)].filter((value) => !Number.isNaN(value))
  return distinct.length <= mostNumbersAsClasses && distinct.every(Number.isInteger)
}

/** With differential privacy, nothing may depend on the rows, so the description comes from the rules. */
function describeByRules(column: OfferedColumn): Described {
  const { name, range } = column
  const words = declaredWords(column)
  if (!words) return { name, range: range as [number, number] }
  const [first = 0, last = 0] = words.map((text) => daysOf(text, 'year'))
  return words.length === 2 && first < last ? { name, date: 'year', range: [first, last] } : { name, words }
}

export async function countAtSite(request: RequestFor<'count'>, task: Task, { train, test }: Selected): Promise<Outcome> {
  if (request.tally) return await tallyAtSite(request, task)
  const { table, rules, note } = task
  const { rename, words, scale } = rules.tables[request.table]!
  if (rename ?? words ?? scale ?? table.columns.some(({ isAmount }) => isAmount))
    note(`the model will expect the names, words and units of the group (to use it on your rows, run tutti site convert ${request.table})`)
  for (const column of columnsAndTarget(request))
    for (const text of wordWarnings(table, column, column.name === request.target?.name)) note(`warning: ${text}`)
  return { description: { columns: [], rows: [train.length, test.length], leastCount: rules.leastCount } }
}

/** It sends no open number of rows, because the difference to the next count would be this site's rows of a rare class. */
async function tallyAtSite(request: RequestFor<'count'>, { table, attempt }: Task): Promise<Outcome> {
  refuseUnless(request.epsilon === undefined, 'counts of words have no noise')
  const counts = talliedColumns(request).flatMap((column) => {
    const persons = personsByValue(table.valuesOf(column), table.persons)
    // The group only needs to know whether a total reaches `leastCount`.
    return column.words!.map((_, code) => Math.min(persons.get(code) ?? 0, request.leastCount))
  })
  const sum = await attempt.openSums()
  const { target } = counts.length > 0 ? withoutRareWords(request, await sum(Int32Array.from(counts))) : request
  if (!target) return {}
  const withoutTarget = table.column(target.name).values.filter(Number.isNaN).length
  const leftOut = table.valuesOf({ name: target.name, words: target.classes }).filter(Number.isNaN).length
  await sum(Int32Array.of(withoutTarget, leftOut - withoutTarget))
  return {}
}

/** Tells the owner about words that the model will not know, or not tell apart. The lines quote cells, so they must not leave. */
function* wordWarnings(table: OwnTable, { name, words: agreed = [] }: AgreedColumn, isTarget: boolean): Generator<string> {
  if (agreed.length === 0) return
  const column = table.column(name)
  const spellings = groupBy(column.words ?? [], foldCase).find(({ length }) => length > 1)
  if (spellings) yield `${joinWords(spellings)} count as one word in the column ${name} (if they differ, replace them with the rule words)`
  const codes = table.valuesOf({ name, words: agreed })
  const others = [...codes.keys()].filter((row) => Number.isNaN(codes[row]) && !Number.isNaN(column.values[row]))
  if (others.length === 0 || (!isTarget && others.length < 0.1 * codes.length)) return
  const found = `the column ${name} has a word such as '${cellOf(column, others[0]!)}' in ${counted(others.length, 'row')}`
  yield `${found}, but the model will know only ${listed(agreed)} (replace it with the rule words, or declare it in ranges)`
}
