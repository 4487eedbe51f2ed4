import { html } from './html.ts'
import { confusionMatrix as count, type ConfusionOptions } from '../metrics/classification.ts'
import { type Label, pairsOf, type Truth } from '../metrics/labels.ts'
import { image, roomFor, shortened } from './svg.ts'

const cell = { width: 64, height: 34 } as const

/**
 * Draws a confusion matrix as an SVG image. Rows are true classes and columns are predictions. The darker a cell, the larger its fraction
 * of the true class.
 * @example
 * ```ts
 * writeFileSync('confusion.svg', charts.confusionMatrix(test, model.predict(test)))
 * ```
 */
export function confusionMatrix(truth: Truth, answers: ArrayLike<Label>, options: ConfusionOptions = {}): string {
  const labels = options.labels ?? pairsOf('confusionMatrix', truth, answers, options).labels
  const counts = count(truth, answers, { ...options, labels })
  const shares = count(truth, answers, { ...options, labels, normalize: 'true' })
  const names = labels.map((label) => shortened(String(label)))
  const margin = roomFor(names)
  const top = 62 + (margin > cell.width ? margin * 0.7 : 16)
  const isTurned = margin > cell.width
  const middle = (column: number): number => margin + (column + 0.5) * cell.width
  const shown = (value: number): string => (options.normalize ? `${(100 * value).toFixed(0)} %` : value.toLocaleString('en'))
  const heads = names.map((name, column) =>
    isTurned
      ? html`<text transform="translate(${middle(column)} ${top - 6}) rotate(-45)">${name}</text>`
      : html`<text x="${middle(column)}" y="${top - 8}" text-anchor="middle">${name}</text>`,
  )
  const rows = counts.map((row, at) => {
    const y = top + at * cell.height
    const cells = row.map((value, column) => {
      const share = shares[at]![column]!
      const colour = at === column ? '#0072b2' : '#d55e00'
      return html`<rect x="${margin + column * cell.width}" y="${y}" width="${cell.width - 1}" height="${cell.height - 1}" fill="${colour}" fill-opacity="${(0.05 + 0.95 * share).toFixed(3)}"/>
<text x="${middle(column)}" y="${y + 21}" text-anchor="middle" fill="${share > 0.5 ? '#fff' : '#16191f'}">${shown(value)}</text>
`
    })
    return html`<text x="${margin - 8}" y="${y + 21}" text-anchor="end">${names[at]}</text>
${cells}`
  })
  const width = margin + names.length * cell.width + (isTurned ? margin * 0.7 : 0) + 12
  return image(Math.max(300, Math.ceil(width)), Math.ceil(top + names.length * cell.height + 12), 'True (rows) and predicted classes', [
    ...heads,
    ...rows,
  ])
}
