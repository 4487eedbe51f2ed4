/** The parts of an explained row, which pictures and the terminal both show. */
import type { Explaining } from './explaining.ts'
import type { FileRow } from './explain-rows.ts'
import type { Unit } from '../../estimators/explain/model-outputs.ts'
import { formatCount, formatNumber } from '../../base/text/format.ts'
import { label, levelText, valueText } from '../../estimators/explain/effect-text.ts'

/** The row and its prediction: `Row 1 (id 17): predicted yes, with a probability of 83.0 %`. */
export function headline({ row, kept = {}, predictedClass, class: explained, probability, prediction }: FileRow, unit: Unit): string {
  const ids = Object.entries(kept).map(([name, text]) => `${label(name)} ${label(text)}`)
  const name = `Row ${row + 1}${ids.length > 0 ? ` (${ids.join(', ')})` : ''}`
  if (predictedClass === undefined)
    return `${name}: ${unit === 'score' ? 'score' : 'predicted'} ${formatNumber(unit === 'log of target' ? Math.exp(prediction) : prediction)}`
  if (probability === undefined) return `${name}: predicted ${label(predictedClass)}`
  const link = explained === predictedClass ? ', with a probability of' : `; ${label(explained!)} has a probability of`
  return `${name}: predicted ${label(predictedClass)}${link} ${levelText(probability, 'probability')}`
}

/** The contributions of the `top` columns with the largest ones, and then the sum of all others. */
export function largestParts(
  { contributions }: FileRow,
  { flags, nameOf }: Pick<Explaining, 'flags' | 'nameOf'>,
): { name: string; value: string; size: number }[] {
  const sorted = contributions
    .filter(({ contribution }) => contribution !== 0)
    .sort((a, b) => Math.abs(b.contribution) - Math.abs(a.contribution))
  const rest = sorted.length > flags.top + 1 ? sorted.splice(flags.top) : []
  const others = {
    name: `${formatCount(rest.length)} other columns`,
    value: '',
    size: rest.reduce((sum, part) => sum + part.contribution, 0),
  }
  const parts = sorted.map(({ column, value, contribution }) => ({
    name: label(nameOf(column)),
    value: valueText(value),
    size: contribution,
  }))
  return rest.length > 0 ? [...parts, others] : parts
}
