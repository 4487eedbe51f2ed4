import { expect, it } from 'vitest'
import { initialiseOne } from './initialise.ts'
import { init } from './parameter.ts'

it.each([
  [[3, 7], 3, 7, 1],
  [[7, 3], 3, 1, 3],
  [[4, 2, 2, 2], 4, 8, 1],
])('gives a weight of shape %j orthogonal vectors with the length of the gain', (shape, count, apart, stride) => {
  const values = new Float32Array(shape.reduce((a, b) => a * b))
  initialiseOne({ name: 'w', shape, init: init.orthogonal(2), decay: true }, 0, 1, values)
  const vector = (v: number) => Array.from({ length: values.length / count }, (_, i) => values[v * apart + i * stride] as number)
  const dot = (a: number[], b: number[]) => a.reduce((sum, each, i) => sum + each * (b[i] as number), 0)
  for (let a = 0; a < count; a++) for (let b = 0; b < count; b++) expect(dot(vector(a), vector(b))).toBeCloseTo(a === b ? 4 : 0, 5)
})

it.each([init.heNormal(), init.glorotUniform()])('draws a span of $kind as it does in the whole parameter', (start) => {
  const spec = { name: 'w', shape: [301, 501], init: start, decay: true }
  const [whole, part] = [new Float32Array(301 * 501), new Float32Array(301 * 501)]
  initialiseOne(spec, 3, 1, whole)
  for (const first of [3, 131_001]) {
    initialiseOne(spec, 3, 1, part, [first, first + 500])
    expect(part.slice(first, first + 500)).toEqual(whole.slice(first, first + 500))
  }
})
