/** If a fit has held out groups or periods, the rows of a new file are probably related in the same way. */
import { upTo } from '../../base/up-to.ts'
import { listOfCells } from '../../data/tables/cells.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import { excessVariance, periodsOf, widened } from '../../estimators/trust/dependence.ts'
import type { Scores } from '../../estimators/trust/held-out-scores.ts'
import { type FileReading, rowOptions } from '../predict/file-reading.ts'
import { textColumns } from '../predict/jobs/side-columns.ts'
import { TruthReader } from '../predict/jobs/truth-task.ts'
import { headerOf, keptTexts, planKept } from '../predict/kept-columns.ts'
import type { Truth } from './read-truth.ts'

/** The relations are measured on this many first rows. */
const mostRows = 50_000

/** Allows for the groups and periods of a file in its scores. @param split - The notation of the split of the fit */
export async function withRelatedRows(scores: Scores, { rules }: Truth, split: string, reading: FileReading): Promise<Scores> {
  const rule = parseSplit(split)
  const isByTime = rule.kind === 'last'
  if (rule.column === undefined && !isByTime) return scores
  const options = { ...rowOptions(reading), target: 'none' }
  const names = (await headerOf(rules.file, options)).map(({ name }) => name)
  if (!names.includes(rules.target.name)) return scores
  const [group, time] = [rule.column, isByTime ? rule.time : undefined].map((name) => names.find((each) => each === name))
  const keep = [...new Set([rules.target.name, group, time])].filter((name) => name !== undefined)
  const reader = new TruthReader({ ...rules, weight: undefined })
  const rows: { target: number; group: string; time: string }[] = []
  for await (const block of keptTexts(await planKept(rules.file, keep, options), {}, mostRows)) {
    const { targets } = reader.read(textColumns(block))
    const [groups, times] = [group, time].map((name) => (name === undefined ? [] : listOfCells([block[name]!])))
    for (const row of upTo(targets.length))
      if (!Number.isNaN(targets[row])) rows.push({ target: targets[row]!, group: groups![row] ?? '', time: times![row] ?? '' })
    if (rows.length >= mostRows) break
  }
  const targets = rows.map(({ target }) => target)
  const units = [
    ...(group === undefined ? [] : [rows.map((row) => row.group)]),
    ...(isByTime ? [periodsOf(orderOf(rows.map((row) => row.time)))] : []),
  ]
  const excess = units.map((each) => excessVariance({ targets, usual: targets, areClasses: scores.task === 'classes' }, each))
  return widened(scores, 1 + Math.max(0, ...excess))
}

/** Numbers and dates that begin with their year sort as they are written. Other times keep the order of the file. */
function orderOf(times: readonly string[]): Float64Array {
  const numbers = times.map((text) => (/^\d{4}-\d\d/.test(text) ? Date.parse(text) : Number(text || Number.NaN)))
  return Float64Array.from(numbers.some(Number.isNaN) ? numbers.keys() : numbers)
}
