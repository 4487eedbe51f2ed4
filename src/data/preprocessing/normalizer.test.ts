import { expect, it } from 'vitest'
import { fromArrays } from '../convert/from-arrays.ts'
import { Normalizer } from './normalizer.ts'

const [rows, width] = [10_001, 7]

function normalized(features: Float32Array): Buffer {
  const { values } = new Normalizer().fitTransform(fromArrays({ features, shape: [features.length / width, width] })).features
  return Buffer.from(values.buffer)
}

it.each([1, Number.NaN])('gives a large table the same bits as its halves, if it contains %d', (value) => {
  const features = Float32Array.from({ length: rows * width }, (_, at) => (at < width ? 0 : Math.tan(at))).with(50_000, value)
  const halves = [features.slice(0, 5000 * width), features.slice(5000 * width)]
  expect(normalized(features).equals(Buffer.concat(halves.map(normalized)))).toBe(true)
})
