/** The same rows get the same answers, notes and refusals from the library and from every command, as docs/predictions.md says. */
import { describe, expect, it } from 'vitest'
import {
  data,
  LogisticRegression,
  load,
  nn,
  optim,
  Pipeline,
  RandomForestClassifier,
  DecisionTreeRegressor,
  Ridge,
  train,
  VotingClassifier,
} from '../../dist/index.js'
import { slow, slowExcept } from '../slow.ts'
import { command, entrancesOf, type Outcome, plain, type Row, rowFiles } from './entrances.ts'

const { at, csv, json, jsonLines, made, saved } = rowFiles('entrances')

const customers = Array.from({ length: 120 }, (_, n) => ({
  age: 20.1 + ((n * 7) % 41),
  region: ['north', 'south', 'süd'][n % 3],
  code: ['007', '12', 'A', '1.0'][n % 4],
  member: n % 5 < 2,
  since: `${10 + ((n * 5) % 17)}/0${1 + (n % 9)}/2024`,
  stays: ((n * 7) % 41) + 9 * (n % 3) + ((n * 11) % 13) > 35 ? 'yes' : 'no',
}))
const trained = csv(customers, 'customers.csv')
const table = await data.readFile(trained, { target: 'stays', categorical: ['code'] })
const how = { fabric: 'virtual', workers: 1 } as const
const pipeline = () => new Pipeline(['auto', new LogisticRegression()])

async function bareNetwork(): Promise<string> {
  const learning = { optimizer: optim.sgd({ learningRate: 1e-12 }), until: { steps: 2 }, globalBatchSize: 8 }
  const { model } = await train({ data: table, model: (columns, outputs) => nn.mlp([columns, outputs]), ...learning, ...how })
  return saved('bare.onnx', model)
}

const good = { age: 33.3, region: 'south', code: '007', member: true, since: '03/04/2024' }
const { age, ...ageless } = good

/** Other ways to write `good`. */
const equivalent: [string, unknown][] = [
  ['another letter case', { ...ageless, Age: age }],
  ['another order', { ...ageless, age }],
  ['other keys', { ...good, tags: ['a'], big: 1e300 }],
  ['a list', Object.values(good)],
  ['a number as a text', { ...good, age: ' 33.3' }],
  ['a decimal comma', { ...good, age: '33,3' }],
  ['a category with spaces', { ...good, region: 'south ' }],
  ['a code that has lost its zeros', { ...good, code: 7 }],
  ['a boolean of Python', { ...good, member: 'True' }],
  ['a boolean as a number', { ...good, member: 1 }],
  ['an ISO date', { ...good, since: '2024-04-03' }],
]

const bad: [string, unknown, RegExp][] = [
  ['a huge number', { ...good, age: 1e300 }, /expected finite numbers.*, got .* in row 1/],
  ['a text for a number', { ...good, age: 'old' }, /column age .* got 'old' in row 1/],
  ['a list as a value', { ...good, age: [1] }, /column age cannot be used — .*, got \[1\] in row 1/],
  ['an object as a value', { ...good, age: { years: 1 } }, /column age cannot be used/],
  ['an impossible date', { ...good, since: '31/31/2024' }, /column since .* in row 1/],
  ['a timestamp for a date', { ...good, since: 1712102400000 }, /column since .* has the wrong type .* in row 1/],
  ['a day of Excel', { ...good, since: 45385 }, /column since .* has the wrong type/],
  ['a misspelled key', { ...ageless, aeg: age }, /row 1 lacks column age .*rename aeg to age/],
  ['unknown keys', { other: 1 }, /row 1 has no known column/],
  ['no keys', {}, /row 1 has no known column/],
  ['a short list', [23, 'north'], /row 1 has the wrong number of columns/],
  ['null', null, /row 1 cannot be read/],
]

describe.each<[string, string, () => Promise<string>]>([
  [
    'a pipeline',
    'gaps new drift explain',
    () => made('fit', 'fit', trained, '--estimator', 'logistic-regression', '--categorical', 'code'),
  ],
  ['a network', 'gaps new drift explain', () => made('run', 'run', '--data', trained, '--steps', '5', '--categorical', 'code')],
  ['the model of a stream', 'gaps new', () => made('stream', 'stream', trained, '--categorical', 'code')],
  ['a pipeline as ONNX', 'gaps new', async () => saved('pipeline.onnx', await pipeline().fit(table, how))],
  [
    'an ensemble',
    'gaps new',
    async () => saved('votes.safetensors', await new VotingClassifier({ estimators: [['a', pipeline()]], voting: 'soft' }).fit(table, how)),
  ],
  [
    'a forest without preprocessing',
    'gaps new explain',
    async () => saved('forest.safetensors', await new RandomForestClassifier({ nEstimators: 5 }).fit(table, how)),
  ],
  ['a network without preprocessing', '', bareNetwork],
])('%s', slowExcept(0), (_, abilities, make) => {
  const { library, served, predicted, run } = entrancesOf(make)

  async function agreed(rows: readonly unknown[]): Promise<Outcome> {
    const expected = await library(rows)
    expect(await served(rows), 'serve').toEqual(expected)
    expect(await predicted(json(rows)), 'JSON').toEqual(expected)
    if (!Array.isArray(rows[0])) expect(await predicted(jsonLines(rows)), 'JSON Lines').toEqual(expected)
    return expected
  }

  /** Gives each row its own prediction as its target, so the accuracy shows whether `evaluate` predicts the same. */
  async function expectJudged(rows: readonly Row[], { answers, notes, error }: Outcome): Promise<void> {
    const found = (answers ?? rows.map(() => ({ prediction: 'yes' }))) as { prediction: string; probability: number }[]
    const file = jsonLines(rows.map((row, n) => ({ ...row, stays: found[n]!.prediction })))
    const evaluated = await run('evaluate', file, '--target', 'stays', '--out', at('scores.html'))
    const explained = abilities.includes('explain') && (await run('explain', file, '--background', trained, '--class', 'yes'))
    for (const result of explained ? [evaluated, explained] : [evaluated])
      expect(result.error ? plain(result.error.message) : (result.notes ?? [])).toEqual(error ?? notes)
    if (error) return
    expect(evaluated.accuracy).toBe(1)
    const shares = found.map(({ prediction, probability }) => (prediction === 'yes' ? probability : 1 - probability))
    if (explained) expect(explained.explanations).toMatchObject(shares.map((share) => ({ probability: expect.closeTo(share, 6) })))
  }

  it('predicts its training rows without a note, in every format', async () => {
    const expected = await agreed(customers)
    expect(expected).toMatchObject({ answers: { length: 120 }, notes: [] })
    expect(await predicted(trained)).toEqual(expected)
    for (const copy of [at('copy.parquet'), at('copy.xlsx')]) {
      await run('predict', trained, '--keep-all', '-o', copy)
      expect(await predicted(copy), copy).toEqual(expected)
    }
  })

  it.each(equivalent)('reads %s, alone and beside a clean row', async (_name, row) => {
    const [answer] = (await library([good])).answers!
    expect(await agreed([row])).toEqual({ answers: [answer], notes: [] })
    expect(await agreed([good, row])).toEqual({ answers: [answer, answer], notes: [] })
    if (!Array.isArray(row)) expect(await predicted(csv([row as Row])), 'CSV').toEqual({ answers: [answer], notes: [] })
  })

  it.each(bad)('refuses %s', async (_name, row, error) => {
    const outcome = await agreed([good, row])
    expect(outcome.error).toMatch(error)
    if (Object.hasOwn(row ?? {}, 'age')) await expectJudged([good, row as Row], outcome)
  })

  it('refuses an absent key if training had no gaps there, and otherwise reads it as null', async () => {
    const rows = [
      { ...good, page: 1 },
      { ...ageless, page: 2 },
      { ...ageless, AGE: 55 },
    ]
    const outcome = await agreed(rows)
    if (outcome.error?.includes('is absent')) return void expect(outcome.error).toContain('write age: null')
    for (const gap of [null, '', 'NA'])
      expect((await agreed([good, { ...good, age: gap }, { ...good, age: 55 }])).answers).toEqual(outcome.answers)
    if (abilities.includes('gaps')) expect(outcome.notes).toEqual([expect.stringContaining('1 of 3 rows lacks age')])
    else expect(outcome.error).toContain('got NaN in row 1, column 0 (age)')
    await expectJudged(rows, outcome)
  })

  it('refuses a file without a whole column', async () => {
    expect(await served([ageless])).toEqual(await library([ageless]))
    for (const file of [json, jsonLines, csv])
      expect((await predicted(file([ageless]))).error).toMatch(/lacks column age|column age is absent/)
  })

  it('names a new category and a number far outside the training range', async () => {
    const rows = [good, { ...good, region: ' moon', age: 6700 }]
    const outcome = await agreed(rows)
    await expectJudged(rows, outcome)
    if (!abilities.includes('new')) return expect(outcome.error).toContain("got 'moon' in row 1")
    const notes = [/^1 of 2 rows .* region has the new category 'moon'$/, ...(abilities.includes('drift') ? [/age is far outside/] : [])]
    expect(outcome.notes).toEqual(notes.map((note) => expect.stringMatching(note)))
    expect(await predicted(csv(rows))).toEqual(outcome)
  })

  it('treats many blocks as one input', async () => {
    const many = Array<Row>(4200).fill(good)
    expect((await agreed([{ ...good, age: '1,200' }, ...many, { ...good, age: '2,5' }])).error).toContain("'2,5' in row 4201")
    const rows = [...many, { ...good, since: '04/25/2024' }]
    expect((await agreed(rows)).error).toContain("'04/25/2024' in row 4200")
    expect((await predicted(csv(rows))).error).toContain("'04/25/2024'")
  })
})

describe('a model whose training columns had no names', slow, () => {
  const fitted = () =>
    new Pipeline(['auto', new Ridge()]).fit(
      customers.map((row, n) => [row.age, n % 7]),
      customers.map((row) => row.age),
      how,
    )
  const { library, served, predicted } = entrancesOf(async () => saved('unnamed.safetensors', await fitted()))

  it('finds x0 and x1 in any order and letter case', async () => {
    const rows = [
      { x0: 30, x1: 5 },
      { X1: 5, X0: 30 },
    ]
    const expected = await library(rows.map(() => [30, 5]))
    expect([await library(rows), await served(rows), await predicted(json(rows))]).toEqual([expected, expected, expected])
  })

  it('reads other keys in their first order, with a note', async () => {
    const rows = [...Array(1024).fill({ a: 30, b: 5 }), { b: 5, a: 30 }]
    const expected = { ...(await library(rows.map(() => [30, 5]))), notes: [expect.stringContaining('in the order a, b')] }
    expect([await library(rows), await served(rows)]).toEqual([expected, expected])
  })
})

it('an estimator without preprocessing reads a file with names, with codes or with other names', async () => {
  const rows = customers.map((row, n) => ({ age: row.age, region: row.region, y: row.age + 10 * (n % 3) }))
  const model = await new DecisionTreeRegressor().fit(data.fromRecords(rows, { target: 'y' }), how)
  const { prediction } = (await model.predictRows({ age: 30, region: 'south' }))[0]!
  for (const row of [
    { region: 'south', age: 30 },
    { age: 30, region: 1 },
    { age: 30, other: 1 },
  ])
    expect((await command('predict', saved('tree.safetensors', model), csv([row]))).predictions).toEqual([{ values: [prediction] }])
})

it.each([
  ['1.5', '1,250', '1,5', 1250],
  ['1,5', '1,250', '1.10', 1.25],
])('after training with %s, an unused column or a category does not change %s in CSV', async (usual, weight, other, value) => {
  const rows = customers.map((_, n) => ({ weight: `${n}${usual}`, version: n % 2 ? other : 'new', price: 10 * n }))
  const model = await new Pipeline(['auto', new Ridge()]).fit(
    await data.readFile(csv(rows), { decimal: usual[1] as '.', categorical: ['version'] }),
    how,
  )
  for (const more of [{ version: 'new', unused: other }, { version: other }]) {
    const [{ prediction }] = await model.predictRows({ weight: value, ...more }, { onNote() {} })
    const { predictions } = await command('predict', saved('weights.safetensors', model), csv([{ weight, ...more }]))
    expect(predictions).toEqual([{ values: [prediction] }])
  }
})

it('--missing-values also marks a known category in JSON', async () => {
  const model = saved('marked.safetensors', await pipeline().fit(table, how))
  const { predictions } = await command('predict', model, json([good, { ...good, region: null }]), '--missing-values', 'south')
  expect(predictions[0]).toEqual(predictions[1])
})

describe('a forecaster', slow, () => {
  const days = Array.from({ length: 70 }, (_, n) => ({
    shop: '007',
    day: new Date(Date.UTC(2026, 0, 1 + n)).toISOString().slice(0, 10),
    units: (n % 7) + n / 8,
  }))
  const flags = ['--time', 'day', '--by', 'shop', '--categorical', 'shop', '--horizon', '3', '--trials', '1']
  const { library, served, predicted, run } = entrancesOf(() => made('forecast', 'fit', csv(days.slice(0, 60), 'days.csv'), ...flags))
  const newer = days.slice(60, -1)
  const { shop, day, units } = days.at(-1)!

  it.each<[string, Row, RegExp]>([
    ['a clean row', { shop, day, units }, /^$/],
    ['another letter case', { Shop: shop, DAY: day, Units: units }, /^$/],
    ['an absent key', { shop, day }, /1 of 10 rows lacks units/],
    ['no value', { shop, day, units: null }, /1 row/],
    ['a new series', { shop: 'moon', day, units }, /new to the model: moon/],
    ['a list as a value', { shop, day, units: [1] }, /column units cannot be used .* in row 9/],
  ])('treats %s alike', async (_, row, said) => {
    const rows = [...newer, row]
    const expected = await library(rows)
    expect(expected.error ?? expected.notes!.join()).toMatch(said)
    expect([await served(rows), await predicted(jsonLines(rows))]).toEqual([expected, expected])
    const { error, notes = [] } = await run('evaluate', jsonLines(rows), '--out', at('forecast.html'))
    expect(error ? plain(error.message) : notes).toEqual(expected.error ?? expected.notes)
  })

  it('leaves out the only row if it has no value', async () => {
    const expected = await library([{ shop, day, units: null }])
    expect(expected.answers).toEqual((await library([])).answers)
    expect([await served([{ shop, day, units: null }]), await predicted(csv([{ shop, day, units: '' }]))]).toEqual([expected, expected])
  })

  it('reads CSV with names in another letter case, and needs no rows', async () => {
    expect(await predicted(csv(newer.map((row) => ({ SHOP: row.shop, Day: row.day, Units: row.units }))))).toEqual(await library(newer))
    expect(await served([])).toEqual(await library([]))
    expect((await library([])).answers).toHaveLength(3)
  })
})

describe('a forecaster with a known column, whose rows may lack the target', slow, () => {
  const days = Array.from({ length: 62 }, (_, n) => ({
    day: new Date(Date.UTC(2026, 0, 1 + n)).toISOString().slice(0, 10),
    price: 1 + (n % 3),
    units: (n % 7) + n / 8,
  }))
  const flags = ['--time', 'day', '--known', 'price', '--horizon', '2', '--trials', '1']
  const { library, predicted } = entrancesOf(() => made('known', 'fit', csv(days.slice(0, 60), 'prices.csv'), ...flags))

  it.each([
    ['unit', /row 0 lacks column units .*rename unit to units/],
    ['comment', /^$/],
  ])('treats a column %s in CSV like a key', async (name, error) => {
    const rows = days.slice(60).map(({ units, ...others }) => ({ ...others, [name]: units }))
    const expected = await library(rows)
    expect(expected.error ?? '').toMatch(error)
    expect(await predicted(csv(rows))).toEqual(expected)
  })

  it('says that it has averaged two prices for one day', async () => {
    const rows = [60, 61, 61].map((n, price) => ({ day: days[n]!.day, price }))
    const expected = await library(rows)
    expect(expected.notes).toContainEqual(expect.stringContaining('averaged 1 row with others of the same time'))
    expect(await predicted(csv(rows))).toEqual(expected)
  })
})

/** A pretrained model chooses its own batches, and only the commands give the probability of an action. */
function roughly({ answers, ...others }: Outcome): Outcome {
  const near = ({ prediction, probability }: Row) => ({
    prediction,
    probability: probability ? expect.closeTo(probability as number, 5) : expect.any(Number),
  })
  return { ...others, ...(answers && { answers: (answers as Row[]).map(near) }) }
}

describe('a model of texts', slow, () => {
  const { library, served, predicted } = entrancesOf(() => 'tests/released/0.3.0/fine-tuned')

  it.each<[Row, string | undefined, RegExp]>([
    [{ Text: 'a dull film' }, 'a dull film', /^$/],
    [{ text: 1984 }, '1984', /^$/],
    [{ text: null }, '', /^$/],
    [{ id: 2 }, '', /1 of 2 rows lacks text/],
    [{ text: ['a'] }, undefined, /expected a text, got \["a"\] in row 1/],
  ])('reads %j as %j', async (row, text, said) => {
    const rows = [{ text: 'a quiet film' }, row]
    const expected = await library(rows)
    expect(expected.error ?? expected.notes!.join()).toMatch(said)
    if (text !== undefined) expect(expected.answers).toEqual((await library(['a quiet film', text])).answers)
    expect([await served(rows), await predicted(jsonLines(rows))]).toEqual([roughly(expected), roughly(expected)])
  })
})

describe('a policy, whose rows are numbers', slow, () => {
  const { library, served, predicted } = entrancesOf(async () =>
    saved('policy.onnx', await load('tests/released/0.3.0/policy', { kind: 'policy' })),
  )

  it.each<[unknown[], RegExp]>([
    [[0, 0, -0.1, -0.5], /^1,0$/],
    [[false, '0', -0.1, ' -0.5'], /^1,0$/],
    [[0, 0, 0.1], /row 1 does not fit .* got a list of 3/],
    [[0, 0, 0.1, null], /got NaN in row 1, column 3/],
    [[0, 0, 0.1, 'left'], /got "left" in row 1, column 3/],
    [[0, 0, 0.1, 1e300], /got 1e\+300 in row 1, column 3/],
  ])('treats %j alike', async (row, said) => {
    const rows = [[0, 0, 0.1, 0.5], row]
    const expected = await library(rows)
    expect(expected.error ?? (expected.answers as Row[]).map(({ prediction }) => prediction).join()).toMatch(said)
    expect([await served(rows), await predicted(json(rows))]).toEqual([roughly(expected), roughly(expected)])
  })
})
