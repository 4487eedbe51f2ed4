import { ShapeError } from '../../base/errors.ts'
import { html } from '../../base/text/html.ts'
import { colours, image } from '../../base/charts/svg.ts'

const [left, top, width, height] = [76, 40, 420, 160]

const short = (value: number | string | null): string =>
  typeof value === 'number' ? String(Number(value.toPrecision(4))) : (value ?? 'missing')

/**
 * Draws a curve of `partialDependence` for a numeric column or a column of dates, as an SVG image.
 * @param values - Numbers, which are placed to scale, or texts, which are placed evenly
 * @throws {ShapeError} if the numbers of values and averages differ
 */
export function dependence(
  values: readonly (number | string | null)[],
  averages: readonly number[],
  { title = 'Partial dependence' }: { readonly title?: string } = {},
): string {
  if (values.length !== averages.length || values.length === 0)
    throw new ShapeError(`dependence: wrong number of averages — expected ${values.length || 'at least one'}, got ${averages.length}`)
  const along = values.map((value, at) => (typeof value === 'number' ? value : at))
  const [least, most] = [Math.min(...averages), Math.max(...averages)]
  const x = (at: number): string => (left + (width * (along[at]! - along[0]!)) / (along.at(-1)! - along[0]! || 1)).toFixed(1)
  const y = (value: number): number => Math.round(top + height - (height * (value - least)) / (most - least || 1))
  const levels = [...new Set([least, (least + most) / 2, most])].map(
    (level) => html`<path d="M${left} ${y(level)}h${width}" stroke="#dde1e6"/>
<text x="${left - 8}" y="${y(level) + 4}" text-anchor="end">${short(level)}</text>
`,
  )
  const points = averages.map((value, at) => `${x(at)},${y(value)}`).join(' ')
  const dots = averages.map(
    (
      value,
      at,
    ) => html`<circle cx="${x(at)}" cy="${y(value)}" r="3" fill="${colours[0]}"><title>${short(values[at] ?? null)}: ${short(value)}</title></circle>
`,
  )
  const line = html`<polyline points="${points}" fill="none" stroke="${colours[0]}" stroke-width="2"/>
<text x="${left}" y="${top + height + 20}">${short(values[0] ?? null)}</text>
<text x="${left + width}" y="${top + height + 20}" text-anchor="end">${short(values.at(-1) ?? null)}</text>
`
  return image(left + width + 24, top + height + 34, title, [...levels, line, ...dots])
}
