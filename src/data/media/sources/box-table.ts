/** A table with one box in each row, as TensorFlow's tools and Roboflow write it. */
import { basename } from 'node:path'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { excerpt } from '../../files/file-fault.ts'
import type { Box } from '../../metrics/box-precision.ts'
import type { Collection, Example } from '../collection.ts'
import { boundsOf } from './coco.ts'
import type { SourceOptions } from './source.ts'
import { columnNamed, fileIn, filledCells, numberIn, type Table } from './text-table.ts'

const cornerNames = [/^(x_?min|x1)$/i, /^(y_?min|y1)$/i, /^(x_?max|x2)$/i, /^(y_?max|y2)$/i]
const className = /^(class|label|category)([_ ]?(name|id))?$|^name$/i

/** Undefined if the table has no corners, or if the user asks for another target. @param column - The column of the images */
export function boxesOfTable(table: Table, column: string, options: SourceOptions): Collection | undefined {
  const { target, task = 'boxes', group, known, note } = options
  const names = [...table.columns.keys()].filter((name) => name !== column)
  const corners = cornerNames.flatMap((pattern) => names.find((name) => pattern.test(name)) ?? [])
  const usual = names.find((name) => name === known?.targetColumn) ?? names.find((name) => className.test(name))
  const asked = target === undefined ? undefined : columnNamed(table, 'target', target)
  if (task !== 'boxes' || corners.length < 4 || corners.some((name) => name === asked)) return undefined
  const targetColumn = asked ?? usual ?? columnOfWords(table, names, options)
  const name = basename(table.path)
  if (!known) note(`${name}: each row is a box of the image in the column ${column}, with its class in ${targetColumn ?? 'no column'}`)

  const cellOf = (columnName: string, row: number): string => table.columns.get(columnName)![row] ?? ''
  const groupColumn = group === undefined ? undefined : columnNamed(table, 'split', group)
  const fileAt = fileIn(table, column)
  const images = new Map<string, Example & { readonly boxes: Box[] }>()
  for (const [row, place] of table.places.entries()) {
    const file = fileAt(row)
    if (!images.has(file.path))
      images.set(file.path, { ...file, boxes: [], ...present({ group: groupColumn && cellOf(groupColumn, row) }) })
    const cells = corners.map((corner) => cellOf(corner, row))
    // A row without corners lists an image without objects.
    if (!cells.some(Boolean)) continue
    const label = targetColumn === undefined ? 'object' : cellOf(targetColumn, row)
    images.get(file.path)!.boxes.push(boxOf(label, cells, place))
  }
  return { name, input: 'image', target: 'boxes', column, ...present({ targetColumn }), examples: [...images.values()] }
}

/** The only column with several words, if any. @throws {ConfigError} if there are more */
function columnOfWords(table: Table, names: readonly string[], { group, ignore = [] }: SourceOptions): string | undefined {
  const taken = [group, ...ignore.map((each) => columnNamed(table, 'ignore', each))]
  const wordsIn = (name: string): Set<string> => new Set(filledCells(table, name).filter((cell) => Number.isNaN(numberIn(cell))))
  const found = names.filter((name) => !taken.includes(name) && wordsIn(name).size > 1)
  if (found.length <= 1) return found[0]
  const what = `data: the classes of the boxes in ${basename(table.path)} are not clear`
  throw new ConfigError(faultText(what, 'one column of words', listed(found), 'name it as the target'))
}

function boxOf(label: string, cells: readonly string[], place: string): Box {
  const bounds = cells.every(Boolean) && boundsOf(cells.map(numberIn))
  if (bounds && label) return { class: label, ...bounds }
  const got = excerpt([label, ...cells].join())
  throw new DataError(faultText(`data: ${place}: the box cannot be read`, 'a class and four numbers', got, 'correct the row'))
}
