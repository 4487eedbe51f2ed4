import { expect, it } from 'vitest'
import { Augmentation } from './augmentation.ts'

it('changes the light of each image by one factor, and leaves black as it is', () => {
  const allocate = ((dtype: string, length: number) => new (dtype === 'int32' ? Int32Array : Float32Array)(length)) as never
  const rows = Int32Array.from({ length: 200 }, (_, row) => row)
  const features = Float32Array.from({ length: 3 * rows.length }, (_, at) => [-1, 0, 1][at % 3]!)
  new Augmentation({ light: 2 }, [1, 1, 3], 1, rows.length, allocate).apply({ flipShift() {} } as never, { rows, features } as never, 0, -1)
  const factors = Array.from(rows, (row) => features[3 * row + 1]! + 1)
  expect([...features]).toEqual(factors.flatMap((factor) => [-1, factor - 1, expect.closeTo(2 * factor - 1)]))
  expect([Math.min(...factors), Math.max(...factors)]).toEqual([expect.closeTo(0.5, 1), expect.closeTo(2, 1)])
})
