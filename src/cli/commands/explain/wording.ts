/** Explanations as text for the terminal. */
import { isShare, label, levelText, quantityText, shapeText } from '../../../estimators/explain/effect-text.ts'
import type { ClassName, Unit } from '../../../estimators/explain/model-outputs.ts'
import type { Dependence } from '../../../estimators/explain/partial-dependence.ts'
import type { Importance } from '../../../estimators/explain/permutation-importance.ts'
import type { Method } from '../../../estimators/explain/split-rows.ts'
import { formatCount, formatNumber } from '../../../base/text/format.ts'
import type { FileRow } from '../../../workflows/explain/explain-rows.ts'
import type { Explaining } from '../../../workflows/explain/explaining.ts'
import { type Column, formatTable, wrapText } from '../../terminal/table.ts'
import { headline, largestParts } from '../../../workflows/explain/row-parts.ts'

const barLength = 14

export const sizeText = (value: number, unit: Unit): string => (isShare(unit) ? `${(100 * value).toFixed(1)} points` : formatNumber(value))

const bar = (size: number, largest: number): string => '█'.repeat(Math.round((barLength * Math.abs(size)) / (largest || 1)))

/** Each effect as a number, and as a bar to the left or the right. */
export function effectColumns(parts: readonly { size: number }[], unit: Unit): Column<{ size: number }>[] {
  const largest = Math.max(...parts.map(({ size }) => Math.abs(size)))
  return [
    { title: 'effect', align: 'right', value: ({ size }) => `${size < 0 ? '-' : '+'}${sizeText(Math.abs(size), unit)}` },
    { title: 'lowers it', align: 'right', value: ({ size }) => (size < 0 ? bar(size, largest) : '') },
    { title: 'raises it', value: ({ size }) => (size > 0 ? bar(size, largest) : '') },
  ]
}

export function rowText(row: FileRow, unit: Unit, explaining: Explaining): string {
  const parts = largestParts(row, explaining)
  const levels = `${levelText(row.base, unit)} on average, and ${levelText(row.prediction, unit)} for this row`
  const lead = `${headline(row, unit)}\nThe ${quantityText(unit, row.class)} is ${levels}.`
  if (parts.length === 0) return `${lead} No column changes it.`
  const table = formatTable(parts, [
    { title: 'column', value: ({ name }) => name, canBreak: true },
    { title: 'value', value: ({ value }) => value, canBreak: true },
    ...effectColumns(parts, unit),
  ])
  return `${lead} The difference comes from:\n\n${table}`
}

export function importanceText(all: readonly Importance[], unit: Unit, explained: ClassName | undefined, explaining: Explaining): string {
  const { flags, nameOf } = explaining
  const table = formatTable(all.slice(0, flags.top), [
    { title: 'column', value: ({ column }) => label(nameOf(column)) },
    { title: 'mean effect', align: 'right', value: ({ importance }) => sizeText(importance, unit) },
    { title: '', value: ({ importance }) => bar(importance, all[0]!.importance) },
  ])
  const more = all.length > flags.top ? `\n${formatCount(all.length - flags.top)} more with --top ${all.length}` : ''
  return `The columns that change the ${quantityText(unit, explained)} most:\n\n${table}${more}`
}

export function dependenceText(curves: readonly Dependence[], { nameOf }: Explaining): string {
  const [first] = curves
  if (!first) return ''
  const isMixed = curves.some((curve) => curve.class !== first.class)
  const table = formatTable(curves, [
    { title: 'column', value: ({ column }) => label(nameOf(column)) },
    ...(isMixed ? [{ title: 'class', value: (curve: Dependence) => label(curve.class!) }] : []),
    { title: 'low to high', value: (curve) => (curve.isCategorical ? '' : sparkline(curve.average)) },
    { title: 'shape', value: shapeText },
  ])
  return `The mean ${quantityText(first.unit, isMixed ? 'a class' : first.class)} if all rows had the same value in one column:\n\n${table}`
}

function sparkline(values: readonly number[]): string {
  const [least, most] = [Math.min(...values), Math.max(...values)]
  return values.map((value) => '▁▂▃▄▅▆▇█'[Math.round((7 * (value - least)) / (most - least || 1))]).join('')
}

const methods: Readonly<Record<Method, string>> = {
  treeshap: 'exact Shapley values (TreeSHAP)',
  linear: 'exact Shapley values',
  ig: 'integrated gradients',
  shapley: 'Shapley values, estimated by sampling',
}

const units: Partial<Readonly<Record<Unit, string>>> = {
  'log-odds': 'An effect of +0.7 on the log-odds doubles the odds; for effects on the probability, use --method shapley.',
  score: 'The score has no unit, so compare the effects with each other.',
  'log of target': 'An effect of +0.7 on the logarithm doubles the prediction.',
  probability: 'Points are percentage points.',
  vote: 'Points are percentage points.',
}

/** The note at the end: how the effects were computed, and how to read them. */
export function methodText(method: Method, unit: Unit, backgroundRows: number): string {
  const compared = `compared with ${backgroundRows === 1 ? 'one background row' : `${backgroundRows} background rows`}`
  const caution = 'Effects describe the model, and need not be causes in reality.'
  return wrapText([`The effects are ${methods[method]}, ${compared}.`, units[unit], caution].filter(Boolean).join(' '))
}
