import { mean } from '../../base/statistics.ts'
import type { Dataset } from '../../data/dataset.ts'
import { datePart } from '../../data/dates/date-parts.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { type Explainable, openOutputs, outputWidth } from './model-outputs.ts'
import type { Dependence } from './partial-dependence.ts'

const partNames = {
  year: String,
  month: (month: number) => new Date(2024, month - 1).toLocaleString('en', { month: 'long' }),
  weekday: (day: number) => `${new Date(2024, 0, 1 + day).toLocaleString('en', { weekday: 'long' })}s`,
  hour: (hour: number) => `${hour}:00–${hour}:59`,
}
/** A part of a date must explain this fraction of the variance of the predictions, in addition to chance. */
const leastShare = 0.05

/** The mean predictions by the year, month, weekday or hour of a date column, whichever explains them best. Undefined if none does. */
export async function calendarCurve(model: Explainable, rows: Dataset, at: number): Promise<Dependence | undefined> {
  await using outputs = await openOutputs(model, rows)
  const [table, width, { unit, classes }] = [tableOf(rows), outputWidth(outputs), outputs]
  if (width > 2) return undefined
  const predictions = [...(await outputs.of(rows))].filter((_, i) => i % width === width - 1)
  const spreadOf = (values: number[], middle = mean(values)): number => values.reduce((sum, value) => sum + (value - middle) ** 2, 0)
  const curves = (['year', 'month', 'weekday', 'hour'] as const).map((part) => {
    const parts = table.read(at, 0, rows.rows).map((days) => datePart(days, part, table.dtype === 'float32'))
    const keys = [...new Set(parts)]
    const groups = keys.map((key) => predictions.filter((_, row) => Object.is(parts[row], key)))
    const explained = 1 - groups.reduce((sum, group) => sum + spreadOf(group), 0) / spreadOf(predictions)
    return { part, keys, groups, share: explained - (2 * keys.length) / rows.rows }
  })
  const [{ part, keys, groups, share }] = curves.sort((a, b) => b.share - a.share)
  if (!(share > leastShare)) return undefined
  const values = keys.map((key) => (Number.isNaN(key) ? null : partNames[part](key)))
  return {
    column: table.columns[at].name,
    isCategorical: true,
    unit,
    values,
    average: groups.map(mean),
    ...(width === 2 && { class: classes[1] }),
  }
}
