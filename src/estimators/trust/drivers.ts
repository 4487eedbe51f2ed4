import type { Dataset } from '../../data/dataset.ts'
import { columnKinds, presentIn } from '../../data/preprocessing/column-kinds.ts'
import { namesInFile, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { label, quantityText, rangeOf, shapeText, strongestCurve } from '../explain/effect-text.ts'
import { type Explainable, openOutputs, outputWidth } from '../explain/model-outputs.ts'
import { type Dependence, partialDependence } from '../explain/partial-dependence.ts'
import type { Importance } from '../explain/permutation-importance.ts'
import { evenSample } from './sample.ts'
import type { Verdict } from './verdict.ts'
import { mean } from '../../base/statistics.ts'
import { datePart } from '../../data/dates/date-parts.ts'
import { upTo } from '../../base/up-to.ts'
import { type Blurrer, blurrerOf } from '../../data/preprocessing/private-values.ts'
import { wordsIn } from '../../data/preprocessing/terms.ts'
import { ownedTable, personalWords } from '../../data/preprocessing/persons.ts'

/** One of the columns on which the predictions depend most. */
export interface Driver {
  readonly column: string
  /** How the prediction changes with the column, as a sentence. */
  readonly effect: string | undefined
}

/** A curve, or a sentence about the words of a text column. */
type Effect = Dependence | string | undefined

const mostDrivers = 5
/** A driver has at least this fraction of the largest importance. */
const leastShare = 0.02

/** Names the most important columns. A model that does not beat the baseline has none. @param model - Without it, there are no effects */
export async function driversOf(
  model: Explainable | undefined,
  rows: Dataset,
  ranked: readonly Importance[],
  { code }: Verdict,
  curveRows = 100,
): Promise<Driver[]> {
  if (code === 'no-better' || code === 'worse') return []
  const top = ranked.slice(0, mostDrivers).filter(({ importance }) => importance > Math.max(1e-3, leastShare * ranked[0].importance))
  const effects: Effect[] = []
  if (model) for (const { column } of top) effects.push(await effectOf(model, rows, column, curveRows))
  // A column that matters only together with others has a nearly flat curve.
  const flat = leastShare * Math.max(...effects.map((effect) => (typeof effect === 'object' ? rangeOf(effect) : 0)))
  const textOf = (effect: Effect) => {
    if (typeof effect !== 'object') return effect
    return rangeOf(effect) > flat ? `The ${quantityText(effect.unit, effect.class)} ${shapeText(effect, true)}.` : undefined
  }
  return top.map(({ column }, at) => ({ column: namesInFile(rows)(column), effect: textOf(effects[at]) }))
}

/** Whether a column has free text or nearly unique names. A few of its values then say nothing about the others. */
function hasArbitraryValues(table: Table, at: number): boolean {
  if (!table.columns[at].words) return false
  const codes = presentIn(table, at)
  return new Set(codes).size > codes.length / 2 || columnKinds(table)[at].kind === 'text'
}

async function effectOf(model: Explainable, rows: Dataset, column: string, maxSamples: number): Promise<Effect> {
  const table = tableOf(rows)
  const { columns } = table
  const at = columns.findIndex(({ name }) => name === column)
  // A header may have a name twice.
  if (at < 0 || (rows.featureNames?.lastIndexOf(column) ?? at) !== at) return undefined
  if (hasArbitraryValues(table, at)) return await tellingWords(model, evenSample(rows, 1000), at)
  // A curve over a few dates would mistake the effect of their hours or weekdays for a trend.
  if (columns[at].date) return await calendarCurve(model, evenSample(rows, 1000), at)
  const curve = strongestCurve(await partialDependence(model, rows, { columns: [column], gridResolution: 8, maxSamples }), column)
  return curve && blurredCurve(curve, blurrerOf(ownedTable(evenSample(rows, 1000)), at))
}

/** The report is saved, so it must not name the value of a single row. */
function blurredCurve(curve: Dependence, { shows, number }: Blurrer): Dependence | undefined {
  const points = curve.values
    .keys()
    .filter((at) => typeof curve.values[at] !== 'string' || shows(curve.values[at]))
    .toArray()
  const values = points.map((at) => (typeof curve.values[at] === 'number' ? number(curve.values[at]) : curve.values[at]))
  return points.length === 0 ? undefined : { ...curve, values, average: points.map((at) => curve.average[at]) }
}

const partNames = {
  year: String,
  month: (month: number) => new Date(2024, month - 1).toLocaleString('en', { month: 'long' }),
  weekday: (day: number) => `${new Date(2024, 0, 1 + day).toLocaleString('en', { weekday: 'long' })}s`,
  hour: (hour: number) => `${hour}:00–${hour}:59`,
}
/** A part of a date must explain this fraction of the variance of the predictions, in addition to chance. */
const leastPartShare = 0.05

/** The mean predictions by the year, month, weekday or hour of a date column, whichever explains them best. Undefined if none does. */
async function calendarCurve(model: Explainable, rows: Dataset, at: number): Promise<Dependence | undefined> {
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
  if (!(share > leastPartShare)) return undefined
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

/** A word must occur in `fewestRows`, whose mean prediction must be `leastErrors` standard errors from that of the other rows. */
const [fewestRows, leastErrors, mostWords] = [5, 3, 3]

/** A sentence with the words of a column that go with high and low predictions, for the clearest class. Undefined if no word does. */
async function tellingWords(model: Explainable, rows: Dataset, at: number): Promise<string | undefined> {
  await using outputs = await openOutputs(model, rows)
  const [table, width, predictions] = [tableOf(rows), outputWidth(outputs), await outputs.of(rows)]
  const rowsWith = new Map<string, number[]>()
  for (const [row, code] of table.read(at, 0, rows.rows).entries())
    for (const word of new Set(wordsIn(table.columns[at].words?.[code] ?? '')))
      (rowsWith.get(word) ?? rowsWith.set(word, []).get(word)!).push(row)
  const personal = personalWords(ownedTable(rows), at, wordsIn)
  const common = [...rowsWith].filter(([word, { length }]) => !personal.has(word) && length >= fewestRows && length < rows.rows)
  const effects = (width === 2 ? [1] : upTo(width)).flatMap((output) => {
    const values = upTo(rows.rows).map((row) => predictions[row * width + output])
    const middle = mean(values)
    const variance = mean(values.map((value) => (value - middle) ** 2))
    return common.map(([word, own]) => {
      const error = Math.sqrt(variance * (1 / own.length - 1 / rows.rows))
      return { word, output, errors: (mean(own.map((row) => values[row])) - middle) / error }
    })
  })
  const clear = effects.filter(({ errors }) => Math.abs(errors) > leastErrors).sort((a, b) => Math.abs(b.errors) - Math.abs(a.errors))
  if (clear.length === 0) return undefined
  const sides = Object.entries({ higher: 1, lower: -1 }).flatMap(([side, sign]) => {
    const best = clear.filter(({ output, errors }) => output === clear[0].output && sign * errors > 0).slice(0, mostWords)
    return best.length > 0 ? [`${side} in rows with ${best.map(({ word }) => `'${label(word)}'`).join(' or ')}`] : []
  })
  return `The ${quantityText(outputs.unit, outputs.classes[clear[0].output])} is ${sides.join(', and ')}.`
}
