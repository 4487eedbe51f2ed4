import { html } from './html.ts'
import { ShapeError } from '../errors.ts'
import { colours, image, roomFor, shortened } from './svg.ts'

/** Options of {@link importances}. */
export interface ImportanceOptions {
  /** The most columns that are shown (default 20). */
  readonly most?: number
  /** Above the bars (default `Importance of columns`). */
  readonly title?: string
}

const [top, step, width] = [38, 22, 360]

/**
 * What columns count, the most important first, as an SVG image: `featureImportances_` of trees, `coef_` of linear models, whose bars go both ways.
 * @param names - Of the columns, as `getFeatureNamesOut` of a preparation has them
 * @throws {ShapeError} when there is not one name for each value
 */
export function importances(names: readonly string[], values: ArrayLike<number>, options: ImportanceOptions = {}): string {
  if (names.length !== values.length)
    throw new ShapeError(`importances: there are ${names.length} names — expected ${values.length}, one for each value`)
  const { most = 20, title = 'Importance of columns' } = options
  const shown = names
    .map((name, at) => ({ name: shortened(name), value: values[at]! }))
    .sort((a, b) => Math.abs(b.value) - Math.abs(a.value))
    .slice(0, most)
  const margin = roomFor(shown.map(({ name }) => name))
  const largest = Math.abs(shown[0]?.value ?? 0) || 1
  const least = Math.min(0, ...shown.map(({ value }) => value))
  const unit = width / (Math.max(0, ...shown.map(({ value }) => value)) - least || largest)
  const zero = margin - least * unit
  const bars = shown.map(({ name, value }, at) => {
    const [y, length] = [top + at * step, Math.abs(value) * unit]
    return html`<text x="${margin - 8}" y="${y + 14}" text-anchor="end">${name}</text>
<rect x="${(value < 0 ? zero - length : zero).toFixed(1)}" y="${y}" width="${length.toFixed(1)}" height="${step - 4}" fill="${value < 0 ? colours[1] : colours[0]}"/>
<text x="${margin + width + 8}" y="${y + 14}">${value.toPrecision(3)}</text>
`
  })
  return image(margin + width + 80, top + shown.length * step + 12, title, bars)
}
