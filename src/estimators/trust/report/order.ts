import { shownText } from '../../../base/text/fault-text.ts'
import { html } from '../../../base/text/html.ts'
import { type Examples, type OrderScores, scoreDigits } from '../order-scores.ts'
import { table, tiles, withoutExamples } from '../../../report/parts.ts'
import type { PageSection, PageSections } from '../../../report/page.ts'

/** The scores of a ranking or of new links. */
export function orderSections({ metrics, baseline, method, examples }: OrderScores, showsRows: boolean): PageSections {
  const body = html`${tiles(metrics.map((metric) => [metric.name, scoreDigits(metric.value), `baseline ${scoreDigits(metric.baseline)}`]))}
<p class="soft">The baseline is ${baseline}. ${method}</p>
${!showsRows && withoutExamples}`
  return [{ title: 'Scores', body }, ...examples.filter(({ rows }) => showsRows && rows.length > 0).map(exampleSection)]
}

function exampleSection({ title, caption, titles, rows }: Examples): PageSection {
  const lines = rows.map(([name, ...cells]) => ({ name, cells: cells.map((cell) => shownText(cell)) }))
  return { title, body: html`<p class="soft">${caption}</p>${table(titles, lines)}` }
}
