import { counted } from '../../base/text/format.ts'
import { html, Markup } from '../../base/text/html.ts'
import { figureSvg } from './figure-svg.ts'
import { type Figure, type Section, type Table, textOf, titleOf } from './section.ts'
import type { PageSection } from '../../report/page.ts'

/** Keeps a browser from breaking a line between a number and its unit. */
export const withBoundUnits = (text: string): string => text.replaceAll(/(?<=\d) (?=[%×]|(?:m?s|M|[MG]bit)\b)/g, '\u00a0')

interface SectionOptions {
  /** The text below a table, if the page does not state it elsewhere. */
  readonly conditions?: (table: Table) => string
  /** Longer tables start folded. */
  readonly mostRows?: number
}

export function answerSection({ name, title, sentences, tables, figures }: Section, options: SectionOptions = {}): PageSection {
  const { conditions, mostRows = Number.POSITIVE_INFINITY } = options
  const shown = tables.map((table) => {
    const body = html`${tableHtml(table)}<p class="caption">${table.caption} ${conditions?.(table)}</p>`
    return table.rows.length > mostRows
      ? html`<details class="contest"><summary>${table.title} <span class="quiet">(table, ${counted(table.rows.length, 'row')})</span></summary>${body}</details>\n`
      : html`<h3>${table.title}</h3>${body}\n`
  })
  const body = html`${sentences.map((sentence) => html`<p>${withBoundUnits(sentence)}</p>\n`)}
${figuresHtml(figures)}
${shown}`
  return { id: name, title, kind: 'answer', body }
}

export function figuresHtml(figures: readonly Figure[]): Markup | false {
  const shown = figures.map((figure) => html`<figure>${new Markup(figureSvg(figure))}<figcaption>${figure.caption}</figcaption></figure>\n`)
  return figures.length > 0 && html`<div class="figures">${shown}</div>`
}

function tableHtml({ title, columns, rows }: Table): Markup {
  const kindOf = (at: number): string => (columns[at]!.unit === undefined ? 'text' : 'number')
  const head = columns.map(
    (column, at) =>
      html`<th scope="col" class="${kindOf(at)}">${titleOf(column)}${column.basis && html`<small>${column.basis}</small>`}</th>`,
  )
  const body = rows.map(
    ([first = '', ...others]) =>
      html`<tr><th scope="row">${textOf(first)}</th>${others.map((cell, at) => html`<td class="${kindOf(at + 1)}">${textOf(cell)}</td>`)}</tr>\n`,
  )
  return html`<div class="frame"><div class="scroll" tabindex="0" role="region" aria-label="${title}">
<table><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table></div></div>`
}
