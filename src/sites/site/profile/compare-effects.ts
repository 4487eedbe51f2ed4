/** Finds columns whose effect on the target has the opposite direction, and targets whose classes are reversed. Only signs are summed. */
import { groupBy } from '../../../base/group-by.ts'
import { mean } from '../../../base/statistics.ts'
import { sumOf } from '../../../base/sums.ts'
import { listed } from '../../../base/text/fault-text.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Column } from '../../../data/preprocessing/table.ts'
import { type Comparison, type Difference, sumVotes } from './comparison.ts'

/** In standard errors: an effect gets a vote, contradicts the others on its own, or does so together with those of all columns. */
const leastErrors = { vote: 2, column: 3, target: 2.5 } as const
/** In a large table, even tiny effects are certain, and honest sites differ in them. So more rows add no certainty. */
const mostRows = 900

/** The correlation of a number or a category with the target or one of its classes. */
interface Effect {
  /** In standard errors. */
  readonly strength: number
  /** Whether `leastCount` rows are on each side of the comparison. */
  readonly mayVote: boolean
}

/** The moments of a column of numbers, or of the indicator of each category. */
function momentsOf({ words, values }: Column, rows: readonly number[]): { mean: number; variance: number; fewestRows: number }[] {
  const { length } = rows
  if (words) {
    const counts = words.map(() => 0)
    for (const row of rows) counts[values[row]!]!++
    return counts.map((count) => ({
      mean: count / length,
      variance: (count * (length - count)) / length ** 2,
      fewestRows: Math.min(count, length - count),
    }))
  }
  const centre = mean(rows.map((row) => values[row]!))
  const above = rows.filter((row) => values[row]! > centre).length
  return [{ mean: centre, variance: mean(rows.map((row) => (values[row]! - centre) ** 2)), fewestRows: Math.min(above, length - above) }]
}

/** @returns `[categories, classes]`, where numbers count as one category or class */
function effectsOf(column: Column, target: Column, leastCount: number): Effect[] {
  const rows = upTo(column.values.length).filter((row) => !Number.isNaN(column.values[row]! + target.values[row]!))
  const [ofColumn, ofTarget] = [momentsOf(column, rows), momentsOf(target, rows)]
  const place = ({ words, values }: Column, row: number): number => (words ? values[row]! : 0)
  const value = ({ words, values }: Column, row: number): number => (words ? 1 : values[row]!)
  const products = new Float64Array(ofColumn.length * ofTarget.length)
  for (const row of rows) products[place(column, row) * ofTarget.length + place(target, row)]! += value(column, row) * value(target, row)
  return ofColumn.flatMap((x, i) =>
    ofTarget.map((y, k) => {
      const fewestRows = Math.min(x.fewestRows, y.fewestRows)
      const correlation = (products[i * ofTarget.length + k]! / rows.length - x.mean * y.mean) / Math.sqrt(x.variance * y.variance)
      return { strength: fewestRows > 1 ? correlation * Math.sqrt(Math.min(rows.length, mostRows)) : 0, mayVote: fewestRows >= leastCount }
    }),
  )
}

const voteOf = ({ strength, mayVote }: Effect): number => (mayVote && Math.abs(strength) > leastErrors.vote ? Math.sign(strength) : 0)

/** The direction that more than half of the other sites see, or 0. */
function usualDirection(own: Effect, [voters = 0, rising = 0, falling = 0]: readonly number[], leastVotes: number): number {
  const half = Math.max(leastVotes - 1, (voters - Number(own.mayVote)) / 2)
  if (rising - Number(voteOf(own) > 0) > half) return 1
  return falling - Number(voteOf(own) < 0) > half ? -1 : 0
}

/** How strongly an effect follows the usual direction. It is negative if it contradicts it. */
interface Agreement {
  readonly column: string
  /** The position of the class, or 0. */
  readonly label: number
  readonly strength: number
}

function byColumn(agreements: readonly Agreement[]): { column: string; strength: number }[] {
  return groupBy(agreements, ({ column }) => column).map((some) => ({
    column: some[0].column,
    strength: mean(some.map(({ strength }) => strength)),
  }))
}

/** The columns that contradict the other sites, if nearly all do. */
function reversedColumns(agreements: readonly Agreement[]): string[] {
  const columns = byColumn(agreements)
  const opposed = columns.filter(({ strength }) => strength < 0).map(({ column }) => column)
  const together = sumOf(columns.map(({ strength }) => strength)) / Math.sqrt(columns.length)
  return opposed.length > Math.max(1, (2 / 3) * columns.length) && together < -leastErrors.target ? opposed : []
}

export async function compareEffects(columns: readonly Column[], target: Column, { sum, leastCount }: Comparison): Promise<Difference[]> {
  const classes = target.words?.length ?? 1
  const effects = columns.flatMap((column) =>
    effectsOf(column, target, leastCount).map((effect, at) => ({ ...effect, column: column.name, label: at % classes })),
  )
  const totals = await sumVotes(
    sum,
    effects.map((effect) => [effect.mayVote, voteOf(effect) > 0, voteOf(effect) < 0]),
  )
  // If one site contradicts another, either may be wrong. So a single vote counts only if no third site votes on anything.
  const leastVotes = totals.some(([voters = 0]) => voters > 2) ? 2 : 1
  const agreements = effects
    .map((effect, at) => ({ ...effect, strength: effect.strength * usualDirection(effect, totals[at]!, leastVotes) }))
    .filter(({ strength }) => strength !== 0)

  const fix = (name: string): string =>
    `If the codes of ${name} are reversed, swap them with the rule "words": ${JSON.stringify({ [name]: { A: 'B', B: 'A' } })}. For a wrong sign, use the rule scale.`
  const opposed = [...new Set(groupBy(agreements, ({ label }) => label).flatMap(reversedColumns))]
  if (opposed.length > 0) {
    const found = `The columns ${listed(opposed)} have the opposite effect on ${target.name} at your site, compared with most others`
    return [{ column: target.name, kind: 'reversed', text: `${found}. ${fix(target.name)}` }]
  }
  return byColumn(agreements)
    .filter(({ strength }) => strength < -leastErrors.column)
    .map(({ column }) => {
      const found = `${column} has the opposite effect on ${target.name} at your site, compared with most others`
      return { column, kind: 'effect', text: `${found}. ${fix(column)}` }
    })
}
