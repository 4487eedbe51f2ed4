/** Carries out a profile. The owner gets the details, and the coordinator only masked sums. */
import { formatShare } from '../../../base/text/format.ts'
import { type Column, tableOf } from '../../../data/preprocessing/table.ts'
import { looseName } from '../../../data/preprocessing/column-places.ts'
import { countCopies } from '../../../estimators/trust/duplicates.ts'
import { groupsMessage, measureLeaks, predictsTarget } from '../../../estimators/trust/leaks.ts'
import { checkedRows, evenRows, sampleColumns } from '../../../estimators/trust/sample.ts'
import { timeDirection } from '../../../estimators/trust/time-order.ts'
import { type Findings, noDifference, termsOfFindings, warningsOfFindings } from '../../shared/profile.ts'
import type { RequestFor } from '../../shared/request.ts'
import type { Selection } from '../../shared/selection.ts'
import type { OwnTable, Selected } from '../own-table.ts'
import type { Outcome, Task } from '../task.ts'
import { likelyPerson } from '../usual-columns.ts'
import { compareColumns } from './compare-columns.ts'
import { countValues, withoutGaps } from './comparison.ts'

/** Some rows in their agreed form. */
interface Sample {
  /** Their numbers in the file. */
  readonly rows: Int32Array
  readonly columns: readonly Column[]
  readonly target: Column | undefined
}

export async function profileAtSite(request: RequestFor<'profile'>, task: Task, selected: Selected): Promise<Outcome> {
  const { attempt, table, rules } = task
  const warn = (text: string): void => task.note(`warning: ${text}`)
  const sample = sampleOf(request, table, selected)
  const checks = checkRows(request, table, selected, sample)
  const person = groupingColumn(table, sample)
  if (person !== undefined) {
    const fix = `If ${person} identifies persons, add the rule "person": ${JSON.stringify(person)}.`
    warn(groupsMessage(person, { classes: request.target?.classes }, fix))
  }
  for (const { code, message } of warningsOfFindings(request, { ...checks, repeats: [] }))
    if (code !== 'groups' || person === undefined) warn(message)
  for (const text of [...lackingColumns(request, table), ...outsideRanges(sample, table)]) warn(text)
  // The findings have no noise.
  if (request.epsilon !== undefined) return {}

  const sum = await attempt.openSums()
  const found = await compareColumns(sample.columns, sample.target, { sum, leastCount: request.leastCount })
  const odd = found.filter((each) => each !== undefined)
  for (const { text } of odd) warn(text)
  const differences = found.map((each) => ({ ...noDifference, ...(each && { [each.kind]: 1 }) }))
  const findings = { ...checks, differences, repeats: [{ sites: Number(person !== undefined) }] }
  for (const term of termsOfFindings(findings)) await sum(term)
  return rules.share ? { oddColumns: odd.map(({ column }) => column) } : {}
}

/** It has one row of each person, so that all counts are counts of persons. */
function sampleOf(request: Selection, table: OwnTable, { train, test }: Selected): Sample {
  const { ids, persons } = table
  // The order of the ids is random, whereas the last row of a person is often special.
  const shuffled = (): number[] => [...train, ...test].sort((a, b) => ids[a]! - ids[b]!)
  const usable = Int32Array.from(persons ? new Map(shuffled().map((row) => [persons[row], row])).values() : [...train, ...test]).sort()
  const rows = evenRows(usable.length, checkedRows(request.columns.length)).map((at) => usable[at]!)
  const data = table.rowsOf(request, rows)
  const { columns, read } = tableOf(data)
  const { target } = request
  return {
    rows,
    columns: columns.map((column, at) => ({ ...column, values: read(at, 0, rows.length) })),
    target: target && {
      name: target.name,
      values: Float64Array.from(data.target!.values),
      ...(target.classes && { words: target.classes }),
    },
  }
}

/** Runs the checks of `tutti fit`. */
function checkRows(
  request: Selection,
  table: OwnTable,
  selected: Selected,
  { columns, target }: Sample,
): Pick<Findings, 'leaks' | 'times' | 'copies'> {
  if (!target) return { leaks: [], times: [], copies: [] }
  // With the rule `person` or `split`, the owner has said already which rows belong together.
  const leaks = measureLeaks({ classes: target.words }, columns, target.values).map((measure) =>
    (table.persons ?? table.keepsCopies) && measure.groups > 0 ? { ...measure, groups: 0, error: measure.baseline } : measure,
  )
  if (request.heldOut === 0) return { leaks, times: [], copies: [] }
  const directions = columns.map((column) => (table.isByTime && request.epsilon === undefined ? 0 : timeDirection(column)))
  const times = directions.map((direction) => ({ sites: 1, rising: Number(direction > 0), falling: Number(direction < 0) }))
  const [train, test] = [table.rowsOf(request, selected.train), table.rowsOf(request, selected.test)]
  const places = sampleColumns(train).columns.map(({ at }) => at)
  return { leaks, times, copies: [countCopies(train, test, places)] }
}

/** No person has a larger share of the rows. A column such as the cause of death has one value, or none, for a whole class. */
const largestPerson = 0.2

/** The column of the file, offered or not, whose many small groups each have one target. Its name must not leave. */
function groupingColumn({ file, persons, keepsCopies }: OwnTable, { rows, target }: Sample): string | undefined {
  if (persons || keepsCopies || !target) return undefined
  const candidates = file.columns.flatMap((column, at) => {
    const all = file.read(at, 0, file.rows)
    const values = Float64Array.from(rows, (row) => all[row]!)
    const counts = countValues(values)
    const isFine = counts.size >= 2 * (target.words?.length ?? 1) && Math.max(...counts.values()) <= largestPerson * rows.length
    return isFine ? { ...column, values, size: counts.size } : []
  })
  const goal = { classes: target.words }
  const measures = measureLeaks(goal, candidates, target.values)
  // A small site has too few persons for `groups`, although the pooled table has enough.
  const likely = likelyPerson(file)
  if (candidates.some(({ name }, at) => name === likely && predictsTarget(measures[at]!, goal))) return likely
  // Two persons may share a weight, but not an id.
  return candidates.filter((_, at) => measures[at]!.groups > 0).sort((a, b) => b.size - a.size)[0]?.name
}

function lackingColumns({ wanted = [] }: RequestFor<'profile'>, { columns }: OwnTable): string[] {
  const offered = new Set(columns.map(({ name }) => looseName(name)))
  return wanted
    .filter((name) => !offered.has(looseName(name)))
    .map(
      (name) =>
        `Other sites offer the column ${name}, but yours does not. If it has another name in your file, add the rule "rename": ${JSON.stringify({ YOURS: name })}.`,
    )
}

/** A range in the rules has the usual values, so this share may be outside it. */
const mostOutside = 0.1

/** With differential privacy, there are no totals, so a site can compare its numbers only with its ranges. */
function outsideRanges({ columns, target }: Sample, table: OwnTable): string[] {
  return [...columns, ...(target ? [target] : [])].flatMap(({ name, words, values }) => {
    const [low, high] = table.column(name).range ?? []
    if (words || typeof low !== 'number' || typeof high !== 'number') return []
    const share = values.filter((value) => value < Math.fround(low) || value > Math.fround(high)).length / withoutGaps(values).length
    const found = `${name} is outside its range from ${low} to ${high} in ${formatShare(share)} of your rows`
    return share > mostOutside ? `${found}. Use the rule scale for another unit, or the rule words for other codes and missing values.` : []
  })
}
