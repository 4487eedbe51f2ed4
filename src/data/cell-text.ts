/** Text that a spreadsheet would run as a formula. A sign alone, such as the class + or -, is harmless. */
const formula = /^[=+\-@\t\r].*[\p{L}\p{N}]/su

/** Characters that control a terminal. Tabs and line breaks are ordinary text. */
const controls = /[^\P{Cc}\t\n\r]+/gu

/** The option that turns off the protection of {@link CsvCells}, and its help. */
export const exactFlag = ['--exact', 'write text cells unchanged, even if a spreadsheet would run them as formulas'] as const

export interface CellChanges {
  readonly formulas: number
  readonly withControls: number
}

/** Formats CSV cells so that text from users stays text, and counts the cells that this changes. */
export class CsvCells {
  readonly #isExact: boolean
  readonly #isPrinted: boolean
  readonly #needsQuotes: RegExp
  #formulas = 0
  #withControls = 0

  /** `exact` changes no cell. `isPrinted` is for standard output, which may reach a terminal through a pipe. */
  constructor({
    exact = false,
    isPrinted = false,
    delimiter,
  }: { exact?: boolean | undefined; isPrinted?: boolean; delimiter?: string } = {}) {
    this.#needsQuotes = delimiter === '\t' ? /["\t\r\n]/ : /[",\r\n]/
    this.#isExact = exact
    this.#isPrinted = isPrinted
  }

  readonly text = (cell: number | string): string => {
    if (typeof cell === 'number') return String(cell)
    const text = this.#isExact ? cell : this.#harmless(cell)
    return this.#needsQuotes.test(text) ? `"${text.replaceAll('"', '""')}"` : text
  }

  /** The numbers of changed cells so far. */
  get changes(): CellChanges {
    return { formulas: this.#formulas, withControls: this.#withControls }
  }

  /** Adds the changes of cells that were formatted elsewhere. */
  count({ formulas, withControls }: CellChanges): void {
    this.#formulas += formulas
    this.#withControls += withControls
  }

  /** Says how many cells have changed, if any. */
  report(note: (text: string) => void): void {
    const say = (count: number, change: string): void => {
      if (count > 0) note(`${count} ${count === 1 ? 'cell' : 'cells'} ${change} (for the unchanged text, add --exact)`)
    }
    say(this.#formulas, 'got an apostrophe in front, so that a spreadsheet runs no formula')
    say(this.#withControls, 'lost control characters that a terminal would interpret')
  }

  #harmless(cell: string): string {
    const text = this.#isPrinted ? cell.replace(controls, ' ') : cell
    if (text !== cell) this.#withControls++
    if (!formula.test(text) || Number.isFinite(Number(text)) || /^-[\d.,]+%?$/.test(text)) return text
    this.#formulas++
    return `'${text}`
  }
}
