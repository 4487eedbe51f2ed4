import { baselineGrey, hueAt, shadeOf } from '../../publish/colours.ts'
import { type Case, type Cell, nameOfSystem } from '../verdict/case.ts'
import { seriesOf } from './view.ts'

/**
 * The colour of each configuration, by its index. Every chart and figure uses these. A system has one hue in the whole report, with a
 * shade for each fabric or setting. The single worker that others are compared with is grey.
 */
export function cellColours(cases: readonly Case[]): string[] {
  const isBaseline = (cell: Cell, { cells }: Case): boolean =>
    cell.paradigm === 'solo' && cells.every((other) => other === cell || other.paradigm !== 'solo')
  const coloured = cases.flatMap((of) => of.cells.filter((cell) => !isBaseline(cell, of)))
  const systems = [...new Set(coloured.map(nameOfSystem))]
  return cases.flatMap((of) =>
    of.cells.map((cell) => {
      if (isBaseline(cell, of)) return baselineGrey
      const alike = of.cells.filter((other) => !isBaseline(other, of) && nameOfSystem(other) === nameOfSystem(cell))
      const series = [...new Set(alike.map(seriesOf))]
      const hue = hueAt(systems.indexOf(nameOfSystem(cell)))
      // A single series has a shade for each number of workers instead.
      return series.length > 1
        ? shadeOf(hue, series.indexOf(seriesOf(cell)), series.length)
        : shadeOf(hue, alike.indexOf(cell), alike.length)
    }),
  )
}
