import type { Dataset } from '../../data/dataset.ts'
import { namesInFile, tableOf } from '../../data/preprocessing/table.ts'
import { calendarCurve } from '../explain/calendar-curve.ts'
import { quantityText, shapeText, strongestCurve } from '../explain/effect-text.ts'
import type { Explainable } from '../explain/model-outputs.ts'
import { partialDependence } from '../explain/partial-dependence.ts'
import type { Importance } from '../explain/permutation-importance.ts'
import { evenSample } from './sample.ts'
import type { Verdict } from './verdict.ts'

/** One of the columns on which the predictions depend most. */
export interface Driver {
  readonly column: string
  /** How the prediction changes with the column, as a sentence. */
  readonly effect: string | undefined
}

const mostDrivers = 5
/** A driver has at least this fraction of the largest importance. */
const leastShare = 0.05

/** Names the most important columns. A model that does not beat the baseline has none. @param model - Without it, there are no effects */
export async function driversOf(
  model: Explainable | undefined,
  rows: Dataset,
  ranked: readonly Importance[],
  { code }: Verdict,
): Promise<Driver[]> {
  if (code === 'no-better' || code === 'worse') return []
  const top = ranked.slice(0, mostDrivers).filter(({ importance }) => importance > Math.max(1e-3, leastShare * ranked[0].importance))
  const drivers: Driver[] = []
  for (const { column } of top) drivers.push({ column: namesInFile(rows)(column), effect: model && (await effectOf(model, rows, column)) })
  return drivers
}

async function effectOf(model: Explainable, rows: Dataset, column: string): Promise<string | undefined> {
  const { columns } = tableOf(rows)
  const at = columns.findIndex(({ name }) => name === column)
  // A header may have a name twice.
  if (at < 0 || (rows.featureNames?.lastIndexOf(column) ?? at) !== at) return undefined
  // A curve over a few dates would mistake the effect of their hours or weekdays for a trend.
  const curve = columns[at].date
    ? await calendarCurve(model, evenSample(rows, 1000), at)
    : strongestCurve(await partialDependence(model, rows, { columns: [column], gridResolution: 8, maxSamples: 100 }), column)
  return curve && new Set(curve.average).size > 1 ? `The ${quantityText(curve.unit, curve.class)} ${shapeText(curve, true)}.` : undefined
}
