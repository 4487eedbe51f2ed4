/** From how many rows on do several workers beat one? */
import { groupBy } from '../../../base/group-by.ts'
import { formatCount, formatRows, formatSeconds } from '../../../base/text/format.ts'
import { clockOf, entry, type Figure, nameOf, type Section, type Table, tableOf } from '../../publish/section.ts'
import type { Case } from '../verdict/case.ts'
import { shortSeconds } from '../verdict/warnings.ts'
import { type Clock, race, raceEntry, runsOf, type Standing, standingsOf, timeOf } from './standing.ts'

/** A configuration and its baseline, at ascending numbers of rows. */
export interface Duel {
  /** The words for both sides. */
  readonly name: string
  readonly against: string
  readonly pairs: readonly (readonly [own: Standing, baseline: Standing])[]
  /** The margin by which a simulated time must be shorter to win (default: 0). */
  readonly error?: number
}

export function crossover(cases: readonly Case[]): Section[] {
  const swept = groupBy(cases, (of) => `${of.workload} ${of.group}`).filter((sizes) => sizes.length > 1)
  const found = swept.map((sizes) => ({ title: sizes[0].workload, duels: duelsOf(sizes) })).filter(({ duels }) => duels.length > 0)
  if (found.length === 0) return []
  return [
    {
      name: 'rows',
      title: 'From how many rows on do more workers win?',
      sentences: found.flatMap(({ title, duels }) => duels.map((duel) => `${title}: ${crossoverText(duel)}`)),
      tables: found.map(({ title, duels }, at) => duelTable(duels, nameOf('rows', at + 1, title), title)),
      figures: found.map(({ title, duels }, at) => duelFigure(duels, nameOf('rows', at + 1, title), title)),
    },
  ]
}

/** The baseline of a configuration has the fewest workers on the same clock, and if possible the same system. */
function duelsOf(sizes: readonly Case[]): Duel[] {
  const pairs = sizes.flatMap((of) => {
    // Whole runs are compared, because small datasets do not reach the target.
    const { target: _, ...whole } = of
    const all = standingsOf(whole).filter(({ cell }) => cell.done.length > 0)
    return all.flatMap((own) => {
      const fewer = all.filter(({ cell }) => clockOf(cell) === clockOf(own.cell) && cell.workers < own.cell.workers)
      const isOther = ({ cell }: Standing): number => Number(cell.system !== own.cell.system)
      const [baseline] = fewer.toSorted((a, b) => a.cell.workers - b.cell.workers || isOther(a) - isOther(b))
      return baseline ? [[own, baseline] as const] : []
    })
  })
  return groupBy(pairs, ([own]) => own.cell.label)
    .filter((group) => group.length > 1)
    .map((group) => ({ name: group[0][0].cell.label, against: group[0][1].cell.label, pairs: group }))
}

/**
 * The number of rows from which on the configuration is faster. The ratio of the times is interpolated on logarithmic axes.
 * @returns 0 if it is faster at every size, and infinity if it is not faster at the largest one
 */
function crossoverRows({ pairs, error = 0 }: Duel, clock: Clock = 'train'): number {
  const points = pairs.map(([own, baseline]) => {
    const least = clockOf(own.cell) === 'simulated' ? 1 + error : 1
    return [Math.log(own.of.rows), Math.log(race(own, baseline, { clock }).speedup / least)] as const
  })
  const last = points.findLastIndex(([, ratio]) => !(ratio > 0))
  const [before, after] = [points[last], points[last + 1]]
  if (!before || !after) return before ? Number.POSITIVE_INFINITY : 0
  const share = Number.isFinite(before[1]) ? before[1] / (before[1] - after[1]) : 1
  return Math.exp(before[0] + share * (after[0] - before[0]))
}

/** `above about 52,000 rows`. */
export function rangeText(duel: Duel, clock: Clock = 'train'): string {
  const rows = crossoverRows(duel, clock)
  if (rows === 0) return `at every size from ${formatCount(duel.pairs[0]![0].of.rows)} rows on`
  if (rows === Number.POSITIVE_INFINITY) return `at no size up to ${formatCount(duel.pairs.at(-1)![0].of.rows)} rows`
  return `above about ${formatCount(Number(rows.toPrecision(2)))} rows`
}

function crossoverText(duel: Duel): string {
  const { name, against, pairs } = duel
  const head = `${name} beats ${against} ${rangeText(duel)}`
  if (clockOf(pairs[0]![0].cell) === 'simulated') return `${head} (simulated).`
  const near = pairs.find(([own]) => own.of.rows >= crossoverRows(duel)) ?? pairs.at(-1)!
  const doubt = near.every((side) => timeOf(side).value < shortSeconds) ? ', where the runs are too short to be sure' : ''
  return `${head}${doubt}; with the start, ${rangeText(duel, 'total')} (measured).`
}

export function duelTable(duels: readonly Duel[], name: string, title: string): Table {
  const items = duels.flatMap((duel) => duel.pairs.map(([own, baseline]) => ({ duel, own, baseline })))
  const speedup = ({ duel: { error = 0 }, own, baseline }: (typeof items)[number], clock: Clock) =>
    raceEntry(race(own, baseline, { clock, error }))
  const caption = 'Medians of whole runs. A question mark means that the runs are too short or too noisy to decide.'
  return tableOf({ name, title, caption, runs: runsOf(duels.flatMap(({ pairs }) => pairs.flat())) }, items, [
    { title: 'Configuration', read: ({ duel }) => duel.name },
    { title: 'Baseline', read: ({ duel }) => duel.against },
    { title: 'Rows', unit: '', read: ({ own }) => entry(own.of.rows, formatRows) },
    { title: 'Times', read: ({ own }) => clockOf(own.cell) },
    { title: 'Train time', unit: 's', read: ({ own }) => entry(timeOf(own).value, formatSeconds) },
    { title: 'Of the baseline', unit: 's', read: ({ baseline }) => entry(timeOf(baseline).value, formatSeconds) },
    { title: 'Speed-up', unit: '', read: (item) => speedup(item, 'train') },
    { title: 'With the start', unit: '', read: (item) => (clockOf(item.own.cell) === 'measured' ? speedup(item, 'total') : undefined) },
  ])
}

export function duelFigure(duels: readonly Duel[], name: string, title: string): Figure {
  return {
    ...{ name, title, runs: runsOf(duels.flatMap(({ pairs }) => pairs.flat())), guide: 1 },
    caption: 'Above the dashed line, a configuration is faster than its baseline.',
    x: { label: 'rows', isLog: true },
    y: { label: 'speed-up on the train clock', isLog: true },
    lines: duels.map((duel) => ({
      name: duel.name,
      cell: duel.pairs[0]![0].cell.index,
      basis: clockOf(duel.pairs[0]![0].cell),
      points: duel.pairs.map(([own, baseline]) => [own.of.rows, race(own, baseline).speedup] as const),
    })),
  }
}
