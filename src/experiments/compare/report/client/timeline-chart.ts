import * as Plot from '@observablehq/plot'
import { formatSeconds } from '../../../../base/text/format.ts'
import type { CellView } from '../view.ts'
import { boxTips, corners, draw, empty, keys, quiet, rowLabels, stack, tag } from './draw.ts'
import { shorten } from './look.ts'
import type { PanelState } from './panel-state.ts'
import { axisNumber, timeUnit } from './scale-unit.ts'

const categories = ['compute', 'communicate', 'wait', 'other'] as const
const header = 20
const pitch = 18
const marginLeft = 58

/** A Gantt chart of a few steps, with one row per worker and the same scale for all configurations. */
export function timelineChart(panel: PanelState, width: number): Element {
  const shown = panel.finished.flatMap((cell) => (cell.timeline ? [{ cell, timeline: cell.timeline }] : []))
  if (shown.length === 0) return empty('No visible run has a trace.')
  const unit = timeUnit(panel.view.windowSeconds)
  const labels: { cell: CellView; y: number; text: string }[] = []
  const names: { cell: CellView; y: number; text: string }[] = []
  const events: { cell: CellView; x1: number; x2: number; y1: number; y2: number; fill: string; tip: string }[] = []
  let y = 0
  for (const { cell, timeline } of shown) {
    labels.push({ cell, y: y + header / 2, text: shorten(cell.label, width) })
    y += header
    for (let rank = 0; rank < timeline.ranks; rank++) names.push({ cell, y: y + rank * pitch + 7, text: `rank ${rank}` })
    for (const event of timeline.events) {
      const top = y + event.rank * pitch
      const tip = `${cell.label}, rank ${event.rank}\n${event.name}: ${formatSeconds(event.seconds)}\nfrom ${formatSeconds(event.start)}`
      const [x1, x2] = [event.start * unit.factor, (event.start + event.seconds) * unit.factor]
      events.push({ cell, x1, x2, y1: top, y2: top + 14, fill: `var(--${event.category})`, tip })
    }
    y += timeline.ranks * pitch + 8
  }
  const ticks = Math.max(3, Math.round(width / 110))
  const svg = draw({
    width,
    height: y + 36,
    marginLeft,
    marginRight: 12,
    marginTop: 0,
    marginBottom: 36,
    x: {
      domain: [0, panel.view.windowSeconds * unit.factor],
      label: `${unit.name} from the start of the window →`,
      ticks,
      tickFormat: axisNumber,
    },
    y: { type: 'linear', domain: [0, y], range: [0, y], axis: null },
    marks: [
      Plot.gridX({ ...quiet, ticks }),
      Plot.rect(events, { ...corners, fill: 'fill', stroke: 'var(--bg)', strokeWidth: 0.6, clip: true, className: 'm-events' }),
      ...rowLabels(labels, names, marginLeft),
      boxTips(events),
    ],
  })
  tag(svg, 'events', events)
  tag(svg, 'labels', labels)
  tag(svg, 'names', names)
  const used = categories.filter((category) => shown.some(({ timeline }) => timeline.events.some((event) => event.category === category)))
  return stack(keys(used.map((name) => ({ name, color: `var(--${name})` }))), svg)
}
