/** The graphs of PyTorch Geometric have all features of a node in one cell: as a vector, or as the numbers of its words. */
import { requireMemory } from '../../base/memory/machine.ts'
import type { Dataset } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'
import { tableOf } from '../preprocessing/table.ts'

const numberList = /^[\d.,e+-]+$/

/** Gives each such feature its own column. Undefined unless the tables have only one column, with such lists. */
export function listedFeatures(tables: readonly Dataset[]): Dataset[] | undefined {
  const words = tables[0].categories?.length === 1 ? tables[0].categories[0] : undefined
  if (!words?.every((word) => numberList.test(word)) || !words.some((word) => word.split(',').length > 2)) return undefined
  const lists = words.map((word) => word.split(',').map(Number))
  const areVectors = lists.every(({ length }) => length === lists[0].length)
  const fits = areVectors ? Number.isFinite : (value: number) => Number.isInteger(value) && value >= 0
  if (!lists.every((list) => list.every(fits))) return undefined
  const width = areVectors ? lists[0].length : 1 + lists.flat().reduce((a, b) => Math.max(a, b))
  return tables.map((table) => {
    requireMemory(4 * table.rows * width, `the features of ${table.name}`, undefined, 'number the words from 0')
    const values = new Float32Array(table.rows * width)
    for (const [row, code] of tableOf(table).read(0, 0, table.rows).entries())
      for (const [at, value] of (lists[code] ?? []).entries()) values[row * width + (areVectors ? at : value)] = areVectors ? value : 1
    return makeDataset({ name: table.name, features: { dtype: 'float32', shape: [table.rows, width], values } })
  })
}
