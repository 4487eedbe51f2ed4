import type { Column } from '../../../data/preprocessing/table.ts'
import { compareCodes } from './compare-codes.ts'
import { compareEffects } from './compare-effects.ts'
import { compareMarkers, withoutMarkers } from './compare-markers.ts'
import { compareUnits } from './compare-units.ts'
import type { Comparison, Difference } from './comparison.ts'

/** @returns for each column, and then the target, the first difference. It usually explains any others. */
export async function compareColumns(
  columns: readonly Column[],
  target: Column | undefined,
  comparison: Comparison,
): Promise<(Difference | undefined)[]> {
  const all = target ? [...columns, target] : columns
  const clean = all.map(withoutMarkers)
  const found = [
    ...(await compareMarkers(all, comparison)),
    ...(await compareCodes(clean, comparison)),
    ...(await compareUnits(clean, comparison)),
  ]
  const effects = target ? await compareEffects(clean.slice(0, -1), clean.at(-1)!, comparison) : []
  if (!found.some(({ column }) => column === target?.name)) found.push(...effects)
  return all.map(({ name }) => found.find(({ column }) => column === name))
}
