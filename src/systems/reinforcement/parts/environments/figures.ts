/** Colours and shapes from which the built-in environments draw their pictures. */
import type { Figure } from '../environment.ts'

/** The colours that all pictures share. The agent is blue, its goal is green or yellow, and dangers are red. */
export const colors = {
  paper: '#f6f7f9',
  line: '#d5d9e0',
  grey: '#9498a0',
  ink: '#30343c',
  blue: '#4269d0',
  lightBlue: '#97bbf5',
  ice: '#dcecfb',
  green: '#3ca951',
  yellow: '#efb118',
  red: '#ff725c',
  brown: '#9c6b4e',
  purple: '#a463f2',
} as const

/** A rectangle whose top left corner is (x, y). */
export function rect(color: string, x: number, y: number, width: number, height: number): Figure {
  return { kind: 'rect', color, x, y, width, height }
}

/** A disc around (x, y). */
export function circle(color: string, x: number, y: number, radius: number): Figure {
  return { kind: 'circle', color, x, y, radius }
}

/** A line from (x1, y1) to (x2, y2). */
export function line(color: string, x1: number, y1: number, x2: number, y2: number, width: number): Figure {
  return { kind: 'line', color, x1, y1, x2, y2, width }
}

/** Fills the whole picture, so that it looks the same on light and dark pages. */
export function background(): Figure {
  return rect(colors.paper, 0, 0, 1, 1)
}

/** Square cells in the centre of the picture, numbered row by row. All sizes are fractions of a cell. */
export class Board {
  readonly #rows: number
  readonly #columns: number
  readonly #side: number

  constructor(rows: number, columns: number) {
    this.#rows = rows
    this.#columns = columns
    this.#side = 0.96 / Math.max(rows, columns)
  }

  /** The background, and a square for each cell. */
  cells(colorOf: (cell: number) => string): Figure[] {
    return [background(), ...Array.from({ length: this.#rows * this.#columns }, (_, cell) => this.square(colorOf(cell), cell))]
  }

  square(color: string, cell: number, size = 0.94): Figure {
    const side = size * this.#side
    return rect(color, this.#x(cell) - side / 2, this.#y(cell) - side / 2, side, side)
  }

  disc(color: string, cell: number, size = 0.64): Figure {
    return circle(color, this.#x(cell), this.#y(cell), (size * this.#side) / 2)
  }

  /** A wall between a cell and its right neighbour. */
  wallAfter(cell: number): Figure {
    const [x, y, half] = [this.#x(cell), this.#y(cell), this.#side / 2]
    return line(colors.ink, x + half, y - half, x + half, y + half, this.#side / 10)
  }

  #x(cell: number): number {
    return 0.5 + ((cell % this.#columns) + 0.5 - this.#columns / 2) * this.#side
  }

  #y(cell: number): number {
    return 0.5 + (Math.floor(cell / this.#columns) + 0.5 - this.#rows / 2) * this.#side
  }
}
