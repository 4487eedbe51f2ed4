import type { Dataset } from '../dataset.ts'
import { type Fitted, partWidths } from './fitted.ts'
import { remembered } from './remembered.ts'

/** The start of the names of the parts in which automatic preprocessing gives codes from 0 to 254, or NaN. */
export const codesPart = 'category codes'

/** Marks the output columns that boosting can split as categories. */
export const declaredCodes = remembered((fitted: Fitted): Dataset['declared'] => {
  if (!fitted.parts.some(({ name }) => name.startsWith(codesPart))) return undefined
  return Object.entries(partWidths(fitted)).flatMap(([name, width]) => Array(width).fill(name.startsWith(codesPart) ? 'categorical' : null))
})
