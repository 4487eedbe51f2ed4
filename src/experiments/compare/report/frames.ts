import { type Markup, html } from '../../../base/text/html.ts'

/** Wraps a table in a scrollable frame. The page's script adds a shadow on each side that has hidden content. */
export function scrollFrame(table: Markup, tall = false): Markup {
  return html`<div class="frame"><div class="scroll${tall ? ' tall' : ''}" tabindex="0" role="region" aria-label="table">${table}</div></div>`
}

/** The placeholder into which the page's script draws a chart. Without JavaScript, it shows a note. */
export function chart(kind: string, title: string, caption: string, { wide = false, scroll = false } = {}): Markup {
  return html`<figure class="chart${wide ? ' wide' : ''}" data-chart="${kind}">
<figcaption><h4>${title}</h4><p>${caption}</p></figcaption>
<div class="plot${scroll ? ' tall' : ''}"><noscript>This chart needs JavaScript; its numbers are in results.json.</noscript></div>
</figure>`
}
