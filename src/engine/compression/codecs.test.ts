import { describe, expect, it } from 'vitest'
import type { Communicator } from '../../fabric/communicator.ts'
import { kernelsFor } from '../../base/kernels/load.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { Segment } from '../../base/memory/segment.ts'
import { rng } from '../../base/rng.ts'
import type { Draw } from './codec.ts'
import { LowRankSum } from './low-rank.ts'
import { codecs, type GatheredSpec, isCodecSpec } from './table.ts'

/** Encodes and decodes values with a codec. */
function through(spec: GatheredSpec, given: F32, draw: Draw = () => {}): F32 {
  const codec = codecs[spec.kind]
  const bytes = codec.bytes(given.length, spec as never)
  using segment = Segment.create(8 * given.length + bytes + 2 ** 15, 'codes')
  const [values, into] = [segment.allocate('float32', given.length), segment.allocate('float32', given.length)]
  const codes = segment.allocate('uint8', bytes)
  values.set(given)
  codec.encode(values, codes, spec as never, draw, segment.allocate('int32', 4096))
  codec.add(codes, into, 1, spec as never)
  return into.slice()
}

describe('natural', () => {
  const random = rng(7)
  const draw: Draw = (_, into) => {
    for (let i = 0; i < into.length; i++) into[i] = random.integer(2 ** 32) | 0
  }

  it('rounds to a neighbouring power of two, without bias', () => {
    const values = [0.3, -0.3, 1.9, -5, 1, 0, 1e-42]
    const draws = 20_000
    const coded = through(
      { kind: 'natural' },
      Float32Array.from({ length: draws * values.length }, (_, i) => values[i % values.length]),
      draw,
    )
    for (const [n, value] of values.entries()) {
      const drawn = coded.filter((_, i) => i % values.length === n)
      const power = 2 ** Math.floor(Math.log2(Math.abs(value)))
      if (n < 5) expect([power, 2 * power]).toEqual(expect.arrayContaining([...new Set(drawn.map(Math.abs))]))
      // The variance is at most an eighth of the square. The tolerance is four standard errors.
      const mean = drawn.reduce((sum, each) => sum + each / draws, 0)
      expect(Math.abs(mean - value)).toBeLessThanOrEqual(4 * Math.abs(value) * Math.sqrt(1 / 8 / draws) + 1e-9)
    }
    expect([...coded.slice(4, 7)]).toEqual([1, 0, 0])
  })

  it('keeps infinity and NaN non-finite', () => {
    expect([...through({ kind: 'natural' }, Float32Array.of(Number.POSITIVE_INFINITY, Number.NaN), draw)].some(Number.isFinite)).toBe(false)
  })
})

describe('levels', () => {
  const random = rng(5)
  const draw: Draw = (_, into) => {
    for (let i = 0; i < into.length; i++) into[i] = random.integer(2 ** 32) | 0
  }

  it.each([
    { kind: 'levels', bits: 2, top: 'largest' },
    { kind: 'levels', bits: 4, top: 'length' },
    { kind: 'levels', bits: 8, top: 'length' },
  ] as const)('$bits bits, top $top: rounds to a neighbouring level, without bias', (spec) => {
    const values = Float32Array.from({ length: 700 }, () => random.normal())
    const top = (i: number): number => {
      const block = values.slice(i < 512 ? 0 : 512, i < 512 ? 512 : 700)
      return spec.top === 'largest' ? Math.max(...block.map(Math.abs)) : Math.hypot(...block)
    }
    const units = Float64Array.from(values, (_, i) => top(i) / (2 ** (spec.bits - 1) - 1))
    const [draws, sums] = [100, new Float64Array(values.length)]
    let [offLevel, offValue, offMean] = [0, 0, 0]
    for (let n = 0; n < draws; n++) {
      for (const [i, value] of through(spec, values, draw).entries()) {
        offLevel = Math.max(offLevel, Math.abs(value / units[i] - Math.round(value / units[i])))
        offValue = Math.max(offValue, Math.abs(value - values[i]) / units[i])
        sums[i] += value / draws
      }
    }
    for (const [i, sum] of sums.entries()) offMean = Math.max(offMean, Math.abs(sum - values[i]) / units[i])
    expect(offLevel).toBeLessThan(1e-4)
    expect(offValue).toBeLessThan(1.0001)
    // The standard deviation is at most half a level. The tolerance is six standard errors, because there are 700 values.
    expect(offMean).toBeLessThan((6 * 0.5) / Math.sqrt(draws))
  })

  it('clips outliers', () => {
    const values = Float32Array.from({ length: 400 }, (_, i) => (i === 0 ? 100 : i % 2 ? 1 : -1))
    const most = (clip?: number): number =>
      Math.max(...through({ kind: 'levels', bits: 2, top: 'largest', ...(clip && { clip }) }, values, draw))
    expect(most()).toBe(100)
    expect(most(2)).toBeLessThan(12)
  })
})

it('signs decode to the mean magnitude, and zeros get a random sign', () => {
  const random = rng(9)
  const draw: Draw = (_, into) => {
    for (let i = 0; i < into.length; i++) into[i] = random.integer(2 ** 32) | 0
  }
  const coded = through(
    { kind: 'signs' },
    Float32Array.from({ length: 4000 }, (_, i) => (i < 2000 ? 0 : 2)),
    draw,
  )
  expect(Math.abs(coded.subarray(0, 2000).reduce((sum, value) => sum + value, 0))).toBeLessThan(6 * Math.sqrt(2000))
  expect([...through({ kind: 'signs' }, Float32Array.of(3, -1, 0.5, -3.5))]).toEqual([2, -2, 2, -2])
})

it.each([{ kind: 'signs' }, { kind: 'levels', bits: 4, top: 'length' }, { kind: 'levels', bits: 2, top: 'largest', clip: 2 }] as const)(
  '$kind keeps infinity and NaN non-finite',
  (spec) => {
    for (const lost of [Number.NaN, Number.POSITIVE_INFINITY])
      expect([...through(spec, Float32Array.of(1, lost, 2))].some(Number.isFinite)).toBe(false)
  },
)

it('low-rank is exact for matrices of that rank, and keeps the error of other matrices', () => {
  const [rows, columns, rank] = [30, 40, 2]
  const length = 16 * Math.ceil((rows * columns + 3) / 16)
  using segment = Segment.create(2 ** 18, 'factors')
  const floats = (count: number) => segment.allocate('float32', count)
  const layers = [
    { offset: 0, length: rows * columns, shape: [rows, columns], isCoded: true },
    { offset: rows * columns, length: 3, shape: [3], isCoded: false },
  ]
  const form = new LowRankSum({ kind: 'low-rank', rank, basis: 'basis', error: 'left' }, layers, length)
  const [basis, lost, data] = [floats(length), floats(length), floats(length + 16)]
  const random = rng(3)
  const draw = (into: F32): void => {
    for (let i = 0; i < into.length; i++) into[i] = random.normal()
  }
  const alone = { size: 1, start: () => ({}) } as unknown as Communicator
  const room = segment.allocate('uint8', form.roomBytes)
  const sumOf = (matrix: F32): F32 => {
    data.fill(0).set(matrix)
    for (const _ of form.sum(alone, 'native', room, { data, basis, lost }, kernelsFor(segment), draw));
    return data.slice(0, matrix.length)
  }
  const thin = [0, 1].map(() => [floats(rows), floats(columns)] as const)
  for (const pair of thin) pair.forEach(draw)
  const matrix = Float32Array.from({ length: rows * columns }, (_, at) =>
    thin.reduce((sum, [p, q]) => sum + p[Math.floor(at / columns)] * q[at % columns], 0),
  )
  const off = (a: F32, b: F32): number => Math.max(...a.map((value, i) => Math.abs(value - b[i])))
  expect(off(sumOf(Float32Array.of(...matrix, 7, 8, 9)), Float32Array.of(...matrix, 7, 8, 9))).toBeLessThan(1e-4)
  draw(matrix)
  const near = sumOf(matrix)
  expect(off(near, matrix)).toBeGreaterThan(0.5)
  expect(
    off(
      near.map((value, i) => value + lost[i]),
      matrix,
    ),
  ).toBeLessThan(1e-5)
})

describe('top-k', () => {
  it.each([0.01, 0.1, 0.5, 1])('keeps the largest %d by magnitude', (share) => {
    const random = rng(11)
    // There are few distinct magnitudes, so that there are many ties.
    const values = Float32Array.from(
      { length: 997 },
      (_, i) => (i % 3 === 0 ? random.integer(9) - 4 : random.uniform() - 0.5) * 10 ** (i % 5),
    )
    const kept = Math.round(share * values.length)
    const order = Array.from(values.keys()).sort((a, b) => Math.abs(values[b]) - Math.abs(values[a]) || a - b)
    const expected = new Float32Array(values.length)
    for (const i of order.slice(0, kept)) expected[i] = values[i]
    expect(through({ kind: 'top-k', share }, values)).toEqual(expected)
  })
})

it('isCodecSpec rejects invalid codecs', () => {
  expect(isCodecSpec({ kind: 'top-k', share: 0.1, error: 'residual' }, ['residual'])).toBe(true)
  expect(isCodecSpec({ kind: 'low-rank', rank: 2, basis: 'basis' }, ['basis'])).toBe(true)
  expect(isCodecSpec({ kind: 'signs', server: { error: 'residual' } }, ['residual'])).toBe(true)
  for (const wrong of [
    { kind: 'levels', bits: 3, top: 'length' },
    { kind: 'low-rank', rank: 2 },
    { kind: 'signs', server: { error: 'none' } },
  ])
    expect(isCodecSpec(wrong, ['residual'])).toBe(false)
  for (const wrong of [{ kind: 'zip' }, { kind: 'top-k' }, { kind: 'top-k', share: 2 }, { kind: 'natural', error: 'none' }, undefined])
    expect(isCodecSpec(wrong, ['residual'])).toBe(false)
})
