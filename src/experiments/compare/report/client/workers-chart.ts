import * as Plot from '@observablehq/plot'
import type { WorkersView } from '../view.ts'
import { draw, keys, quiet, stack, tipLook } from './draw.ts'
import { color } from './look.ts'
import { timeUnit } from './scale-unit.ts'

/** The number of workers over time, with one plot for each run that restarted. */
export function workersChart(runs: readonly WorkersView[], width: number): Element {
  const all = runs.flatMap(({ points }) => points)
  const [longest, most] = [Math.max(...all.map(({ seconds }) => seconds)), Math.max(...all.map(({ workers }) => workers))]
  const unit = timeUnit(longest)
  const position = { x: ({ seconds }: (typeof all)[number]) => seconds * unit.factor, y: 'workers' }
  const plots = runs.flatMap(({ cell, name, points }) => [
    keys([{ name, color: color(cell) }]),
    draw({
      width,
      height: 140,
      marginBottom: 36,
      x: { label: `time since the start (${unit.name}) →`, domain: [0, longest * unit.factor] },
      y: { label: null, domain: [0, most], ticks: Math.min(most, 4), tickFormat: 'd' },
      marks: [
        Plot.gridY({ ...quiet, ticks: Math.min(most, 4) }),
        Plot.areaY(points, { ...position, curve: 'step-after', fill: color(cell), fillOpacity: 0.15 }),
        Plot.lineY(points, { ...position, curve: 'step-after', stroke: color(cell) }),
        Plot.tip(points, Plot.pointerX({ ...position, ...tipLook, title: 'text' })),
      ],
    }),
  ])
  return stack(...plots)
}
