import { countText, formatPercent } from '../../base/text/format.ts'
import { html } from '../../base/text/html.ts'
import { confusionMatrix as count, type ConfusionOptions } from '../../data/metrics/classification.ts'
import { type Label, pairsOf, type Truth } from '../../data/metrics/labels.ts'
import { colours, greys, image, narrow, roomFor, shortened } from '../../base/charts/svg.ts'

/** With more classes, zeros are left out. */
const fewClasses = 4

export const matrixTitle = 'True (rows) and predicted classes'

/**
 * Draws a confusion matrix as an SVG image. Rows are true classes and columns are predictions. The darker a cell, the larger its fraction
 * of the true class.
 * @example
 * ```ts
 * writeFileSync('confusion.svg', charts.confusionMatrix(test, model.predict(test)))
 * ```
 */
export function confusionMatrix(truth: Truth, answers: ArrayLike<Label>, options: ConfusionOptions = {}): string {
  return titledMatrix(matrixTitle, truth, answers, options)
}

export function titledMatrix(title: string, truth: Truth, answers: ArrayLike<Label>, options: ConfusionOptions): string {
  const labels = options.labels ?? pairsOf('confusionMatrix', truth, answers, options).labels
  const counts = count(truth, answers, { ...options, labels })
  const shares = count(truth, answers, { ...options, labels, normalize: 'true' })
  const names = labels.map((label) => shortened(String(label), 24))
  const margin = roomFor(names)
  const shown = (value: number): string => (options.normalize ? formatPercent(value, 0) : countText(value))
  const isSmall = labels.length > fewClasses
  const digits = counts.reduce((most, row) => row.reduce((own, value) => Math.max(own, shown(value).length), most), 0)
  // A few classes get cells that fill a narrow chart.
  const filling = Math.floor((narrow - margin - 16) / labels.length)
  const cell = { width: Math.max(28, 8 * digits + 6, Math.min(140, filling)), height: Math.max(26, Math.min(110, filling)) }
  const isTurned = margin - 12 > cell.width
  const top = 46 + (isTurned ? margin * 0.7 : 16)
  const middle = (column: number): number => margin + (column + 0.5) * cell.width
  const heads = names.map((name, column) =>
    isTurned
      ? html`<text transform="translate(${middle(column)} ${top - 6}) rotate(-45)">${name}</text>`
      : html`<text x="${middle(column)}" y="${top - 8}" text-anchor="middle">${name}</text>`,
  )
  const rows = counts.map((row, at) => {
    const y = top + at * cell.height
    const cells = row.map((value, column) => {
      const share = shares[at]![column]!
      const colour = at === column ? colours[0] : colours[1]
      return html`<rect x="${margin + column * cell.width}" y="${y}" width="${cell.width - 1}" height="${cell.height - 1}" fill="${colour}" fill-opacity="${(0.05 + 0.95 * share).toFixed(3)}"/>
${(value !== 0 || !isSmall) && html`<text x="${middle(column)}" y="${y + cell.height / 2 + 4}" text-anchor="middle" fill="${share > 0.6 ? '#fff' : greys.ink}">${shown(value)}</text>`}
`
    })
    return html`<text x="${margin - 8}" y="${y + cell.height / 2 + 4}" text-anchor="end">${names[at]}</text>
${cells}`
  })
  const width = margin + names.length * cell.width + (isTurned ? Math.max(0, margin * 0.7 - cell.width / 2) : 0) + 12
  return image(Math.max(narrow, Math.ceil(width)), Math.ceil(top + names.length * cell.height + 12), title, [...heads, ...rows])
}
