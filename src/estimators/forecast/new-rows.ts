/** Reads the new rows of a forecaster by the rules of its training rows. They may be a dataset, or objects from a file or a request. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { daysOfDate } from '../../data/dates/date-text.ts'
import { textOfDays } from '../../data/dates/day-count.ts'
import { CellFormats } from '../../data/preprocessing/cell-formats.ts'
import { checkedCells, type ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import { datasetOfBlock, namedColumns } from '../../data/preprocessing/column-block.ts'
import { columnPlaces, looseName } from '../../data/preprocessing/column-places.ts'
import { readColumns } from '../../data/preprocessing/read-columns.ts'
import { type Column, type ColumnInfo, isNumber, matchColumns, missingTexts, tableOf } from '../../data/preprocessing/table.ts'
import { extendSeries } from '../../data/series/extend-series.ts'
import type { Series } from '../../data/series/points.ts'
import { namedColumn, targetValues } from '../../data/series/series-columns.ts'
import { SeriesRows } from '../../data/series/series-rows.ts'
import { textAt, type Timeline } from '../../data/series/timeline.ts'
import type { SeriesInputs } from '../../nn/inference/answerer.ts'
import type { Setup } from './setup.ts'
import { withZeros } from '../../data/preprocessing/lost-digits.ts'

/** Whether the table has numbers as times. Dates such as 20240131 count as text. */
export const hasNumberTimes = ({ unit, format }: Timeline): boolean => unit === 'number' || format?.code !== undefined

export function seriesInputs(setup: Setup, first: Series): SeriesInputs {
  const { by, time, timeParts = [time], target, textKeys, timeline, knownColumns } = setup
  const labels = [...by, ...timeParts]
  const isText = (name: string): boolean => textKeys.includes(name) || (timeParts.includes(name) && !hasNumberTimes(timeline))
  const measures = namedColumns([{ name: target, ...setup.targetFormat }, ...knownColumns.map(({ column }) => column)])
  const like = namedColumns([...labels.map((name) => (isText(name) ? { name, words: [] } : { name })), ...measures.columns])
  const optional = knownColumns.length > 0 ? target : undefined
  return {
    kind: 'series',
    like,
    optional,
    example: knownColumns.length > 0 ? [examplePlan(setup, first)] : [],
    datasetOf(rows, notes, formats = new CellFormats()) {
      const say = (text: string): void => notes.say(text)
      const lacks: ReadingNotes['lacks'] = (name, similar) => (name === optional ? undefined : notes.lacks(name, similar))
      const cells = checkedCells(rows, like, { say, lacks, checked: (count) => notes.checked(count) })
      const cellsOf = (at: number): unknown[] => cells.slice(at * rows.length, (at + 1) * rows.length)
      const lists = rows.map((_, row) => measures.columns.map((_, at) => cells[(labels.length + at) * rows.length + row]))
      const block = readColumns(lists, measures, { dtype: 'float64', notes: { say, lacks, checked() {} }, formats })
      const missing = [...missingTexts([measures.columns[0]]), ...(formats.given.missingValues ?? [])]
      const texts = labels.map((name, at) => textColumn(name, cellsOf(at), at < by.length && setup.areKeysExact ? [''] : missing))
      texts[by.length] = withOrder(texts[by.length], setup, formats)
      const byColumn = new Float64Array(cells.length)
      for (const [at, values] of [...texts.map((column) => column.values), block.byColumn].entries()) byColumn.set(values, at * rows.length)
      return datasetOfBlock({ ...block, columns: [...texts, ...block.columns], byColumn }, like)
    },
  }
}

function textColumn(name: string, cells: readonly unknown[], missing: readonly string[]): Column {
  const codes = new Map<string, number>()
  const values = Float64Array.from(cells, (cell) => {
    const text =
      cell instanceof Date
        ? textOfDays(daysOfDate(cell), false)
        : String((cell as string | null) ?? '')
            .trim()
            .normalize()
    if (missing.includes(text) || Number.isNaN(cell)) return Number.NaN
    if (!codes.has(text)) codes.set(text, codes.size)
    return codes.get(text)!
  })
  return { name, words: [...codes.keys()], values }
}

/** The times stay texts, because their zone matters. `date` says whether the day or the month comes first in them. */
function withOrder(column: Column, { dates }: Setup, { given }: CellFormats): Column {
  const trained: ColumnInfo = { name: column.name, date: dates ?? 'year' }
  const { date = 'year' } = new CellFormats(given).of(0, trained, column.words!)
  return { ...column, date }
}

/** A row with made-up values for the next step of a series. */
function examplePlan({ by, time, timeParts, knownColumns }: Setup, { key, timeline, start, values }: Series): object {
  const next = textAt(timeline, start + values.length)
  const parts = next.split(timeParts && timeParts.length < 4 && next.includes('T') ? /[T:]/ : /\D+/)
  return Object.fromEntries([
    ...by.map((name, at) => [name, key[at]]),
    ...(timeParts?.map((name, at) => [name, parts[at]]) ?? [[time, next]]),
    ...knownColumns.map(({ column, usual }) => [column.name, column.words?.[0] ?? usual[0]]),
  ])
}

/** @param isPlan - Whether only the known columns count, even if the rows have a target */
export function withNewRows(
  saved: readonly Series[],
  dataset: Dataset,
  setup: Setup,
  onNote: (text: string) => void,
  isPlan = false,
): Series[] {
  const targets = targetsOf(dataset, setup)
  const rows = new SeriesRows(dataset, isPlan || !targets ? [] : targets, setup, setup)
  const keys = setup.by.map((name, at) =>
    savedKeyFinder(
      namedColumn(tableOf(dataset), 'by', name),
      saved.map(({ key }) => key[at]),
      setup,
    ),
  )
  const { series, notes } = extendSeries(saved, rows, setup, (key) => key.map((text, at) => keys[at](text)))
  for (const { kind, text } of dataset.assumed ?? []) if (kind === 'unlabelled') onNote(text)
  for (const note of notes) onNote(note)
  if (setup.knownColumns.length === 0 && rows.groups.length === 0)
    onNote(`no row has a value of ${setup.target}, so the saved series are continued (future times need no file)`)
  return series
}

/** The target may also be a feature, which can have missing values. Undefined for rows that have only known columns. */
function targetsOf(dataset: Dataset, { target, targetFormat, knownColumns }: Setup): ArrayLike<number> | undefined {
  const table = tableOf(dataset)
  if (looseName(dataset.targetName ?? target) !== looseName(target)) {
    const fix = `set target when you read them${knownColumns.length > 0 ? ", or target: 'none' for future values" : ''}`
    throw new DataError(faultText('forecast: the rows have another target', target, dataset.targetName!, fix))
  }
  if (!dataset.target && columnPlaces(table.columns, [{ name: target }])[0] >= 0)
    return matchColumns(table, { columns: [{ name: target, ...targetFormat }], isNamed: true }).read(0, 0, table.rows)
  return dataset.target || knownColumns.length === 0 ? targetValues(dataset) : undefined
}

/** If either side has numbers instead of text, a key is the saved one with the same value, such as 7 for `7.0`. */
function savedKeyFinder(column: ColumnInfo, saved: readonly string[], { textKeys }: Setup): (text: string) => string {
  const hadText = textKeys.some((name) => looseName(name) === looseName(column.name))
  const [exact, byValue] = [new Set(saved), new Map(saved.filter(isNumber).map((key) => [Number(key), key]))]
  if (column.words && hadText) return (text) => [withZeros(text, saved, (key) => exact.has(key))].find((key) => exact.has(key)) ?? text
  return (text) => (exact.has(text) || !isNumber(text) ? text : (byValue.get(Number(text)) ?? text))
}
