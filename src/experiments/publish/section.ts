/** Results as sentences, tables and figures, independent of the format in which they are written. */
import type { MachineInfo } from '../../engine/records/record.ts'
import type { RunRow } from '../../engine/records/summary.ts'

/** Where a number comes from: the clock of real workers, the counters of a real run on any fabric, or a cost model. */
export type Basis = 'measured' | 'counted' | 'simulated'

/** A cell of a table. People read `text`, and CSV gets `value`. */
export type Entry = string | { readonly text: string; readonly value: number | undefined }

export interface Column {
  readonly title: string
  /** Follows the title for people, such as `to target`. CSV has only the title, because programs select columns by it. */
  readonly extent?: string | undefined
  /** The unit of the values. A column with a unit contains numbers. */
  readonly unit?: string
  readonly basis?: Basis | undefined
}

interface Item {
  /** The name of its files. */
  readonly name: string
  readonly title: string
  readonly caption: string
  /** The runs that it shows, whose conditions are printed below it. */
  readonly runs: readonly RunRow[]
}

export interface Table extends Item {
  readonly columns: readonly Column[]
  readonly rows: readonly (readonly Entry[])[]
}

/** A line, or single points. */
export interface Line {
  readonly name: string
  /** The index of the configuration that it shows. */
  readonly cell?: number
  readonly colour?: string | undefined
  readonly basis: Basis
  readonly points: readonly (readonly [x: number, y: number, label?: string])[]
}

/** The axis of a figure. */
export interface Quantity {
  readonly label: string
  readonly isLog?: boolean
  /** The axis starts at 0. */
  readonly hasZero?: boolean
  /** The texts for the values 0, 1, 2, … */
  readonly names?: readonly string[]
}

export interface Figure extends Item {
  readonly x: Quantity
  readonly y: Quantity
  readonly lines: readonly Line[]
  /** The points are not joined. */
  readonly isScatter?: boolean
  /** The value of a dashed horizontal line, or `equal` for the line y = x. */
  readonly guide?: number | 'equal' | undefined
}

export interface Section {
  readonly name: string
  readonly title: string
  readonly sentences: readonly string[]
  readonly tables: readonly Table[]
  readonly figures: readonly Figure[]
}

/** The software and the machines that produced some runs. */
export interface Source {
  /** The version of tutti. */
  readonly version: string
  /** The version of tutti for some runs (default: `version`). */
  readonly versionOf?: (runs: readonly RunRow[]) => string
  /** The preset and the version of the suite. */
  readonly suite?: string
  /** The same for some runs, if there are several versions. */
  readonly suiteOf?: (runs: readonly RunRow[]) => string
  readonly machines: readonly MachineInfo[]
  /** The machines of some runs (default: all). */
  readonly machinesOf?: (runs: readonly RunRow[]) => readonly MachineInfo[]
}

export interface Publication {
  readonly title: string
  readonly source: Source
  readonly sections: readonly Section[]
  readonly rows: readonly RunRow[]
}

/** A column, and how it reads an item. */
export type ColumnOf<T> = Column & { read(item: T): Entry | undefined }

/** Builds a table with a row for each item. It leaves out the columns without any entry. */
export function tableOf<T>(about: Item, items: readonly T[], columns: readonly ColumnOf<NoInfer<T>>[]): Table {
  const filled = columns.filter((column) => items.some((item) => column.read(item) !== undefined))
  return { ...about, columns: filled, rows: items.map((item) => filled.map((column) => column.read(item) ?? '')) }
}

/** An entry with a number. Undefined if the number is missing. */
export function entry(value: number | undefined, format: (value: number) => string): Entry | undefined {
  return value === undefined || Number.isNaN(value) ? undefined : { text: format(value), value }
}

export const titleOf = ({ title, extent }: Column): string => (extent ? `${title} ${extent}` : title)

export const textOf = (cell: Entry): string => (typeof cell === 'string' ? cell : cell.text) || '–'

/** The basis of a run's times. */
export const clockOf = ({ paradigm }: Pick<RunRow, 'paradigm'>): Basis => (paradigm === 'virtual' ? 'simulated' : 'measured')

/** Joins words to a name for a file or an anchor. */
export function nameOf(...words: readonly (string | number | undefined)[]): string {
  return words
    .join('-')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '')
}
