/** Finds values that a wide gap separates from the others of their column, such as −999 or 9999-12-31. A long tail has no such gap. */
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { cutRange, denseRows, lazyTensor } from '../../data/disk/lazy-tensor.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { type Table, tableOf } from '../../data/preprocessing/table.ts'
import { nearDistance, rangesOf, valueText } from './profile.ts'
import { type SampledColumn, sampleColumns } from './sample.ts'
import type { Warning } from './warning.ts'
import { copyTensor } from '../../data/disk/blocks.ts'

type Range = readonly [low: number, high: number]

/** A gap is wide if it exceeds this many widths of the range before it. */
const farWidths = 5
/** Up to this fraction of the values at each end may be extreme. */
const tailShare = 0.15
/** A range says little unless it has this many values that differ from the median, as it may not in a column of mostly zeros. */
const fewestValues = 10
const mostWarnings = 5

/** Checks the target and the features in all rows, because a sample would miss a single value. */
export function extremeValueWarnings(data: Dataset): Warning[] {
  const ofTarget = targetAsTable(data)
  const found = [...(ofTarget ? extremesIn(ofTarget) : []), ...extremesIn(data)]
  const others = found.slice(mostWarnings).map(({ column }) => column)
  const fix =
    'Such values can dominate a model and its score. If they are errors or placeholders, correct them or list them in --missing-values.'
  return found.slice(0, mostWarnings).map(({ column, text }, at) => {
    const more = at === mostWarnings - 1 && others.length > 0 ? ` Other columns have extreme values, too: ${listed(others)}.` : ''
    return { code: 'extreme-values', column, message: at === 0 ? `${text} ${fix}` : text + more }
  })
}

function targetAsTable({ name, rows, target, classes, targetName = 'the target' }: Dataset): Dataset | undefined {
  if (classes || target?.shape.length !== 1) return undefined
  const features = lazyTensor(
    denseRows({ dtype: target.dtype, shape: [rows, 1] }, (start, end, into) => copyTensor(target, { start, end }, into)),
  )
  return makeDataset({ name, features, featureNames: [targetName], declared: ['numeric'], normalize: { scale: 1, shift: 0 } })
}

function extremesIn(data: Dataset): { readonly column: string; readonly text: string }[] {
  const columns = sampleColumns(data).columns.filter(({ words }) => !words)
  if (columns.length === 0) return []
  const [table, ranges] = [tableOf(data), rangesOf(data)]
  const kinds = columnKinds(table)
  return columns.flatMap((column) => {
    const sampled = ['number', 'date'].includes(kinds[column.at].kind) && usualRange(column)
    if (!sampled || ranges[column.at].every((limit) => isNear(column, sampled, limit))) return []
    const outside = valuesOutside(table, column.at, sampled)
    const usual = widened(column, sampled, outside)
    const extremes = outside.filter((value) => distance(usual, value) > 0)
    return extremes.length === 0 ? [] : { column: column.label, text: describe(column, usual, extremes) }
  })
}

const distance = ([low, high]: Range, value: number): number => Math.max(low - value, value - high)

const isNear = (column: SampledColumn, range: Range, value: number): boolean =>
  distance(range, value) <= Math.max(nearDistance(column), farWidths * (range[1] - range[0]))

/** The range of the sample without its extreme values. */
function usualRange(column: SampledColumn): Range | undefined {
  const sorted = column.values.filter(Number.isFinite).sort()
  const median = sorted[sorted.length >> 1]
  const others = sorted.filter((value) => value !== median)
  if (others.length < fewestValues) return undefined
  const tail = Math.floor(tailShare * others.length)
  return widened(column, [Math.min(median, others[tail]), Math.max(median, others[others.length - 1 - tail])], others)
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

/** In ascending order. */
function valuesOutside(table: Table, at: number, range: Range): Float64Array {
  const found: number[] = []
  for (const { start, end } of cutRange({ start: 0, end: table.rows }, table.blockRows ?? table.rows))
    for (const value of table.read(at, start, end)) if (distance(range, value) > 0) found.push(value)
  return Float64Array.from(found).sort()
}

function describe(column: SampledColumn, usual: Range, extremes: Float64Array): string {
  const distinct = [...new Set(extremes)].sort((a, b) => distance(usual, b) - distance(usual, a))
  const named = distinct.slice(0, 3).map((value) => valueText(column, value, 7))
  const values = distinct.length === 1 ? 'the extreme value' : 'extreme values such as'
  const range = usual.map((limit) => valueText(column, limit)).join(' to ')
  return `${column.label} has ${values} ${named.join(', ')} in ${counted(extremes.length, 'row')}, far outside the ${range} of the other rows.`
}
