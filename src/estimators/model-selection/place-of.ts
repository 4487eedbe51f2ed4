import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'

/** The names by which options refer to the feature columns. In a file without a header, they are the numbers in the file, from 0. */
export const keysOfColumns = (data: Dataset): readonly string[] =>
  data.featureNames ?? (data.columnNumbers ?? upTo(widthOf(data))).map(String)

const uses = {
  split: { option: 'split', kind: 'by', content: 'groups' },
  time: { option: 'split', kind: 'last', content: 'times' },
  weight: { option: 'weight', content: 'weights' },
  within: { option: 'within', content: 'queries' },
} as const

/** Finds the feature column that an option names. */
export function placeOf(data: Dataset, name: string, use: keyof typeof uses): number {
  const { option, content, kind } = { kind: undefined, ...uses[use] }
  // Only the column of the times stays a feature.
  if (data.features.shape.length !== 2 || widthOf(data) < (use === 'time' ? 1 : 2))
    throw new ConfigError(
      `${option}: ${kind ?? 'the option'} does not apply to ${data.name} — expected a table with a column of ${content} and at least one other feature`,
    )
  const names = keysOfColumns(data)
  const at = names.findIndex((each) => each.normalize() === name.normalize())
  if (at >= 0) return at
  const nearest = nearestName(name, names)
  const what = name === data.targetName ? `${option}: ${name} is the target` : `${option}: unknown column '${name}'`
  const fix = nearest === undefined || name === data.targetName ? `name the column of the ${content}` : `did you mean ${nearest}?`
  throw new ConfigError(faultText(what, `one of ${listed(names)}`, kind ? `${kind}:${name}` : name, fix))
}
