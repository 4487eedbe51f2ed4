/** Finds columns in other units. A unit multiplies all values, so it shifts their logarithms. */
import { mean } from '../../../base/statistics.ts'
import { formatShort } from '../../../base/text/format.ts'
import type { Column } from '../../../data/preprocessing/table.ts'
import { type Comparison, type Difference, sumVotes } from './comparison.ts'

/** Pounds against kilograms have the factor 2.2. Honest sites often differ by smaller ones. */
const leastFactor = 1.8
/** The shift must also exceed this many standard deviations within a site. */
const leastDeviations = 1.5
/** Logarithms are counted in such steps, so that their total says next to nothing about a single row. */
const step = 0.05

/** The mean and the standard deviation of the logarithms, in steps. 0 is the same in every unit, so it is left out. */
function sizeOf({ values }: Column, leastCount: number): { level: number; spread: number } | undefined {
  const logs = Array.from(values, (value) => Math.log(Math.abs(value)) / step).filter(Number.isFinite)
  if (logs.length < leastCount) return undefined
  const level = mean(logs)
  return { level: Math.round(level), spread: Math.round(Math.sqrt(mean(logs.map((log) => (log - level) ** 2)))) }
}

/** The first sum finds the centre of the sites. The second counts the sites on each side of it, and the smaller side differs. */
export async function compareUnits(columns: readonly Column[], { sum, leastCount }: Comparison): Promise<Difference[]> {
  const numeric = columns.filter(({ words, date }) => !words && !date)
  const sizes = numeric.map((column) => sizeOf(column, leastCount))
  const totals = await sumVotes(
    sum,
    sizes.map((size) => (size ? [1, size.level, size.spread] : [0, 0, 0])),
  )
  const places = sizes.map((size, at) => {
    const [voters = 0, levels = 0, spreads = 0] = totals[at]!
    const limit = Math.max(Math.log(leastFactor) / step, (leastDeviations * spreads) / voters)
    const distance = size ? size.level - levels / voters : 0
    return { voters, limit, distance, isFar: Math.abs(distance) > limit / 2 }
  })
  const sides = await sumVotes(
    sum,
    places.map(({ distance, isFar }) => [distance < 0, distance > 0].flatMap((isOnSide) => [isOnSide, isOnSide && isFar])),
  )
  return numeric.flatMap(({ name }, at) => {
    const { voters, limit, distance, isFar } = places[at]!
    const [onSide = 0, alike = 0] = sides[at]!.slice(distance < 0 ? 0 : 2)
    // Among many sites, an odd one hardly moves the centre, so half of the others are on its side.
    const isMinority = onSide <= voters / 2 || alike < voters / 5
    // The centre includes the sites on this side, so the others are further away than it.
    const shift = (distance * voters) / (voters - alike)
    if (!isFar || !isMinority || Math.abs(shift) <= limit) return []
    const shown = (steps: number): string => formatShort(Number(Math.exp(steps * step).toPrecision(2)))
    const { level } = sizes[at]!
    const found = `${name} is typically ${shown(level)} at your site, but ${shown(level - shift)} at the others`
    const fix = `add the rule "scale": {${JSON.stringify(name)}:FACTOR} with the exact factor, which may be near ${shown(-shift)}`
    return { column: name, kind: 'unit', text: `${found}. If you use another unit, ${fix}.` }
  })
}
