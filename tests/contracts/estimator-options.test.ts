/** Each option of each estimator and transformer changes the result, or is rejected. So do the options of `fit` and `score`. */
import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { type Dataset, OneHotEncoder, TargetEncoder, TuttiError } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { type Model, modelNames, modelOf } from '../estimators/exported-models.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import { slowUnless } from '../slow.ts'
import { entries, type Input, testedElsewhere } from './estimator-cases.ts'
import { expectOptionsMatter, type Options } from './option-contract.ts'

const random = rng(1)
const table = (width: number): number[][] =>
  Array.from({ length: 90 }, () =>
    Array.from({ length: width }, (_, j) => (j === 0 ? random.integer(5) : Math.fround(4 * random.uniform()))),
  )
const [x, fresh] = [table(4), table(4)]
const values = x.map(([a, b, c]) => 6 + 2 * (a % 2) + b - c + random.normal())
const classes = values.map((value) => Number(value > 7.5))
const rounded = (rows: number[][]) => rows.map((row) => row.map(Math.round))

/** The training rows, their target, and the rows to predict (default: the same). */
const inputs: Record<Input, { x: unknown[]; y?: unknown[]; fresh?: unknown[] }> = {
  classes: { x, y: classes, fresh },
  values: { x, y: values, fresh },
  nothing: { x, fresh },
  wide: { x: table(30), y: classes },
  shops: { x: rounded(x), y: values.map((value) => Number(value > 5) + Number(value > 8)), fresh: rounded(fresh) },
  fewLabels: { x, y: classes.map((label, row) => (row < 30 ? label : -1)), fresh },
  ratings: { x: x.map((_, row) => [row % 10, row % 11]), y: values },
  baskets: { x: x.map((row) => ['tea', 'milk', 'jam', 'rice'].filter((_, j) => row[j] > 1)) },
  gaps: { x: x.map((row, at) => row.with(at % 4, Number.NaN)) },
  words: {
    x: ['a', 'a', 'a', 'b', 'b', 'c', null].map((job, row) => ({ job, floor: row % 2 })),
    fresh: ['a', 'b', 'c', 'new', null].map((job) => ({ job, floor: 1 })),
  },
  names: {
    x: Array.from({ length: 40 }, (_, row) => `shop ${row ? row % 7 : 7}`),
    y: Array.from({ length: 40 }, (_, row) => (row < 30 ? row % 7 : row) % 3),
  },
  texts: { x: ['The cat saw the cat', 'the dog ran', 'a Dog saw the bird'] },
}

async function fitted(name: string, options: Options, how?: Options): Promise<Model> {
  const { input, base } = entries[name]
  const first = name === 'ColumnTransformer' ? [[['jobs', new OneHotEncoder(), ['job']]]] : []
  const model = modelOf(name, ...first, { ...base, ...options })
  await model.fit(inputs[input].x, /PCA|SVD/.test(name) ? undefined : inputs[input].y, how)
  return model
}

/** Everything that the model answers. Some methods and attributes need an option, and are left out without it. */
async function answersOf(name: string, options: Options, how?: Options): Promise<unknown[]> {
  const model = await fitted(name, options, how)
  const { x, fresh = x } = inputs[entries[name].input]
  const answers: unknown[] = []
  for (const member of ['predict', 'predictProba', 'decisionFunction', 'scoreSamples', 'transform', 'oobScore_', 'rules_', 'ranking_'])
    try {
      const found = model[member]
      const answer = typeof found === 'function' ? await found.call(model, fresh) : found
      const { features } = (answer ?? {}) as Partial<Dataset>
      answers.push(features ? [features.values, 'sparse' in features] : answer)
    } catch (error) {
      if (!(error instanceof TuttiError)) throw error
    }
  if (model instanceof TargetEncoder) answers.push(model.fitTransform(x as string[], inputs.names.y as number[]).features.values)
  return answers
}

/** The options of rows that neither change the result, nor are named in an error or a warning. */
async function ignoredBy(call: (how: Options) => Promise<unknown>, rows: unknown[]): Promise<string[]> {
  const plain = await withWarnings(() => call({}))
  const ignored: string[] = []
  for (const name of ['sampleWeight', 'groups']) {
    const { result, warnings } = await withWarnings(() =>
      call({ [name]: rows.map((_, row) => 1 + (row % 4) ** 2) }).catch((error) => error),
    )
    const isNamed = [...warnings, result instanceof TuttiError ? result.message : ''].some((text) => /weight|groups/i.test(text))
    if (!isNamed && (result instanceof Error || isDeepStrictEqual(result, plain.result))) ignored.push(name)
  }
  return ignored
}

it('has an entry for every exported class with fit', () => {
  expect([...Object.keys(entries), ...testedElsewhere].sort()).toEqual(modelNames.toSorted())
})

for (const [name, { input, cases }] of Object.entries(entries))
  describe(name, slowUnless(/^(KMeans|Dummy|SimpleImputer)/.test(name)), () => {
    it('uses each option', async () => {
      await withWarnings(() => expectOptionsMatter({ result: (options) => answersOf(name, options), cases }))
    })

    it('rejects a meaningless value of each option', async () => {
      const accepted: string[] = []
      for (const [option, each] of Object.entries(cases)) {
        const { result } = await withWarnings(() => fitted(name, { ...each.with, [option]: 'nonsense' }).catch((error) => error))
        if (!(result instanceof TuttiError)) accepted.push(option)
      }
      expect(accepted).toEqual([])
    })

    it('does not ignore sampleWeight or groups', async () => {
      const { x, y, fresh = x } = inputs[input]
      expect(await ignoredBy((how) => answersOf(name, {}, how), x), 'fit').toEqual([])
      const { result: model } = await withWarnings(() => fitted(name, {}))
      if ('score' in model) expect(await ignoredBy(async (how) => model.score(fresh, y, how), x), 'score').toEqual([])
    })
  })
