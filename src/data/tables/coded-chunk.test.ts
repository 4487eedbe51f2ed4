import { join } from 'node:path'
import { parquetWriteFile } from 'hyparquet-writer'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { fileRef } from '../files/file-refs.ts'
import { type Cells, distinctCells, listOfCells, sliceCells } from './cells.ts'
import { parquetCells } from './typed-cells.ts'

const home = tempFolder('coded-chunk')

it('keeps the dictionary of a column, also if pieces cut its pages', async () => {
  const path = join(home, 'ids.parquet')
  const data = Array.from({ length: 1000 }, (_, row) => (row % 7 === 0 ? null : 2n ** 60n + BigInt(row % 5)))
  parquetWriteFile({ filename: path, columnData: [{ name: 'id', data, type: 'INT64' }], rowGroupSize: 600, pageSize: 100 })
  const blocks: Cells[] = []
  for (const start of [0, 1, 2])
    for await (const block of parquetCells(path, undefined, { ...fileRef(path), name: path, start, end: start + 1, shares: 3 }))
      if (block.rows > 0) blocks.push(block.cellsAt(0))
  expect(listOfCells(blocks)).toEqual(data)
  expect(blocks.map(({ values }) => values.length)).toEqual([6, 6, 6, 6])
})

it('shortens a dictionary that is longer than a slice, and joins the slices again', () => {
  const cells = { values: ['a', 'b', 'c', null], codes: Int32Array.of(2, 2, 0, 3, 1, 0, 2, 2, 1, 1, 3) }
  const slices = [sliceCells(cells, 0, 3), sliceCells(cells, 3, 7), sliceCells(cells, 7, 11)]
  expect(slices[0].values).toEqual(['c', 'a'])
  expect(distinctCells(slices, 3)).toEqual(distinctCells([cells], 3))
})
