/** Several charts in one file, each below its caption. The charts must come from the functions of this folder, because they are not escaped. */
import { html, Markup } from '../../base/text/html.ts'
import { htmlPage } from '../../base/text/page.ts'
import { characterWidth, image } from '../../base/charts/svg.ts'

type Charts = readonly (readonly [caption: string, svg: string])[]

/** One SVG image. */
export function stackCharts(title: string, charts: Charts): string {
  let [width, y] = [title.length * characterWidth + 24, 36]
  const placed = charts.map(([caption, svg]) => {
    const [, own = 0, height = 0] = / width="([\d.]+)" height="([\d.]+)"/.exec(svg)?.map(Number) ?? []
    const top = y
    width = Math.max(width, own, caption.length * characterWidth + 24)
    y += height + 40
    return html`<text x="12" y="${top + 22}" font-size="14">${caption}</text>
<g transform="translate(0 ${top + 28})">${new Markup(svg)}</g>
`
  })
  return image(Math.ceil(width), y, title, placed)
}

const style =
  'body{font-family:system-ui,sans-serif;color:#16191f;background:#fff;max-width:56rem;margin:2rem auto;padding:0 1rem}h2{font-size:1.1rem;margin:2rem 0 0}svg{max-width:100%;height:auto}'

/** A page that needs no other file. */
export function chartPage(title: string, charts: Charts): string {
  const figures = charts.map(([caption, svg]) => html`<h2>${caption}</h2>\n${new Markup(svg)}`)
  return htmlPage({ title, style, body: html`<h1>${title}</h1>\n${figures}` })
}
