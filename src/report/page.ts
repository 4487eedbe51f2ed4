import { createHash } from 'node:crypto'
import { html, inlineJson, Markup } from '../base/text/html.ts'
import { style } from './style.ts'
import { shownText } from '../base/text/fault-text.ts'

/** A part of a report. */
export interface PageSection {
  /** The heading. Only the sections at the top have none. */
  readonly title?: string
  /** The anchor for links. */
  readonly id?: string
  /** The CSS class. */
  readonly kind?: string
  readonly body: Markup
}

/** A list in which absent sections are falsy. */
export type PageSections = readonly (PageSection | false | undefined)[]

/** Every report of tutti is a list of sections. */
export interface Report {
  /** The command that has written it. */
  readonly command: string
  readonly title: string
  readonly sections: PageSections
  readonly footer?: Markup
  /** Whether wide tables need the whole window (default: false). */
  readonly isWide?: boolean
  /** A script of this package, the data that it reads from the element `#view`, and the colour of each configuration. */
  readonly script?: { readonly code: string; readonly view: unknown; readonly colours: readonly string[] }
}

export function pageOf({ command, title, sections, footer, isWide = false, script }: Report): string {
  const toggle = html`<button type="button" class="theme" data-theme-toggle aria-label="Switch between light and dark">Theme: system</button>`
  const body = html`<div class="page${!isWide && ' narrow'}">
<header><div class="bar"><span class="mark"><b>tutti</b> ${command}</span>${script && toggle}</div>
<h1>${shownText(title)}</h1></header>
<main>
${sections.map((section) => section && sectionMarkup(section))}</main>
${footer && html`<footer>${footer}</footer>`}
</div>`
  return htmlPage(`${shownText(title)} · tutti`, body, script)
}

/** Adds a section to the end of a page. */
export function withSection(page: string, section: PageSection): string {
  return page.replace('</main>', (end) => `${sectionMarkup(section).toString()}${end}`)
}

function sectionMarkup({ title, id, kind, body }: PageSection): Markup {
  return html`<section${id && html` id="${id}"`}${kind && html` class="${kind}"`}>${title && html`<h2>${shownText(title)}</h2>`}${body}</section>\n`
}

/** A page that needs no other file. Its content security policy allows no network access, and only the given script, by its hash. */
function htmlPage(title: string, body: Markup, script?: Report['script']): string {
  const colours = script ? `:root{${script.colours.map((colour, cell) => `--cell-${cell}:${colour}`).join(';')}}` : ''
  const code = script?.code.replace(/<\/(script)/gi, '<\\/$1')
  const allowed = code === undefined ? '' : `script-src 'sha256-${createHash('sha256').update(code).digest('base64')}'; `
  const policy = `default-src 'none'; img-src data:; style-src 'unsafe-inline'; ${allowed}base-uri 'none'; form-action 'none'`
  const scripts = script && `<script type="application/json" id="view">${inlineJson(script.view)}</script>\n<script>${code}</script>`
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${new Markup(policy)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${new Markup(style + colours)}</style>
</head>
<body>
${body}
${scripts && new Markup(scripts)}
</body>
</html>
`.toString()
}

/** Whether a text starts with the policy of a page that has no script. Nothing after that can loosen it. */
export function isPageWithoutScripts(text: string): boolean {
  const empty = htmlPage('', html``)
  return text.startsWith(empty.slice(0, empty.indexOf('<title>')))
}
