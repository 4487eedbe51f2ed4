import { upTo } from '../../base/up-to.ts'
import { type Fitted, partWidths } from './fitted.ts'
import { remembered } from './remembered.ts'

/** The name of the part in which automatic preprocessing gives codes from 0 to 254, or NaN. */
export const codesPart = 'category codes'

/** The output columns that boosting can split as categories. */
export const codePositions = remembered((fitted: Fitted): readonly number[] => {
  const at = fitted.parts.findIndex(({ name }) => name === codesPart)
  if (at < 0) return []
  const widths = Object.values(partWidths({ ...fitted, parts: fitted.parts.slice(0, at) }))
  const first = widths.reduce((sum, width) => sum + width, 0)
  return upTo(fitted.parts[at].columns.length).map((i) => first + i)
})
