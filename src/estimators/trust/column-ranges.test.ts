import { expect, it } from 'vitest'
import { makeDataset } from '../../data/make-dataset.ts'
import { columnRanges } from './column-ranges.ts'

it.each([1, 3, 4, 201])('finds the same finite ranges of %i columns with and without the kernel', (width) => {
  const shape = [Math.ceil(40_000 / width), width]
  const values = new Float32Array(shape[0] * width).map((_, at) => [Number.NaN, Infinity, -Infinity][at % 11] ?? at * Math.sin(at))
  values[values.length - 1] = 1e6
  const byKernel = columnRanges(makeDataset({ name: 'rows', features: { dtype: 'float32', shape, values } }))
  const byLoop = columnRanges(makeDataset({ name: 'rows', features: { dtype: 'float64', shape, values: new Float64Array(values) } }))
  expect(byKernel).toEqual(byLoop)
  expect(byKernel.at(-1)![1]).toBe(1e6)
})
