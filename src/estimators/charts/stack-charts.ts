/** Several charts in one file, each below its caption. The charts must come from the functions of this folder, because they are not escaped. */
import { html, Markup } from '../../base/text/html.ts'
import { characterWidth, image } from '../../base/charts/svg.ts'
import { figure, figures } from '../../report/parts.ts'
import { pageOf } from '../../report/page.ts'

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

/** A page that needs no other file. */
export function chartPage(title: string, charts: Charts): string {
  const sections = charts.map(([caption, svg]) => ({ title: caption, body: figures([figure(svg, '')]) }))
  return pageOf({ command: 'explain', title, sections })
}
