import { html, type Markup } from './html.ts'

/** Width of a character of the small text, about. */
export const characterWidth = 8.2

/** Room that the longest of some labels needs. */
export const roomFor = (labels: readonly string[]): number =>
  Math.ceil(Math.max(0, ...labels.map(({ length }) => Math.min(length, 40))) * characterWidth) + 12

/** Long labels would leave no room for what they name. */
export const shortened = (label: string): string => (label.length > 40 ? `${label.slice(0, 39)}…` : label)

/** Colours that people tell apart who do not see all: Okabe, Ito 2008. */
export const colours = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00', '#56b4e9'] as const

/** An image of its own: a file that browsers and word processors show as it is. */
export function image(width: number, height: number, title: string, content: readonly Markup[]): string {
  return html`<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" font-family="system-ui, sans-serif" font-size="12" fill="#16191f">
<title>${title}</title>
<rect width="${width}" height="${height}" fill="#fff"/>
<text x="12" y="22" font-size="15" font-weight="600">${title}</text>
${content}
</svg>
`.toString()
}
