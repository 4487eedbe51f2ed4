import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { fromArrays } from '../../src/data/convert/from-arrays.ts'
import { changeDataset } from '../../src/data/make-dataset.ts'
import { sparseFeatures, withoutZeros } from '../../src/data/sparse.ts'
import * as estimators from '../../dist/estimators/index.js'

const { GaussianNB, LinearRegression, MultinomialNB, PCA, SGDClassifier, SGDRegressor } = estimators

interface Golden {
  x: number[][]
  targets: Record<string, number[]>
  weights: number[]
  blocks: [number, number][]
  cases: { name: string; target: string | null; afterFit: boolean; options: object; expected: Record<string, number[]> }[]
}

const { x, targets, weights, blocks, cases } = JSON.parse(
  readFileSync(new URL('../golden/partial-fit.json', import.meta.url), 'utf8'),
) as Golden
const [labels, values] = [targets['three']!, targets['values']!]
const classes = [3, 7, 11]
const near = (numbers: Iterable<number>, digits = 9) => Array.from(numbers, (number) => expect.closeTo(number, digits))

describe.each(cases)('$name $options, after fit: $afterFit', ({ name, target, afterFit, options, expected }) => {
  const make = () => new (Reflect.get(estimators, name) as typeof GaussianNB)(options)
  const y = target === null ? undefined : targets[target]!
  const hasClasses = y !== undefined && target !== 'values'

  // As in scikit-learn, the L1 penalty skips the zeros of sparse rows, so they give other weights.
  const kinds = 'penalty' in options ? ['lists'] : ['lists', 'sparse datasets with their own class numbers']

  it.each(kinds)('learns what scikit-learn learns from %s', async (kind) => {
    let model = make()
    if (afterFit) await model.fit(x, y, { fabric: 'virtual', ...(y && { sampleWeight: weights }) })
    for (const block of blocks) {
      const how = { ...(y && { sampleWeight: weights.slice(...block) }), ...(hasClasses && { classes: [...new Set(y)] }) }
      const [rows, own] = [x.slice(...block), y?.slice(...block)]
      if (kind === 'lists') await model.partialFit(rows, own, how)
      else {
        const dense = fromArrays({ features: rows, ...(own && { target: hasClasses ? own.map(String) : own }) })
        if (model.isFitted) model = make().fromBytes(model.toBytes(), 'saved')
        await model.partialFit(changeDataset(dense, { features: sparseFeatures(withoutZeros(dense.features), 4, 'block') }), how)
      }
    }
    for (const [array, numbers] of Object.entries(expected)) {
      const got = Reflect.get(model, array) as number | Float64Array
      expect(typeof got === 'number' ? [got] : [...got], array).toEqual(near(numbers))
    }
  })
})

it('shuffles the first block as fit shuffles its first epoch', async () => {
  const fitted = await new SGDRegressor({ maxIter: 1, seed: 4 }).fit(x, values, { fabric: 'virtual' })
  expect((await new SGDRegressor({ seed: 4 }).partialFit(x, values)).coef_).toEqual(fitted.coef_)
})

it('learns single rows in the order of the calls, even if the caller does not wait', async () => {
  const model = new SGDClassifier({ average: true, alpha: 0.03 })
  await Promise.all(x.map((row, i) => model.partialFit([row], [labels[i]!], { classes })))
  const whole = await new SGDClassifier({ average: true, alpha: 0.03, shuffle: false }).partialFit(x, labels, { classes })
  expect([...model.coef_]).toEqual(near(whole.coef_))
})

it('keeps the precision of timestamps in running sums, from the first row on', async () => {
  const [line, pca] = [new LinearRegression(), new PCA()]
  const rows = x.map((row, i) => [1.7e9 + i, row[0]!])
  for (const [i, row] of rows.entries()) await Promise.all([line.partialFit([row], [2 * i - row[1]!]), pca.partialFit([row])])
  expect([...line.coef_]).toEqual(near([2, -1], 6))
  expect([...pca.explainedVariance_]).toEqual(near((await new PCA().fit(rows, { fabric: 'virtual' })).explainedVariance_, 6))
})

it('gives a class without rows the probability 0', async () => {
  const model = await new GaussianNB().partialFit([[1], [2]], ['b', 'b'], { classes: ['b', 'a'] })
  expect(model.classes_).toEqual(['a', 'b'])
  expect([...model.predictProba([[0]])]).toEqual([0, 1])
})

it('rejects a bad block, and keeps what it has learned', async () => {
  const model = new MultinomialNB()
  await expect(model.partialFit(x, labels)).rejects.toThrow('add { classes }')
  const before = (await model.partialFit(x, labels, { classes })).toBytes()
  await expect(model.partialFit([x[0]!], [5])).rejects.toThrow('row 0 has an unknown class')
  await expect(model.partialFit(x, labels, { classes: [3, 7] })).rejects.toThrow('classes have changed')
  await expect(model.partialFit([[1]], [3])).rejects.toThrow('rows have 1 columns')
  await expect(model.partialFit([[1, 1, 1, -1]], [3])).rejects.toThrow('a count is negative')
  await expect(model.partialFit([[1, 1, 1, Number.NaN]], [3])).rejects.toThrow('finite numbers')
  await expect(model.partialFit(x, labels, { sampleWeight: [1] })).rejects.toThrow('expected 60 weights')
  await expect(model.partialFit(x, labels, { workers: 2 } as never)).rejects.toThrow('workers')
  expect(model.toBytes()).toEqual(before)
})

it('explains what partialFit cannot do', async () => {
  await expect(new SGDClassifier({ classWeight: 'balanced' }).partialFit(x, labels, { classes })).rejects.toThrow('cannot balance')
  const fitted = await new LinearRegression().fit(x, values, { fabric: 'virtual' })
  await expect(fitted.partialFit(x, values)).rejects.toThrow('cannot continue after fit')
  await expect(new SGDRegressor().fromBytes(fitted.toBytes(), 'saved').partialFit(x, values)).rejects.toThrow('fit it again')
})
