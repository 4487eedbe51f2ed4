import { html, type Markup } from '../../../base/text/html.ts'
import * as charts from '../../charts/index.ts'
import { formatCount, formatNumber } from '../../../base/text/format.ts'
import type { ValueScores } from '../held-out-scores.ts'
import type { PredictedSample } from '../predicted-sample.ts'
import { figure, figures, tiles } from '../../../report/parts.ts'
import type { PageSections } from '../../../report/page.ts'

const shownR2 = (r2: number): string => (Math.abs(r2) < 100 ? r2.toFixed(3).replace('-0.000', '0.000') : formatNumber(r2))

/** The scores and charts of a regressor. @param origin - The rows whose mean the baseline predicts */
export function valueSections(
  scores: ValueScores,
  { truth: rows, values: predictions }: PredictedSample,
  origin: string,
): { readonly summary: Markup; readonly details: PageSections } {
  const { baseline, interval } = scores
  const sampled = rows.length < scores.rows ? ` A sample of ${formatCount(rows.length)} rows is shown.` : ''
  const error = (name: string, key: keyof typeof baseline) =>
    [name, formatNumber(scores[key], 4), `baseline ${formatNumber(baseline[key], 4)}`] as const
  const captions = {
    values: 'Each dot is a row; the closer it is to the dashed line, the better its prediction.',
    residuals: 'The dots should form an even band around 0; a curve or a funnel shows where the model is biased or less certain.',
  }
  const summary = html`${tiles([
    ['R²', shownR2(scores.r2), `baseline ${shownR2(baseline.r2)}`],
    error('Root mean squared error', 'rootMeanSquaredError'),
    error('Mean absolute error', 'meanAbsoluteError'),
  ])}
<p class="soft">The baseline always predicts the mean of ${origin}. R² is 1 for perfect predictions${interval[0] < interval[1] && `, and its 95 % interval is ${shownR2(interval[0])} to ${shownR2(interval[1])}`}. The errors have the unit of the target.</p>`
  if (predictions.length === 0 || !predictions.every(Number.isFinite)) return { summary, details: [] }
  const plots = [
    figure(charts.predictedAgainstTrue(rows, predictions), captions.values + sampled),
    figure(charts.residuals(rows, predictions), captions.residuals + sampled),
  ]
  return { summary, details: [{ title: 'Errors', body: figures(plots) }] }
}
