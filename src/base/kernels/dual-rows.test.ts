import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import type { ArrayOf, DType } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import { type DualMachine, dualKernels, dualWords } from './dual-rows.ts'
import type { DesignRows } from './linear.ts'

const arena = Segment.create(64 * 2 ** 20, 'dual kernel tests')
const kernels = dualKernels(arena)

function here<D extends DType>(dtype: D, values: ArrayLike<number>): ArrayOf[D] {
  const array = arena.allocate(dtype, values.length) as ArrayOf[D]
  array.set(values as never)
  return array
}

const problem = fc.record({ n: fc.integer({ min: 1, max: 12 }), d: fc.integer({ min: 1, max: 9 }) }).chain(({ n, d }) =>
  fc.record({
    n: fc.constant(n),
    d: fc.constant(d),
    x: fc.array(
      fc.integer({ min: -8, max: 8 }).map((each) => (each % 3 === 0 ? 0 : each / 4)),
      { minLength: n * d, maxLength: n * d },
    ),
    y: fc.array(fc.constantFrom(-1, 1), { minLength: n, maxLength: n }),
    bend: fc.constantFrom(0, 0.5, 3),
    share: fc.constantFrom(0, 1, 4),
    isFloat32: fc.boolean(),
  }),
)

/** The same rows without their zeros. */
function sparseOf({ values, width }: DesignRows): DesignRows {
  const filled = Array.from(values, (value, at) => [value, at] as const).filter(([value]) => value !== 0)
  const starts = Array.from({ length: values.length / width + 1 }, (_, row) => filled.filter(([, at]) => at < row * width).length)
  const dtype = values instanceof Float32Array ? 'float32' : 'float64'
  const [kept, columns] = [filled.map(([value]) => value), filled.map(([, at]) => at % width)]
  return { values: here(dtype, kept), width, starts: here('int32', starts), columns: here('int32', columns) }
}

test('sweeps converge until each slope is 0 or its multiplier is at a bound, and the weights match the multipliers', async () => {
  await fc.assert(
    fc.property(problem, ({ n, d, x, y, bend, share, isFloat32 }) => {
      const dense: DesignRows = { values: here(isFloat32 ? 'float32' : 'float64', x), width: d }
      const [weights, others] = [dense, sparseOf(dense)].map((rows) => {
        const bound = bend === 0 ? 0.8 : Number.POSITIVE_INFINITY
        const machine: DualMachine = {
          kept: here(
            'float64',
            y.flatMap((sign) => [0, 0, bend, sign * bound]),
          ),
          weights: here('float64', new Float64Array(d + 1)),
          order: here('int32', Array.from(y.keys())),
          largest: here('float64', [1]),
          share,
        }
        for (let sweep = 0; sweep < 20_000 && machine.largest[0] > 1e-7; sweep++)
          expect(kernels.sweep(rows, machine, n, { most: Number.POSITIVE_INFINITY, least: 0, seed: sweep })).toBe(n)
        expect(Array.from(machine.order).sort((a, b) => a - b)).toEqual(Array.from(y.keys()))

        const multipliers = y.map((_, row) => machine.kept[row * dualWords])
        const sum = (of: (row: number) => number): number => y.reduce((all, sign, row) => all + sign * multipliers[row] * of(row), 0)
        const followed = [...Array.from({ length: d }, (_, j) => sum((row) => x[row * d + j])), share * sum(() => 1)]
        for (const [j, weight] of followed.entries()) expect(machine.weights[j]).toBeCloseTo(weight, 9)
        for (const [row, multiplier] of multipliers.entries()) {
          const score = followed.reduce((all, weight, j) => all + weight * (j === d ? 1 : x[row * d + j]), 0)
          const slope = y[row] * score - 1 + bend * multiplier
          if (multiplier > 0) expect(slope).toBeLessThan(1e-6)
          if (multiplier < bound) expect(slope).toBeGreaterThan(-1e-6)
        }
        return machine.weights
      })
      for (let j = 0; j <= d; j++) expect(others[j]).toBeCloseTo(weights[j], 5)
    }),
    { seed: 8, numRuns: 60 },
  )
})

test('rows that are pressed against a bound by more than `most` are moved to the end', () => {
  const machine: DualMachine = {
    kept: here(
      'float64',
      [-1, 1, 1, 1].flatMap((sign) => [0, 0, 0.5, sign * Number.POSITIVE_INFINITY]),
    ),
    weights: here('float64', [1, 0]),
    order: here('int32', [0, 1, 2, 3]),
    largest: here('float64', [1]),
    share: 0,
  }
  // Margins 5, 1.5, 9 and 1.
  const rows: DesignRows = { values: here('float64', [-5, 1.5, 9, 1]), width: 1 }
  expect(kernels.sweep(rows, machine, 4, { most: 2, least: 0, seed: 1 })).toBe(2)
  expect(Array.from(machine.order.subarray(0, 2)).sort()).toEqual([1, 3])
  expect(machine.largest[0]).toBe(0)
})
