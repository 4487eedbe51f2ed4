/** The building blocks of reports. */
import { html, Markup } from '../base/text/html.ts'
import { shownText } from '../base/text/fault-text.ts'

/** A wider chart would be unreadable if it were shrunk to one column, so it scrolls instead. */
const widestChart = 500

/** A chart with a sentence on how to read it. @param image - The result of a function of `charts`, which has escaped all names */
export function figure(image: string, caption: string): Markup {
  const isWide = Number(/ width="(\d+)"/.exec(image)?.[1]) > widestChart
  return html`<figure${isWide && html` class="wide"`}><div${isWide && html` tabindex="0"`}>${new Markup(image)}</div><figcaption>${caption}</figcaption></figure>`
}

/** Charts side by side, or below each other on a phone. */
export function figures(list: readonly (Markup | false | undefined)[]): Markup {
  return html`<div class="cards">${list}</div>`
}

/** Large numbers, each with a name and a note. */
export function tiles(list: readonly (readonly [name: string, value: string, note: string])[]): Markup {
  return html`<dl class="tiles">${list.map(([name, value, note]) => html`<div><dt>${name}</dt><dd>${value}<small>${note}</small></dd></div>`)}</dl>`
}

/** One row of a table. */
export interface Row {
  readonly name: string
  /** Smaller text below the name. */
  readonly note?: string
  readonly cells: readonly string[]
  readonly isChosen?: boolean
}

/** A table whose first column has names. @param kind - The CSS class of the table */
export function table(titles: readonly string[], rows: readonly Row[], kind = 'plain'): Markup {
  const lines = rows.map(
    ({ name, note, cells, isChosen = false }) =>
      html`<tr${isChosen && html` class="chosen"`}><th scope="row">${shownText(name)}${note && html`<small>${shownText(note)}</small>`}</th>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`,
  )
  const head = titles.map((title) => html`<th scope="col">${title}</th>`)
  return html`<div class="scroll" tabindex="0"><table class="named ${kind}"><thead><tr>${head}</tr></thead><tbody>${lines}</tbody></table></div>`
}

/** Shows the flags in a text as code. */
export function withFlagsAsCode(text: string): Markup {
  const pieces = shownText(text).split(/(--[a-z-]+(?: (?:'[^']*'|\S*[^\s.,)]))?)/)
  return html`${pieces.map((piece, at) => (at % 2 === 1 ? html`<code>${piece}</code>` : piece))}`
}

/** A list of names, each with a text. */
export function facts(list: readonly (readonly [name: string, text: string])[]): Markup {
  return html`<dl class="terms">${list.map(([name, text]) => html`<div><dt>${shownText(name)}</dt><dd>${withFlagsAsCode(text)}</dd></div>`)}</dl>`
}

/** The box at the top of a report. It is green if `isGood`. */
export function verdictBox({ headline, text }: { readonly headline: string; readonly text: string }, isGood: boolean): Markup {
  return html`<div role="note" class="verdict${isGood && ' sound'}" aria-label="Verdict"><b>${shownText(headline)}</b>${withFlagsAsCode(text)}</div>`
}

export const withoutExamples = html`<p class="soft">This report shows no single rows. For examples and the worst mistakes, run <code>tutti evaluate</code> with <code>--save-rows</code>.</p>`

/** A list of warnings or notes. */
export function warningList(texts: readonly string[]): Markup {
  return html`<ul class="warnings">${texts.map((text) => html`<li>${withFlagsAsCode(text)}</li>`)}</ul>`
}
