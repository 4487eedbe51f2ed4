import { groupBy } from '../../../../base/group-by.ts'
import { paradigms } from '../../verdict/case.ts'
import type { CellView } from '../view.ts'
import { color, dashOf } from './look.ts'
import type { PanelState } from './panel-state.ts'
import { make } from './draw.ts'

/** Fills the legend of a panel with a toggle for every configuration and every mode. Hovering over a toggle highlights its runs. */
export function legend(root: HTMLElement, panel: HTMLElement, state: PanelState): void {
  const scroller = make('div', { className: 'scroller' })
  for (const paradigm of paradigms) {
    const cells = state.view.cells.filter((cell) => cell.paradigm === paradigm)
    if (cells.length === 0) continue
    const row = make('div', { className: 'row' })
    const all = cells.map((cell) => cell.index)
    row.append(toggle(paradigm, 'way', all, state, panel))
    const series = groupBy(cells, (cell) => cell.series)
    if (cells.length > manyCells && series.length < cells.length) row.append(...series.map((alike) => seriesGroup(alike, state, panel)))
    else row.append(...cells.map((cell) => cellToggle(cell, state, panel)))
    scroller.append(row)
  }
  root.append(scroller)
  const everything = state.view.cells.map((cell) => cell.index)
  const last = make('div', { className: 'row' })
  last.append(
    action('show all', () => state.set(everything, true)),
    action('hide all', () => state.set(everything, false)),
  )
  if (everything.length > 2) root.append(last)
}

/** If a mode has more configurations than this, they are grouped by series, with one small toggle per worker count. */
const manyCells = 6

function seriesGroup(cells: readonly CellView[], state: PanelState, panel: HTMLElement): HTMLElement {
  const first = cells[0] as CellView
  const group = make('span', { className: 'group' })
  const all = cells.map((cell) => cell.index)
  const whole = toggle(first.series, 'series', all, state, panel)
  whole.prepend(swatch(first, state))
  group.append(whole)
  for (const cell of cells) {
    const button = toggle(`×${cell.workers}`, 'cell', [cell.index], state, panel)
    button.title = cell.label
    group.append(button)
  }
  return group
}

function action(text: string, act: () => void): HTMLElement {
  const button = make('button', { type: 'button', className: 'all', textContent: text })
  button.addEventListener('click', act)
  return button
}

function cellToggle(cell: CellView, state: PanelState, panel: HTMLElement): HTMLElement {
  const runs = cell.runs > 1 ? ` (${cell.runs} runs)` : ''
  const button = toggle(`${cell.label}${runs}`, 'cell', [cell.index], state, panel)
  button.prepend(swatch(cell, state))
  return button
}

function toggle(text: string, className: string, indices: readonly number[], state: PanelState, panel: HTMLElement): HTMLButtonElement {
  const button = make('button', { type: 'button', className, title: text })
  button.append(make('span', { textContent: text }))
  const update = () => button.setAttribute('aria-pressed', String(indices.some((index) => state.shows(index))))
  update()
  state.onChange(update)
  button.addEventListener('click', () => state.set(indices, !indices.some((index) => state.shows(index))))
  const focus = (on: boolean) => bringForward(panel, on ? indices : [])
  button.addEventListener('pointerenter', () => focus(true))
  button.addEventListener('pointerleave', () => focus(false))
  button.addEventListener('focus', () => focus(button.matches(':focus-visible')))
  button.addEventListener('blur', () => focus(false))
  return button
}

/** Dims everything in the panel that belongs to other configurations. */
function bringForward(panel: HTMLElement, indices: readonly number[]): void {
  panel.classList.toggle('focused', indices.length > 0)
  for (const element of panel.querySelectorAll('[data-cell]')) {
    element.classList.toggle('focus', indices.includes(Number(element.getAttribute('data-cell'))))
  }
}

const shapes = {
  solo: 'M12 2.5a3.5 3.5 0 1 0 .01 0z',
  parallel: 'M9 3h6v6H9z',
  distributed: 'M12 2l4 7H8z',
  hybrid: 'M12 1.5L16 6l-4 4.5L8 6z',
  virtual: 'M10.8 2h2.4v2.8H16v2.4h-2.8V10h-2.4V7.2H8V4.8h2.8z',
} as const

/** The line and symbol of a configuration, as charts draw them. */
function swatch(cell: CellView, state: PanelState): SVGElement {
  const hue = color(cell.index)
  const svg = makeSvg('svg', { width: '24', height: '12', 'aria-hidden': 'true' })
  svg.append(
    makeSvg('path', { d: 'M0 6h24', stroke: hue, 'stroke-width': '1.8', 'stroke-dasharray': dashOf(cell, state.view.cells) }),
    makeSvg('path', { d: shapes[cell.paradigm] ?? shapes.virtual, fill: hue }),
  )
  return svg
}

function makeSvg(name: string, attributes: Readonly<Record<string, string>>): SVGElement {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name)
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value)
  return element
}
