import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import type { ArrayOf, DType } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import { plainCodes, plainPartition, plainTreeKernels as plain } from '../../../tests/kernels/plain-trees.ts'
import { addressesOf, exportsOn } from './kernel-memory.ts'
import { type Bins, missingBin, numBins, type Scored, treeKernels, type Units } from './trees.ts'

const arena = Segment.create(64 * 2 ** 20, 'tree kernel tests')
const fast = treeKernels(arena)

/** The same values in the segment and on the heap, with `room` spare elements. */
function both<D extends DType>(dtype: D, values: ArrayLike<number>, room = 0): [ArrayOf[D], ArrayOf[D]] {
  const here = arena.allocate(dtype, values.length + room) as ArrayOf[D]
  here.set(values as never)
  return [here, here.slice() as ArrayOf[D]]
}

/** Compares bytes, because `toEqual` is slow for large histograms. */
function sameBytes(a: ArrayBufferView, b: ArrayBufferView): boolean {
  return Buffer.compare(new Uint8Array(a.buffer, a.byteOffset, a.byteLength), new Uint8Array(b.buffer, b.byteOffset, b.byteLength)) === 0
}

/** Random binned rows, and an ascending subset of their numbers. */
const binned = fc.record({ n: fc.integer({ min: 1, max: 40 }), blocks: fc.integer({ min: 1, max: 3 }) }).chain(({ n, blocks }) => {
  const bin = fc.oneof(fc.nat(4), fc.constant(missingBin))
  return fc.record({
    n: fc.constant(n),
    width: fc.constant(4 * blocks),
    bins: fc.array(bin, { minLength: 4 * n * blocks, maxLength: 4 * n * blocks }),
    rows: fc.subarray(Array.from({ length: n }, (_, row) => row)),
  })
})

function bothBins(bins: readonly number[], width: number): [Bins, Bins] {
  const n = bins.length / width
  const columns = Array.from({ length: bins.length }, (_, i) => bins[(i % n) * width + Math.floor(i / n)])
  const [values, plainValues] = both('uint8', bins)
  const [ofColumns, plainColumns] = both('uint8', columns)
  return [
    { values, width, columns: ofColumns },
    { values: plainValues, width, columns: plainColumns },
  ]
}

test('histogramCounts counts the listed rows by bin', async () => {
  await fc.assert(
    fc.property(binned, ({ width, bins, rows: named }) => {
      const [own, plainBins] = bothBins(bins, width)
      const [rows, plainRows] = both('int32', named)
      const [into, plainInto] = both('int32', new Int32Array(width * numBins * 2))
      fast.histogramCounts(own, rows, into)
      plain.histogramCounts(plainBins, plainRows, plainInto)
      expect(sameBytes(into, plainInto)).toBe(true)
    }),
    { seed: 1, numRuns: 50 },
  )
})

test('rows with the weight −0 are listed last', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(0, -0, 2), { maxLength: 30 }), (some) => {
      const [[weights, plainWeights], [rows, plainRows]] = [both('float32', some), both('int32', some)]
      expect(fast.listBySign(weights, rows, arena.allocate('int32', some.length))).toBe(
        plain.listBySign(plainWeights, plainRows, plainRows),
      )
      expect(rows).toEqual(plainRows)
    }),
    { seed: 2, numRuns: 50 },
  )
})

test('a partition by a threshold, a set or a code keeps the order of the rows', async () => {
  const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
  const listed = fc.subarray([...new Array(80).keys()])
  await fc.assert(
    fc.property(bytes(160), bytes(32), listed, fc.nat(254), fc.nat(1), fc.constantFrom(1, 2), (bins, bits, named, limit, turn, step) => {
      const [[column], [set], [spare]] = [both('uint8', bins), both('uint8', bits), both('int32', named)]
      const [wasm, at, codes] = [exportsOn(column), column.byteOffset, new Uint16Array(bins.buffer)]
      const binOf = (row: number): number => bins[row * step]
      function check(part: (rows: number, count: number, spare: number) => number, goesLeft: (row: number) => boolean): void {
        const [rows] = both('int32', named)
        expect({ numLeft: part(rows.byteOffset, rows.length, spare.byteOffset), rows: [...rows] }).toEqual(plainPartition(named, goesLeft))
      }
      check(wasm.partitionRows.bind(null, at, step, limit, turn), (row) => (binOf(row) === missingBin ? turn === 1 : binOf(row) <= limit))
      check(wasm.partitionBySet.bind(null, at, step, set.byteOffset), (row) => (bits[binOf(row) >> 3] & (1 << (binOf(row) % 8))) > 0)
      check(wasm.partitionCodes.bind(null, at, codes[0], codes[40]), (row) => codes[row] <= codes[0] || codes[row] === codes[40])
    }),
    { seed: 5, numRuns: 60 },
  )
})

test.each([3, 4000, 4095])('a long column of %i values and gaps gets their places as codes', (count) => {
  const n = 20_000
  const [x] = both(
    'float32',
    Array.from({ length: n }, (_, row) => (row % 101 === 0 ? Number.NaN : (((row * 11) % count) - 1) / 4)),
  )
  const [codes, lowest, highest, pairs, counts] = [n / 2, 4095, 4095, 4 * n, 6144].map((length) => arena.allocate('float32', length))
  const expected = plainCodes(x)
  expect(exportsOn(x).codeColumn(x.byteOffset, n, 4095, ...addressesOf(codes, lowest, highest, pairs, counts))).toBe(~count)
  expect(sameBytes(codes, expected.codes)).toBe(true)
  for (const ends of [lowest, highest]) expect(sameBytes(ends.subarray(0, count), expected.values)).toBe(true)
})

test('the bin of a value is the number of cuts below it, and missing values get the last bin', async () => {
  const value = fc.oneof(fc.integer({ min: -3, max: 3 }), fc.constant(Number.NaN), fc.float({ noNaN: true, min: -4, max: 4 }))
  await fc.assert(
    fc.property(fc.array(value, { minLength: 6, maxLength: 60 }), fc.uniqueArray(fc.integer({ min: -3, max: 3 })), (values, some) => {
      const d = 3
      const x = values.slice(0, values.length - (values.length % d))
      const table = new Float32Array(d * numBins).fill(Number.POSITIVE_INFINITY)
      for (let f = 0; f < d; f++)
        table.set(
          some.slice(f).sort((a, b) => a - b),
          f * numBins,
        )
      const n = x.length / d + 2
      // Three separate columns, then two features that share a column.
      for (const places of [
        [0, 256, 512],
        [257, 0, 258],
      ]) {
        const [own, plainBins] = bothBins(new Array(4 * n).fill(0), 4)
        const [[rows, plainRows], [cuts, plainCuts]] = [both('float32', x), both('float32', table)]
        const [[of, plainOf], [clashes, plainClashes]] = [both('int32', places), both('int32', [0, 0, 0, 0])]
        fast.bin(rows, { of, clashes }, cuts, own, 2)
        plain.bin(plainRows, { of: plainOf, clashes: plainClashes }, plainCuts, plainBins, 2)
        expect([own, clashes]).toEqual([plainBins, plainClashes])
      }
    }),
    { seed: 3, numRuns: 100 },
  )
})

const units: Units = { gradient: 2 ** 16, hessian: 2 ** 18, loss: 2 ** 16 }
const scored = fc.array(
  fc.record({ F: fc.array(fc.float({ noNaN: true, min: -30, max: 30 }), { minLength: 3, maxLength: 3 }), y: fc.nat(2), w: fc.nat(3) }),
  { minLength: 1, maxLength: 21 },
)

test.each([
  ['logistic', 1],
  ['softmax', 3],
  ['squared', 1],
] as const)('gradients, hessians and loss of %s agree with the plain loop within rounding', async (loss, outputs) => {
  const run = (kernels: typeof plain, of: Scored) =>
    loss === 'softmax' ? kernels.softmax(of, outputs, units) : kernels[loss](of, loss === 'squared' ? { ...units, hessian: 1024 } : units)
  await fc.assert(
    fc.property(scored, fc.boolean(), (rows, isWeighted) => {
      const stride = Math.ceil(rows.length / 4) * 4
      const scores = new Float32Array(outputs * stride)
      for (let k = 0; k < outputs; k++) for (const [i, { F }] of rows.entries()) scores[k * stride + i] = F[k]
      const columns = {
        scores: both('float32', scores),
        targets: both(
          'int32',
          rows.map(({ y }) => (outputs === 1 ? y % 2 : y)),
          3,
        ),
        weights: both(
          'float32',
          rows.map(({ w }) => w),
          3,
        ),
        pairs: both('int32', new Int32Array(2 * outputs * stride)),
      }
      const side = (at: 0 | 1): Scored => ({
        scores: columns.scores[at],
        targets: columns.targets[at],
        weights: isWeighted ? columns.weights[at] : undefined,
        rows: rows.length,
        pairs: columns.pairs[at],
      })
      const [own, twin] = [run(fast, side(0)), run(plain, side(1))]
      // float32 has 24 bits, so large values need a relative tolerance.
      const near = (a: number, b: number) => Math.abs(a - b) <= 2 + 1e-6 * Math.abs(b)
      expect(Number.isInteger(own)).toBe(true)
      expect(Math.abs(own - twin)).toBeLessThanOrEqual(4 * rows.length + 1e-6 * twin)
      if (loss === 'logistic') {
        const [named, plainNamed] = both('int32', [...rows.keys()])
        const sums = [
          fast.hessianOfRows(named, columns.weights[0], units.gradient, columns.pairs[0]),
          plain.hessianOfRows(plainNamed, columns.weights[1], units.gradient, columns.pairs[0]),
        ] as const
        expect(Math.abs(sums[0] - sums[1])).toBeLessThanOrEqual(rows.length)
      }
      for (let k = 0; k < outputs; k++)
        for (let i = 2 * k * stride; i < 2 * (k * stride + rows.length); i++)
          expect([i, columns.pairs[0][i], near(columns.pairs[0][i], columns.pairs[1][i])]).toEqual([i, columns.pairs[0][i], true])
    }),
    { seed: 4, numRuns: 100 },
  )
})

test.each([
  ['logistic', 1, 64 / (1 + Math.exp(6))],
  ['softmax', 3, 64 / 3 - 64],
  ['squared', 1, -0.3],
] as const)('coarse gradients of %s have the right sum, wherever the rows of a worker start', (loss, outputs, gradient) => {
  const coarse = { gradient: loss === 'squared' ? 0.05 : 64, hessian: 256, loss: 1 }
  function gradientsOf(firstRow: number, rows: number): Int32Array {
    const [scores, pairs] = [arena.allocate('float32', outputs * 1000).fill(-6), arena.allocate('int32', outputs * 2000)]
    const of = { scores, targets: arena.allocate('int32', 1000), weights: undefined, rows, pairs, firstRow }
    if (loss === 'softmax') fast.softmax(of, outputs, coarse)
    else fast[loss](of, coarse)
    return pairs.subarray(0, 2 * rows).filter((_, at) => at % 2 === 1)
  }
  const all = gradientsOf(0, 1000)
  expect(all.reduce((a, b) => a + b) / 1000).toBeCloseTo(gradient, 2)
  expect(gradientsOf(333, 667)).toEqual(all.subarray(333))
})
