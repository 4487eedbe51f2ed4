import * as Plot from '@observablehq/plot'
import type { CellView } from '../view.ts'
import { dashOf } from './look.ts'

/** Draws a plot with the style that all charts share. */
export function draw(options: Plot.PlotOptions): SVGSVGElement | HTMLElement {
  return Plot.plot({
    ...options,
    style: { fontFamily: 'inherit', fontSize: '12px', background: 'none', color: 'var(--ink)' },
  }) as SVGSVGElement
}

/**
 * Tags SVG elements with their configuration, so that the legend can highlight it. Plot binds every dot to the index of its datum, and
 * every line to a list of indices.
 * @param cells - For lines: all configurations of the case, which decide the dash patterns
 */
export function tag<T extends { cell: CellView }>(root: Element, label: string, data: readonly T[], cells?: readonly CellView[]): void {
  for (const element of root.querySelectorAll(`.m-${label} > *`)) {
    const bound = (element as Element & { __data__?: number | number[] }).__data__
    const datum = data[Array.isArray(bound) ? (bound[0] ?? -1) : (bound ?? -1)]
    if (datum === undefined) continue
    element.setAttribute('data-cell', String(datum.cell.index))
    if (cells) element.setAttribute('stroke-dasharray', dashOf(datum.cell, cells))
  }
}

/** Creates an element. */
export function make<Name extends keyof HTMLElementTagNameMap>(name: Name, fields: Partial<HTMLElementTagNameMap[Name]> = {}) {
  return Object.assign(document.createElement(name), fields) as HTMLElementTagNameMap[Name]
}

/** A note for a chart without data. */
export function empty(text: string): HTMLElement {
  return make('p', { className: 'empty', textContent: text })
}

/** The colour legend inside a chart. */
export function keys(entries: readonly { readonly name: string; readonly color: string }[]): HTMLElement {
  const list = make('div', { className: 'keys' })
  for (const { name, color } of entries) {
    const item = make('span')
    const swatch = make('i')
    swatch.style.setProperty('--c', color)
    item.append(swatch, name)
    list.append(item)
  }
  return list
}

/** Stacks elements vertically. */
export function stack(...parts: Element[]): HTMLElement {
  const box = make('div')
  box.append(...parts)
  return box
}

/** The style of grid lines. */
export const quiet = { stroke: 'var(--line)', strokeOpacity: 1 } as const

/** The style of tooltips. */
export const tipLook = { lineHeight: 1.35, textPadding: 8, stroke: 'var(--faint)', fontSize: 12, lineWidth: 40 } as const

/** The channels of a rectangle. */
export const corners = { x1: 'x1', x2: 'x2', y1: 'y1', y2: 'y2' } as const

/** Shows the `tip` of the rectangle below the pointer. */
export const boxTips = (boxes: Plot.Data) => Plot.tip(boxes, Plot.pointer({ ...tipLook, ...corners, title: 'tip', maxRadius: 30 }))

/** The text at the left of a horizontal chart: a label above each configuration, and a name beside each of its rows. */
export function rowLabels(labels: Plot.Data, names: Plot.Data, marginLeft: number): Plot.Markish[] {
  const left = { y: 'y', text: 'text', frameAnchor: 'left' } as const
  return [
    Plot.text(labels, { ...left, dx: -marginLeft + 2, textAnchor: 'start', fill: 'var(--ink)', className: 'm-labels' }),
    Plot.text(names, { ...left, dx: -8, textAnchor: 'end', fill: 'var(--soft)', fontSize: 11, className: 'm-names' }),
  ]
}
