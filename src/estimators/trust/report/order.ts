import { shownText } from '../../../base/text/fault-text.ts'
import { html, type Markup } from '../../../base/text/html.ts'
import { type Examples, type OrderScores, scoreDigits } from '../order-scores.ts'
import { table, tiles, withoutExamples } from './parts.ts'

/** The scores of a ranking or of new links. */
export function orderSections({ metrics, baseline, method, examples }: OrderScores, showsRows: boolean): Markup {
  return html`<h2>Scores</h2>
${tiles(metrics.map((metric) => [metric.name, scoreDigits(metric.value), `baseline ${scoreDigits(metric.baseline)}`]))}
<p class="soft">The baseline is ${baseline}. ${method}</p>
${showsRows ? examples.filter(({ rows }) => rows.length > 0).map(exampleSection) : withoutExamples}`
}

function exampleSection({ title, caption, titles, rows }: Examples): Markup {
  const lines = rows.map(([name, ...cells]) => ({ name, cells: cells.map((cell) => shownText(cell)) }))
  return html`<h2>${title}</h2><p class="soft">${caption}</p>${table(titles, lines)}`
}
