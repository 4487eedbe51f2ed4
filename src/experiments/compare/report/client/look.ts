import type { CellView } from '../view.ts'

/** The colour of a configuration. The page defines it from `cellColours`, which also colours the figures. */
export function color(cell: number): string {
  return `var(--cell-${cell})`
}

const symbols = { solo: 'circle', parallel: 'square', distributed: 'triangle', hybrid: 'diamond', virtual: 'cross' } as const

/** The symbol of a mode, so that readers do not depend on colour alone. */
export function symbol(paradigm: CellView['paradigm']): 'circle' | 'square' | 'triangle' | 'diamond' | 'cross' {
  return symbols[paradigm] ?? 'cross'
}

const dashes = ['', '7 3', '2 3', '9 3 2 3', '4 2', '12 4', '1 5', '6 2 1 2 1 2']

/** The dash pattern of a line. The series of a mode get the patterns in order of appearance. */
export function dashOf(cell: CellView, cells: readonly CellView[]): string {
  const series = [...new Set(cells.filter((other) => other.paradigm === cell.paradigm).map((other) => other.series))]
  return dashes[series.indexOf(cell.series) % dashes.length] ?? ''
}

/** Truncates text to a width in pixels, for the font of the charts. */
export function shorten(text: string, width: number): string {
  const limit = Math.max(6, Math.floor(width / 6.6))
  return text.length <= limit ? text : `${text.slice(0, limit - 1)}…`
}
