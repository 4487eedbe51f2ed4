import { createHash } from 'node:crypto'
import { html, inlineJson, Markup } from './html.ts'

/** The parts of an HTML page. `style` and `script` come from this package, so they are not escaped. */
export interface Page {
  readonly title: string
  readonly style: string
  readonly body: Markup
  /** A script, and the data that it reads from the element `#view`. */
  readonly script?: { readonly code: string; readonly view: unknown }
}

/** A page that needs no other file. Its content security policy allows no network access, and only the given script, by its hash. */
export function htmlPage({ title, style, body, script }: Page): string {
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
<style>${new Markup(style)}</style>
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
  const empty = htmlPage({ title: '', style: '', body: html`` })
  return text.startsWith(empty.slice(0, empty.indexOf('<title>')))
}
