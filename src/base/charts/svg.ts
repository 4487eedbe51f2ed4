import { shownText } from '../text/fault-text.ts'
import { html, type Markup } from '../text/html.ts'

/** The approximate width of a character in a label, in pixels. */
export const characterWidth = 8.2

/** The width that the longest label needs, in pixels. */
export const roomFor = (labels: readonly string[]): number =>
  Math.ceil(Math.max(0, ...labels.map(({ length }) => Math.min(length, 40))) * characterWidth) + 12

/** Truncates a label, because long labels would leave no room for the chart. */
export const shortened = (label: string, most = 40): string =>
  shownText(label.length > most ? `${label.slice(0, most - 1).replace(/\p{Surrogate}$/u, '')}…` : label)

/** The width of a chart that fits on a phone, in pixels. */
export const narrow = 384

/** The neutral colours. A page with a dark theme replaces them by selecting their values. */
export const greys = { ink: '#16191f', grid: '#dfe3e9', guide: '#8b94a1' } as const

/** Colours that colour-blind people can distinguish (Okabe and Ito, 2008). */
export const colours = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00', '#56b4e9'] as const

/** Builds a standalone SVG file that browsers and word processors can show. */
export function image(width: number, height: number, title: string, content: readonly Markup[]): string {
  return html`<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" font-family="system-ui, sans-serif" font-size="12" fill="${greys.ink}">
<title>${title}</title>
<rect width="${width}" height="${height}" fill="#fff"/>
<text x="12" y="22" font-size="15" font-weight="600">${title}</text>
${content}
</svg>
`.toString()
}
