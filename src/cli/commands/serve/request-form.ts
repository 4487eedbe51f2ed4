/** Describes the inputs of a model for clients. */
import { askedColumns } from '../../../data/preprocessing/column-block.ts'
import type { ColumnInfo } from '../../../data/preprocessing/table.ts'
import type { Inputs } from '../../../nn/inference/answerer.ts'
import { personKindOf } from '../../../data/preprocessing/persons.ts'
import { isHiddenMark } from '../../../data/preprocessing/private-values.ts'

export interface RequestForm {
  /** Each input is a column, or all numbers of a row. */
  readonly inputs: readonly { readonly name: string; readonly isText: boolean; readonly width: number }[]
  /** A valid request, with made-up values. */
  readonly example: readonly unknown[]
  /** Whether the only input has the bytes of files (default: false). */
  readonly takesFiles?: boolean
}

/** A white pixel as PNG, a silent sample as WAV at the highest rate of any model, and a pixel as GIF. */
const exampleFiles = {
  image: 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==',
  audio: 'UklGRiYAAABXQVZFZm10IBAAAAABAAEAgLsAAAB3AQACABAAZGF0YQIAAAAAAA==',
  video: 'R0lGODlhAQABAIAAAP///wAAACwAAAAAAQABAAACAkQBADs=',
}

export function requestForm(inputs: Inputs): RequestForm {
  if (inputs.kind === 'other') return { inputs: [], example: [] }
  if (inputs.kind === 'texts' && inputs.secondColumn !== undefined) {
    const names = [inputs.column!, inputs.secondColumn]
    const example = Object.fromEntries(names.map((name) => [name, 'a short text']))
    return { inputs: names.map((name) => ({ name, isText: true, width: 1 })), example: [example] }
  }
  if (inputs.kind === 'texts') return { inputs: [{ name: inputs.column ?? 'text', isText: true, width: 1 }], example: ['a short text'] }
  if (inputs.kind === 'files') {
    const name = inputs.media.input.kind
    return { inputs: [{ name, isText: true, width: 1 }], example: [exampleFiles[name]], takesFiles: true }
  }
  if (inputs.kind === 'numbers' || (inputs.kind === 'columns' && inputs.takesCodes))
    return { inputs: [{ name: inputs.name, isText: false, width: inputs.width }], example: [Array(inputs.width).fill(0)] }
  const columns = askedColumns(inputs.like).map((at) => inputs.like.columns[at]!)
  return {
    inputs: columns.map(({ name, words, date }) => ({ name, isText: (words ?? date) !== undefined, width: 1 })),
    example: inputs.kind === 'series' ? inputs.example : [Object.fromEntries(columns.map((column) => [column.name, exampleCell(column)]))],
  }
}

/** Adds the column of a ranking's queries. Rows without names cannot have it, so each request is then one query. */
export function withQuery(form: RequestForm, inputs: Inputs, within: string | undefined): RequestForm {
  if (within === undefined || inputs.kind !== 'columns' || !inputs.like.isNamed) return form
  return {
    inputs: [{ name: within, isText: true, width: 1 }, ...form.inputs],
    example: form.example.map((row) => ({ [within]: 'a query', ...(row as object) })),
  }
}

function exampleCell(column: ColumnInfo): string | number {
  const { words, date } = column
  if (date) return date === 'time' ? '12:00' : '2026-01-31'
  if (!words) return 0
  return personKindOf(column, () => words.keys()) ? 'a name' : (words.find((word) => !isHiddenMark(word)) ?? '')
}
