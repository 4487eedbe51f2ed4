/** Recognises columns of numbers that people write with more than digits. */
import { fewRows } from '../row-id.ts'
import { isBookedNegative } from './field-forms.ts'
import { amountOf, boundOf, type DecimalPoint, numberOf } from './number-text.ts'
import { measureOf, unitOf, unitsOf } from './units.ts'

/** What the texts of a column have, with one of them and its number. */
export type Repair = { readonly example: string; readonly value: number } & (
  | { readonly kind: 'negative numbers' | 'bounds' }
  | { readonly kind: 'a unit'; readonly units: readonly string[] }
)

/** Undefined if all texts are plain numbers, or if some are no numbers at all. */
export function repairOf(texts: readonly string[], point: DecimalPoint): Repair | undefined {
  const others = texts.filter((text) => Number.isNaN(numberOf(text, point)))
  const [example] = others
  if (example === undefined) return undefined
  if (others.every((text) => isBookedNegative(text) && !Number.isNaN(amountOf(text, point))) && others.length < texts.length)
    return { kind: 'negative numbers', example, value: amountOf(example, point) }
  // Beside a few integers, `>3` is a level.
  const hasMeasures = new Set(texts).size - new Set(others).size > fewRows
  if (hasMeasures && others.every((text) => !Number.isNaN(boundOf(text, point))))
    return { kind: 'bounds', example, value: boundOf(example, point) }
  const units = unitOf(example) === undefined ? undefined : unitsOf(texts)
  if (!units || texts.some((text) => units.every((unit) => Number.isNaN(measureOf(text, unit, point))))) return undefined
  return { kind: 'a unit', units, example, value: measureOf(example, units[0], point) }
}
