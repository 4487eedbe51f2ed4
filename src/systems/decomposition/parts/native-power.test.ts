import { expect, it } from 'vitest'
import { powerBytes, productKernels } from '../../../base/kernels/products.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { rng } from '../../../base/rng.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { addPowers, layOutPower } from './native-power.ts'

it.each([
  { dtype: 'float32', scale: 1, far: 0, isWeighted: false },
  { dtype: 'float64', scale: 0.5, far: 1e9, isWeighted: true },
] as const)('multiplies $dtype rows around $far like the kernel', ({ dtype, scale, far, isWeighted }) => {
  const [rows, d, wide] = [300, 301, 12]
  const segment = Segment.create(2 ** 23, 'blocks')
  const random = rng(1)
  function filled(length: number, value: () => number, of: typeof dtype = 'float64') {
    const values = segment.allocate(of, length)
    values.set(Array.from({ length }, value))
    return values as Float64Array<ArrayBuffer>
  }
  const features = filled(rows * d, () => far + random.normal(), dtype)
  const weight = isWeighted ? filled(rows, () => random.integer(3)) : undefined
  const data = { features, rows, width: d, scale, weight } as PlacedRows
  const origin = filled(d, () => far * scale)
  const factors = { weights: filled(d * wide, random.normal), offsets: filled(wide, random.normal) }
  const [found, expected] = [filled(d * wide, () => 1), filled(d * wide, () => 1)]
  const memory = layOutPower({ rows: 1e6, width: d, worldSize: 1, isSparse: false }, wide, (of, length) => segment.allocate(of, length))

  expect(addPowers({ data, range: { start: 3, end: rows } }, memory, origin, factors, found)).toBe(259)

  productKernels(data).power(3, 259, origin, weight, factors, expected, segment.allocate('uint8', powerBytes(d, wide)))
  expect(Math.max(...found.map((value, at) => Math.abs(value - expected[at]!)))).toBeLessThan(1e-9)
})
