/** How does the speed grow with the workers? */
import { groupBy } from '../../../base/group-by.ts'
import { counted, formatCount, formatFactor, formatRate, formatSeconds, formatShare } from '../../../base/text/format.ts'
import { clockOf, entry, type Figure, nameOf, type Section, type Table, tableOf } from '../../publish/section.ts'
import { seriesOf } from '../report/view.ts'
import { type Case, type Cell, nameOfSystem } from '../verdict/case.ts'

/** One system with ascending numbers of workers. */
export type Curve = readonly [Cell, ...Cell[]]

/** The configurations that differ only in their workers, and have a speed-up. */
export function curvesOf(of: Case): Curve[] {
  const cells = of.cells.filter((cell) => cell.speedup !== undefined && cell.workers > 1 && !cell.oversubscribed)
  return groupBy(cells, seriesOf).filter((curve) => curve.length > 1)
}

export function scaling(cases: readonly Case[]): Section[] {
  const found = cases.map((of) => ({ of, curves: curvesOf(of) })).filter(({ curves }) => curves.length > 0)
  if (found.length === 0) return []
  return [
    {
      name: 'scaling',
      title: 'How does it scale?',
      sentences: found.flatMap(({ of, curves }) => curves.map((curve) => `${of.title}: ${scalingText(curve, curves)}`)),
      tables: found.map(({ of, curves }) => scalingTable(curves, nameOf('scaling', of.index, of.title), of.title)),
      figures: found.map(({ of, curves }) => scalingFigure(curves, nameOf('scaling', of.index, of.title), of.title)),
    },
  ]
}

function nameOfCurve([cell]: Curve, all: readonly Curve[]): string {
  return all.filter(([other]) => nameOfSystem(other) === nameOfSystem(cell)).length > 1 ? seriesOf(cell) : nameOfSystem(cell)
}

function scalingText(curve: Curve, all: readonly Curve[]): string {
  const last = curve.at(-1)!
  const best = curve.reduce((fastest, cell) => (cell.speedup! > fastest.speedup! ? cell : fastest))
  const peak = best === last ? '' : `; its speed-up peaks with ${counted(best.workers, 'worker')}, at ${formatFactor(best.speedup)}`
  const efficiency = `an efficiency of ${formatShare(last.efficiency)}`
  return `with ${counted(last.workers, 'worker')}, ${nameOfCurve(curve, all)} is ${formatFactor(last.speedup)} as fast as one worker, ${efficiency}${peak} (${clockOf(last)}).`
}

const caption = 'The speed-up compares the time for the same number of rows. It does not show whether a larger batch learns as well.'

export function scalingTable(curves: readonly Curve[], name: string, title: string): Table {
  const items = curves.flatMap((curve) => curve.map((cell) => ({ curve, cell, run: cell.done[0]! })))
  return tableOf({ name, title, caption, runs: curves.flat().flatMap((cell) => cell.runs) }, items, [
    { title: 'System', read: ({ curve }) => nameOfCurve(curve, curves) },
    { title: 'Workers', unit: '', read: ({ cell }) => entry(cell.workers, formatCount) },
    { title: 'Global batch', unit: 'rows', read: ({ run }) => entry(run.globalBatchSize, formatCount) },
    { title: 'Times', read: ({ cell }) => clockOf(cell) },
    { title: 'Step', unit: 's', read: ({ cell, run }) => entry(cell.trainSeconds!.median / run.steps, formatSeconds) },
    { title: 'Throughput', unit: 'samples/s', read: ({ cell }) => entry(cell.samplesPerSecond?.median, formatRate) },
    { title: 'Speed-up', unit: '', read: ({ cell }) => entry(cell.speedup, formatFactor) },
    { title: 'Efficiency', unit: 'fraction', read: ({ cell }) => entry(cell.efficiency, formatShare) },
  ])
}

export function scalingFigure(curves: readonly Curve[], name: string, title: string): Figure {
  return {
    ...{ name, title, runs: curves.flat().flatMap((cell) => cell.runs), guide: 'equal' },
    caption: 'The dashed line is perfect scaling.',
    x: { label: 'workers', isLog: true },
    y: { label: 'speed-up over one worker', isLog: true },
    lines: curves.map((curve) => ({
      name: nameOfCurve(curve, curves),
      cell: curve[0].index,
      basis: clockOf(curve[0]),
      points: [[1, 1] as const, ...curve.map((cell) => [cell.workers, cell.speedup!] as const)],
    })),
  }
}
