/** Kernels process large float32 tables. They must give the same bits as the plain loops. */
import { describe, expect, it } from 'vitest'
import { fromArrays } from '../convert/from-arrays.ts'
import { upTo } from '../../base/up-to.ts'
import { automaticPreparation } from './automatic.ts'
import { StringEncoder } from './string-encoder.ts'
import { Normalizer } from './normalizer.ts'
import { PolynomialFeatures } from './polynomial-features.ts'
import { fRegression } from './selection/select-k-best.ts'

const [rows, width] = [10_001, 7]
const tableOf = (features: Float32Array | Float64Array) => fromArrays({ features, shape: [features.length / width, width] })

describe.each([1, Number.NaN])('a large table that contains %d', (value) => {
  const features = Float32Array.from({ length: rows * width }, (_, at) => (at < width ? 0 : Math.tan(at))).with(-9, value)

  it.each([
    new Normalizer(),
    new PolynomialFeatures({ degree: 3 }),
    new PolynomialFeatures({ degree: [2, 3], includeBias: false, interactionOnly: true }),
  ])('is transformed like a few of its rows (%#)', (step) => {
    const all = step.fitTransform(tableOf(features)).features.values
    const [first, last] = [features.slice(0, 70), features.slice(-70)].map((some) => step.transform(tableOf(some)).features.values)
    expect([all.slice(0, first.length), all.slice(-last.length)]).toEqual([first, last])
  })

  it('has the scores of its copy in float64', () => {
    const target = Array.from({ length: rows }, (_, row) => Math.sin(row))
    expect(fRegression(tableOf(features), target)).toEqual(fRegression(tableOf(new Float64Array(features)), target))
  })

  it('is rejected for an infinite value', () => {
    expect(() => new Normalizer().fitTransform(tableOf(features.with(-1, Infinity)))).toThrow(/Infinity/)
  })
})

it('many texts and dates are transformed like single ones', () => {
  const table = upTo(300).map((row) => ({
    text: `${row % 2 ? 'odd' : 'even'} ${row} `.repeat(row === 1 ? 400 : 1),
    day: new Date(row * 1e9),
  }))
  const y = upTo(300).map((row) => row % 2)
  const [texts, days] = [table.map(({ text }) => ({ text })), table.map(({ day }) => ({ day }))]
  // Nine folds and nine columns each need a second round of the kernel.
  const encoder = new StringEncoder({ cv: 9 })
  const scores = encoder.fitTransform(texts, y).features.values.filter((_, at) => at % 9 === 0)
  expect(Array.from(scores, (score) => Number(score > 0))).toEqual(y)
  for (const step of [encoder, automaticPreparation(days).fit(days)]) {
    const singles = table.flatMap((row) => [...step.transform([row]).features.values])
    expect([...step.transform(table).features.values]).toEqual(singles)
  }
})
