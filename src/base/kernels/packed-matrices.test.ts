import { expect, test } from 'vitest'
import { type Matrix, PackedMatrices } from './packed-matrices.ts'

/** Sums of such integers are exact. Below 257, they fit into bfloat16. */
function integers(units: number, features: number, below: number): Matrix {
  return { units, features, values: new Float32Array(units * features).map((_, at) => ((at * at * 37) % below) - 3) }
}

test('packed matrices multiply exactly, for any shape and both formats', () => {
  const matrices = new Map(Object.entries({ wide: integers(19, 3, 999), odd: integers(37, 21, 251), even: integers(32, 64, 251) }))
  const packed = PackedMatrices.of(matrices)!
  for (const [name, { values, units, features }] of matrices) {
    const [x, result] = [integers(18, features, 7).values, new Float32Array(18 * units)]
    packed.multiply(name, x, result)
    const dot = (row: number, unit: number): number =>
      x.subarray(row * features, (row + 1) * features).reduce((sum, value, k) => sum + value * values[unit * features + k], 0)
    expect(result).toEqual(result.map((_, at) => dot(Math.floor(at / units), at % units)))
  }
  packed.release()
})

test.each([0, 2047])('a matrix is not packed if element %i would be rounded', (at) => {
  const matrix = integers(32, 64, 251)
  matrix.values[at] = 0.1
  expect(PackedMatrices.of(new Map([['weight', matrix]]))).toBeUndefined()
})
