/** Finds values that a wide gap separates from the others of their column, such as −999 or 9999-12-31. A long tail has no such gap. */
import { concatenate } from '../../base/memory/concatenate.ts'
import { sortedFinite } from '../../base/sorted-finite.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { nearDistance, valueText } from './profile.ts'
import { type SampledColumn, sampleColumns, checkedRows, evenRows, isCheckable, rowsAtHand } from './sample.ts'
import { columnRanges } from './column-ranges.ts'
import type { Warning } from './warning.ts'
import { type Band, bandsOutside, distance, type Place, type Range } from './column-passes.ts'
import { takeOf } from '../../data/rows/take.ts'
import { sumOf } from '../../base/sums.ts'
import { areNines, placeholderFault, placeholderIn } from '../../data/placeholders.ts'

/** A gap is wide if it exceeds this many widths of the range before it. */
const farWidths = 5
/** Up to this fraction of the values at each end may be extreme. */
const tailShare = 0.15
/** A range says little unless it has this many values that differ from the median, as it may not in a column of mostly zeros. */
const fewestValues = 10
const mostWarnings = 5

/** Checks the target and the features in all rows, because a sample would miss a single value. */
export function extremeValueWarnings(data: Dataset): Warning[] {
  const found = extremesIn(data)
  const others = found.slice(mostWarnings).map(({ column }) => column)
  const fix =
    'Such values can dominate a model and its score. If they are errors or placeholders, correct them or list them in --missing-values.'
  return found.slice(0, mostWarnings).map(({ column, text }, at) => {
    const more = at === mostWarnings - 1 && others.length > 0 ? ` Other columns have extreme values, too: ${listed(others)}.` : ''
    return { code: 'extreme-values', column, message: at === 0 ? `${text} ${fix}` : text + more }
  })
}

/** A value such as −999 that is in several rows would be learned as a measurement. @throws {DataError} unless an option has decided it */
export function requireNoPlaceholders(data: Dataset): void {
  const targets = data.missingTexts ? [] : suspectTarget(data).map(({ column }) => column)
  const hasNines = isCheckable(data) && columnRanges(data).flat().some(areNines)
  const features = (hasNines ? sampleColumns(data).columns : []).filter(
    ({ words, date, at }) => !words && !date && data.declared?.[at] !== 'numeric',
  )
  for (const column of [...targets, ...features]) {
    const value = placeholderIn(column.values)
    if (value === undefined) continue
    throw placeholderFault(column.label, value, targets.includes(column))
  }
}

/** A column that may have extreme values, with the usual range of its sample. */
interface Suspect {
  readonly column: SampledColumn
  readonly place: Place
  readonly range: Range
}

function suspectTarget(data: Dataset): Suspect[] {
  const { target, classes, targetName: name = 'the target' } = data
  if (classes || target?.shape.length !== 1 || target.dtype === 'int32') return []
  const sample = isCheckable(data) ? rowsAtHand(data).target! : target
  const values = Float64Array.from(takeOf(sample, evenRows(sample.shape[0], checkedRows(1))).values)
  const column = { name, label: name, key: name, at: 0, values }
  const range = usualRange(column)
  return range ? [{ column, place: 'target', range }] : []
}

function suspectFeatures(data: Dataset): Suspect[] {
  const columns = sampleColumns(data).columns.filter(({ words }) => !words)
  if (columns.length === 0) return []
  const [kinds, ranges] = [columnKinds(tableOf(data)), columnRanges(data)]
  return columns.flatMap((column) => {
    const areNear = (range: Range): boolean => ranges[column.at].every((limit) => isNear(column, range, limit))
    const range = ['number', 'date'].includes(kinds[column.at].kind) && usualRange(column, areNear)
    return !range || areNear(range) ? [] : { column, place: column.at, range }
  })
}

function extremesIn(data: Dataset): { readonly column: string; readonly text: string }[] {
  const suspects = [...suspectTarget(data), ...suspectFeatures(data)]
  const ranges = suspects.map(({ place, range }) => ({ place, range }))
  return bandsOutside(data, ranges).flatMap((bands, at) => {
    const { column, range } = suspects[at]
    const usual = widened(column, range, endsOf(bands))
    const extremes = bands.filter(({ ends }) => distance(usual, ends[0]) > 0)
    return extremes.length === 0 ? [] : { column: column.label, text: describe(column, usual, extremes) }
  })
}

const endsOf = (bands: readonly Band[]): Float64Array => Float64Array.from(bands.flatMap(({ ends }) => ends)).sort()

const isNear = (column: SampledColumn, range: Range, value: number): boolean =>
  distance(range, value) <= Math.max(nearDistance(column), farWidths * (range[1] - range[0]))

/** The range of the sample without its extreme values. @param suffices - Whether the middle of the values is all that the caller needs */
function usualRange(column: SampledColumn, suffices = (_middle: Range): boolean => false): Range | undefined {
  const sorted = sortedFinite(column.values)
  const median = sorted[sorted.length >> 1]
  const others = concatenate(Float64Array, [sorted.subarray(0, sorted.indexOf(median)), sorted.subarray(sorted.lastIndexOf(median) + 1)])
  if (others.length < fewestValues) return undefined
  const tail = Math.floor(tailShare * others.length)
  const middle: Range = [Math.min(median, others[tail]), Math.max(median, others[others.length - 1 - tail])]
  return suffices(middle) ? middle : widened(column, middle, others)
}

/** Adds values to both ends of a range, until the next ones are far from it. */
function widened(column: SampledColumn, [low, high]: Range, sorted: Float64Array): Range {
  const range: [number, number] = [low, high]
  let [below, above] = [sorted.findLastIndex((value) => value < low), sorted.findIndex((value) => value > high)]
  for (;;) {
    if (below in sorted && isNear(column, range, sorted[below])) range[0] = sorted[below--]
    else if (above in sorted && isNear(column, range, sorted[above])) range[1] = sorted[above++]
    else return range
  }
}

function describe(column: SampledColumn, usual: Range, extremes: readonly Band[]): string {
  const distinct = [...endsOf(extremes)].sort((a, b) => distance(usual, b) - distance(usual, a))
  const named = distinct.slice(0, 3).map((value) => valueText(column, value, 7))
  const values = distinct.length === 1 ? 'the extreme value' : 'extreme values such as'
  const range = usual.map((limit) => valueText(column, limit)).join(' to ')
  const count = sumOf(extremes.map(({ rows }) => rows))
  return `${column.label} has ${values} ${named.join(', ')} in ${counted(count, 'row')}, far outside the ${range} of the other rows.`
}
