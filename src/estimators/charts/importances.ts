import { html } from '../../base/text/html.ts'
import { ShapeError } from '../../base/errors.ts'
import { characterWidth, colours, image, roomFor, shortened } from '../../base/charts/svg.ts'

/** Options of {@link importances}. */
export interface ImportanceOptions {
  /** The maximum number of features to show (default: 20). */
  readonly most?: number
  /** The title above the bars (default: `Feature importances`). */
  readonly title?: string
  /** The width of the image, in pixels (default: 440 plus the width of the names). */
  readonly width?: number
}

const [top, step, valueWidth] = [38, 22, 80]

/**
 * Draws a bar chart of feature importances as an SVG image, largest first. Pass `featureImportances_` of a tree model, or `coef_` of a
 * linear model. Negative values point to the left.
 * @param names - The feature names, such as those from `getFeatureNamesOut` of the preprocessing
 * @throws {ShapeError} if the numbers of names and values differ
 */
export function importances(names: readonly string[], values: ArrayLike<number>, options: ImportanceOptions = {}): string {
  if (names.length !== values.length)
    throw new ShapeError(`importances: wrong number of names — expected ${values.length}, one for each value, got ${names.length}`)
  const { most = 20, title = 'Feature importances' } = options
  const longest = Math.min(40, Math.floor((options.width ?? Number.POSITIVE_INFINITY) / 2 / characterWidth))
  const shown = names
    .map((name, at) => ({ name: shortened(name, longest), value: values[at]! }))
    .sort((a, b) => Math.abs(b.value) - Math.abs(a.value))
    .slice(0, most)
  const margin = roomFor(shown.map(({ name }) => name))
  const width = options.width === undefined ? 360 : options.width - margin - valueWidth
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
  return image(margin + width + valueWidth, top + shown.length * step + 12, title, bars)
}
