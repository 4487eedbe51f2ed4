/** Explanations as an SVG picture or an HTML page. */
import { dependence } from '../../estimators/charts/dependence.ts'
import { importances } from '../../estimators/charts/importances.ts'
import { pixelMap } from '../../estimators/charts/pixel-map.ts'
import { chartPage, stackCharts } from '../../estimators/charts/stack-charts.ts'
import type { Unit } from '../../estimators/explain/model-outputs.ts'
import type { Dependence } from '../../estimators/explain/partial-dependence.ts'
import type { Importance } from '../../estimators/explain/permutation-importance.ts'
import type { FileRow } from './explain-rows.ts'
import type { Explaining } from './explaining.ts'
import { isShare, quantityText, valueText } from '../../estimators/explain/effect-text.ts'
import { headline, largestParts } from './row-parts.ts'

type Format = '.svg' | '.html'

const fileOf = (title: string, charts: readonly (readonly [caption: string, svg: string])[], format: Format): string =>
  (format === '.svg' ? stackCharts : chartPage)(title, charts)

const inUnit = (unit: Unit): string => (isShare(unit) ? ', in percentage points' : '')
const scaled = (value: number, unit: Unit): number => (isShare(unit) ? 100 * value : value)

export function rowPictures(rows: readonly FileRow[], unit: Unit, explaining: Explaining, format: Format): string {
  const charts = rows.map((row) => {
    const title = `Effects on the ${quantityText(unit, row.class)}`
    const { image } = explaining
    if (image) {
      const pixels = row.contributions.map(({ value }) => Number(value))
      const effects = row.contributions.map(({ contribution }) => contribution)
      return [headline(row, unit), pixelMap(image, pixels, effects, { title })] as const
    }
    const parts = largestParts(row, explaining)
    const names = parts.map(({ name, value }) => (value ? `${name} = ${value}` : name))
    const sizes = parts.map(({ size }) => scaled(size, unit))
    return [headline(row, unit), importances(names, sizes, { title: title + inUnit(unit), most: parts.length })] as const
  })
  return fileOf(`Predictions of ${explaining.title}`, charts, format)
}

export function workerPicture(title: string, lead: string, parts: readonly { name: string; size: number }[], unit: Unit, format: Format) {
  const [names, sizes] = [parts.map(({ name }) => name), parts.map(({ size }) => scaled(size, unit))]
  return fileOf(title, [[lead, importances(names, sizes, { title: `Effects on the score${inUnit(unit)}`, most: parts.length })]], format)
}

export function modelPictures(
  all: readonly Importance[],
  curves: readonly Dependence[],
  unit: Unit,
  explaining: Explaining,
  format: Format,
): string {
  const { nameOf, flags } = explaining
  const names = all.map(({ column }) => nameOf(column))
  const sizes = all.map(({ importance }) => scaled(importance, unit))
  const title = `Mean effect${isShare(unit) ? inUnit(unit) : unit === 'target' ? '' : ` on the ${unit}`}`
  const lines = curves.map((curve) => {
    const mean = `Mean ${quantityText(curve.unit, curve.class)}${isShare(curve.unit) ? ', in %' : ''}`
    const [labels, means] = [curve.values.map(valueText), curve.average.map((value) => scaled(value, curve.unit))]
    const chart = curve.isCategorical ? importances(labels, means, { title: mean }) : dependence(curve.values, means, { title: mean })
    return [`If all rows had the same ${nameOf(curve.column)}`, chart] as const
  })
  return fileOf(
    `Explanation of ${explaining.title}`,
    [['The columns that matter most', importances(names, sizes, { title, most: flags.top })], ...lines],
    format,
  )
}
