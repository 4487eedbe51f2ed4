import { html } from './html.ts'
import type { Truth } from '../metrics/labels.ts'
import { positive } from '../metrics/precision-recall.ts'
import { scoredRows, type Scores } from '../metrics/probabilities.ts'
import { type CurveOptions, rocCurve as pointsOf } from '../metrics/ranking.ts'
import { colours, image, shortened } from './svg.ts'

const [left, top, size] = [52, 40, 320]

/**
 * Draws ROC curves as an SVG image, with the area under each. There is one curve for two classes, and otherwise one per class
 * (one-vs-rest).
 * @param scores - The result of `predictProba`
 */
export function rocCurve(truth: Truth, scores: Scores, options: CurveOptions = {}): string {
  const scored = scoredRows('rocCurve', truth, scores, options)
  const ofOne = scored.labels.length <= 2 || options.posLabel !== undefined
  const labels = ofOne ? [positive('rocCurve', scored, options.posLabel, 'posLabel')] : scored.labels
  const curves = labels.map((posLabel, at) => {
    const { fpr, tpr } = pointsOf(truth, scores, { ...options, posLabel })
    const area = fpr.reduce((sum, x, i) => (i === 0 ? 0 : sum + ((x - fpr[i - 1]!) * (tpr[i]! + tpr[i - 1]!)) / 2), 0)
    const line = fpr.map((x, i) => `${(left + x * size).toFixed(1)},${(top + (1 - tpr[i]!) * size).toFixed(1)}`).join(' ')
    const colour = colours[at % colours.length]!
    return html`<polyline points="${line}" fill="none" stroke="${colour}" stroke-width="2"${at >= colours.length ? html` stroke-dasharray="6 3"` : ''}/>
<text x="${left + size + 16}" y="${top + 14 + 18 * at}" fill="${colour}">${shortened(String(posLabel))}  ${area.toFixed(3)}</text>
`
  })
  const ticks = [0, 0.5, 1].map(
    (share) => html`<text x="${left + share * size}" y="${top + size + 16}" text-anchor="middle">${share}</text>
<text x="${left - 6}" y="${top + (1 - share) * size + 4}" text-anchor="end">${share}</text>
`,
  )
  const height = Math.max(top + size + 44, top + 18 * labels.length + 20)
  return image(left + size + 190, height, 'ROC curve and area under it (AUC)', [
    html`<rect x="${left}" y="${top}" width="${size}" height="${size}" fill="none" stroke="#dfe3e9"/>
<line x1="${left}" y1="${top + size}" x2="${left + size}" y2="${top}" stroke="#bcc4cf" stroke-dasharray="4 4"/>
`,
    ...ticks,
    html`<text x="${left + size / 2}" y="${top + size + 34}" text-anchor="middle">False positive rate</text>
<text transform="translate(14 ${top + size / 2}) rotate(-90)" text-anchor="middle">True positive rate</text>
`,
    ...curves,
  ])
}
