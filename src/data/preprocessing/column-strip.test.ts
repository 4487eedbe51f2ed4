import { expect, it } from 'vitest'
import { columnStrip } from './column-strip.ts'

it('reads each block once for many columns, and again for other rows', () => {
  const [rows, width] = [7, 600]
  const values = Float32Array.from({ length: rows * width }, (_, at) => at)
  let reads = 0
  const read = (start: number, end: number) => {
    reads++
    return { dtype: 'float32', shape: [end - start, width], values: values.subarray(start * width, end * width) } as const
  }
  const columnOf = columnStrip({ blockRows: 2, read }, width)
  for (let column = 0; column < width; column++) expect([...columnOf(column, 0, 3)]).toEqual([column, 600 + column, 1200 + column])
  expect(reads).toBe(2)
  expect([...columnOf(5, 0, 4)]).toEqual([5, 605, 1205, 1805])
  expect([...columnOf(4, 4, 7)]).toEqual([2404, 3004, 3604])
})
