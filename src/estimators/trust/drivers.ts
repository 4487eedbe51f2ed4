import type { Dataset } from '../../data/dataset.ts'
import { columnKinds, presentIn } from '../../data/preprocessing/column-kinds.ts'
import { namesInFile, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { calendarCurve } from '../explain/calendar-curve.ts'
import { quantityText, rangeOf, shapeText, strongestCurve } from '../explain/effect-text.ts'
import type { Explainable } from '../explain/model-outputs.ts'
import { type Dependence, partialDependence } from '../explain/partial-dependence.ts'
import type { Importance } from '../explain/permutation-importance.ts'
import { tellingWords } from '../explain/telling-words.ts'
import { evenSample } from './sample.ts'
import type { Verdict } from './verdict.ts'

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
  return columns[at].date
    ? await calendarCurve(model, evenSample(rows, 1000), at)
    : strongestCurve(await partialDependence(model, rows, { columns: [column], gridResolution: 8, maxSamples }), column)
}
