import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import golden from '../../../tests/golden/preparation.json' with { type: 'json' }
import * as data from '../index.ts'
import { sparseOf } from '../sparse.ts'
import { automaticPreparation, type Taken } from './automatic.ts'
import { idColumns } from './column-kinds.ts'
import { ColumnTransformer, KBinsDiscretizer, MinMaxScaler, OneHotEncoder, SimpleImputer, StandardScaler } from './index.ts'
import { tableOf } from './table.ts'

const folder = tempFolder('preparation')

type Name = keyof typeof golden.table
const rowsOf = (...names: Name[]) =>
  golden.table.age.map((_, row) => Object.fromEntries(names.map((name) => [name, golden.table[name][row]])))
const numbers = rowsOf('age', 'year', 'same')

/** Converts a dataset to lists, with null for missing values. */
function listOf({ features, rows }: data.Dataset): (number | null)[][] {
  const width = features.shape[1]
  return Array.from({ length: rows }, (_, row) =>
    Array.from(features.values.subarray(row * width, (row + 1) * width), (value) => (Number.isNaN(value) ? null : value)),
  )
}

function expectRows(set: data.Dataset, expected: readonly (readonly (number | string | null)[])[]): void {
  const got = listOf(set)
  expect(got.map((row) => row.length)).toEqual(expected.map((row) => row.length))
  got.flat().forEach((value, i) => {
    const wanted = expected.flat()[i] as number | null
    if (wanted === null) expect(value).toBeNull()
    else expect(value).toBeCloseTo(wanted, 10)
  })
}

describe('scikit-learn', () => {
  test('StandardScaler', () => {
    const scaler = new StandardScaler().fit(numbers)
    for (const [name, learned] of [
      ['mean', scaler.mean_],
      ['var', scaler.var_],
      ['scale', scaler.scale_],
    ] as const)
      for (const [at, value] of learned.entries()) expect(value).toBeCloseTo(golden.scaler[name][at], 10)
    expectRows(scaler.transform(numbers), golden.scaler.rows)
  })

  test.each(['mean', 'median', 'most_frequent', 'constant'] as const)('SimpleImputer: %s', (strategy) => {
    expectRows(new SimpleImputer({ strategy }).fitTransform(numbers), golden.imputer[strategy])
  })

  test.each([
    ['plain', {}],
    ['minFrequency', { minFrequency: 2 }],
    ['maxCategories', { maxCategories: 3, handleUnknown: 'infrequent_if_exist' }],
  ] as const)('OneHotEncoder: %s', (name, options) => {
    const encoder = new OneHotEncoder(options).fit(rowsOf('job'))
    expect(encoder.categories_).toEqual([['baker', 'clerk', 'cook', 'pilot', 'smith']])
    expectRows(encoder.transform(rowsOf('job')), golden.encoder[name].rows)
    expectRows(encoder.transform([{ job: 'pilot' }, { job: 'clown' }, { job: 'clerk' }]), golden.encoder[name].new)
  })

  test('OneHotEncoder: numbers with a missing value', () => {
    expectRows(new OneHotEncoder().fitTransform(rowsOf('code')), golden.encoder.numbers.rows)
  })

  test('ColumnTransformer', () => {
    const rows = rowsOf('age', 'year', 'same', 'job', 'code')
    const transformer = new ColumnTransformer(
      [
        ['numbers', [new SimpleImputer(), new StandardScaler()], ['year', 'age']],
        ['words', new OneHotEncoder(), 'words'],
      ],
      { remainder: 'passthrough' },
    ).fit(rows)
    expect(transformer.getFeatureNamesOut()).toEqual(golden.transformer.names)
    expectRows(transformer.transform(rows), golden.transformer.rows)
    transformer.save(join(folder, 'own', 'preparation.json'))
    expectRows(new ColumnTransformer([]).load(join(folder, 'own', 'preparation.json')).transform(rows), golden.transformer.rows)
  })
})

describe('new rows', () => {
  const people = [
    { age: 20, job: 'cook' },
    { age: 40, job: 'baker' },
  ]
  const prepare = new ColumnTransformer([
    ['numbers', new StandardScaler(), ['age']],
    ['words', new OneHotEncoder(), ['job']],
  ]).fit(people)

  test('are matched by column name and category text, regardless of positions and codes', () => {
    const other = data.fromArrays({
      features: [
        [1, 0, 30],
        [0, 5, 40],
      ],
      featureNames: ['job', 'id', 'age'],
    })
    const set = { ...other, categories: [['cook', 'pilot'], null, null] }
    expect(listOf(prepare.transform(set))).toEqual([
      [0, 0, 0],
      [1, 0, 1],
    ])
  })

  test('are rejected in one line if their columns do not match', () => {
    expect(() => prepare.transform([{ age: 'old', job: 'cook' }])).toThrow(
      "data: column age of the table contains text — expected numbers, as in training, got 'old' in row 0 (fix it, or leave the field empty)",
    )
    expect(() => prepare.transform([{ job: 'cook' }])).toThrow('data: the table lacks column age — expected age, job, got job')
    expect(() => new OneHotEncoder({ handleUnknown: 'error' }).fit(people).transform([{ age: 20, job: 'clown' }])).toThrow(
      "OneHotEncoder: column job has an unknown category — expected one of baker, cook, got 'clown'",
    )
    expect(() => new StandardScaler().fit(people)).toThrow('StandardScaler: column job contains text — expected numbers')
    expect(() => new StandardScaler().transform(people)).toThrow('StandardScaler: not fitted — call fit first')
    expect(() => new ColumnTransformer([['all', new StandardScaler(), ['agee']]]).fit(people)).toThrow('did you mean age?')
  })

  test('are converted between text and numbers to match the training columns', () => {
    const codes = new OneHotEncoder().fit([{ code: '01' }, { code: '2' }, { code: 'A' }])
    expect(listOf(codes.transform(data.fromArrays({ features: [[1], [2], [3]], featureNames: ['code'] })))).toEqual([
      [1, 0, 0],
      [0, 1, 0],
      [0, 0, 0],
    ])
    const shares = data.fromArrays({ features: [[0.1], [0.2]], featureNames: ['share'] })
    const expected = [
      [0, 1],
      [1, 0],
    ]
    const plain = [{ share: 0.2 }, { share: 0.1 }]
    expect(listOf(new OneHotEncoder().fit(shares).transform(plain))).toEqual(expected)
    expect(listOf(new OneHotEncoder().fit(plain).transform(shares))).toEqual(expected.toReversed())
  })

  test.each([new StandardScaler(), new MinMaxScaler(), new KBinsDiscretizer(), new SimpleImputer(), new OneHotEncoder()])(
    'must not be infinite, neither in fit nor in transform: $constructor.name',
    (transformer) => {
      const ages = [{ age: 1 }, { age: 2 }, { age: null }, { age: 4 }]
      const why = 'data: column age of the table contains an infinite number — expected finite numbers, got Infinity in row 4'
      expect(() => transformer.clone().fit([...ages, { age: Infinity }])).toThrow(why)
      expect(() =>
        transformer
          .clone()
          .fit(ages)
          .transform([...ages, { age: Infinity }]),
      ).toThrow(why)
    },
  )

  // Expected values: scikit-learn 1.9.1.
  test('stay missing in a column that was empty in fit, also after save and load', () => {
    const rows = [
      { a: null, b: 1 },
      { a: null, b: 3 },
    ]
    for (const scaler of [new StandardScaler(), new MinMaxScaler()]) {
      const read = scaler.clone().fromJSON(JSON.parse(JSON.stringify(scaler.fit(rows))) as never)
      for (const each of [scaler, read]) expect(listOf(each.transform([{ a: 5, b: 3 }]))).toEqual([[null, 1]])
    }
    expect(new SimpleImputer({ strategy: 'constant' }).fit(rows).getFeatureNamesOut()).toEqual(['b'])
  })

  test("options accept null like Python's None", () => {
    expect(new OneHotEncoder({ maxCategories: null, minFrequency: null } as never).fit(people).getFeatureNamesOut()).toHaveLength(4)
    expect(listOf(new StandardScaler({ withMean: null } as never).fitTransform([[1], [3]]))).toEqual([[-1], [1]])
  })

  test('match categories and columns in either Unicode form', () => {
    const [one, two] = ['caf\u00e9', 'cafe\u0301']
    const encoder = new OneHotEncoder().fit([{ [one]: one }, { [one]: two }, { [one]: 'bar' }])
    expect(encoder.categories_).toEqual([['bar', one]])
    expect(listOf(encoder.transform([{ [two]: two }, { [two]: one }]))).toEqual([
      [0, 1],
      [0, 1],
    ])
  })

  test('have missing values for inherited properties such as constructor', () => {
    const cars: Record<string, string | number>[] = [{ constructor: 'Ferrari' }, { points: 3 }]
    expect(new OneHotEncoder().fit(cars).getFeatureNamesOut()).toEqual(['constructor_Ferrari', 'constructor_nan', 'points_3', 'points_nan'])
  })

  test('are sparse if they are mostly zeros, with the same values', () => {
    const many = Array.from({ length: 40 }, (_, i) => ({ word: `w${i % 20}` }))
    const set = new OneHotEncoder().fitTransform(many)
    expect(sparseOf(set.features)?.values).toHaveLength(40)
    expect(listOf(set)).toEqual(
      listOf(new ColumnTransformer([['all', new OneHotEncoder(), 'words']], { sparseThreshold: 0 }).fitTransform(many)),
    )
  })
})

describe('automaticPreparation', () => {
  const rows = (of: (i: number) => Record<string, string | number>) => Array.from({ length: 200 }, (_, i) => of(i))

  test('drops id columns and keeps all other columns', () => {
    const table = rows((i) => ({
      row: (i * 37) % 200,
      customerId: (i * 7919 + 17) % 99_991,
      code: `c${i}`,
      people: (i * 7919 + 17) % 99_991,
      paid: 3 * ((i * 7919 + 17) % 99_991),
      year: 1800 + i,
      age: i % 60,
      share: i / 200,
      town: `t${i % 3}`,
    }))
    expect(idColumns(tableOf(table))).toEqual(['row', 'customerId', 'code'])
    expect(automaticPreparation(table).fit(table).getFeatureNamesOut()).toEqual([
      ...['people', 'paid', 'year', 'age', 'share', 'town_t0', 'town_t1', 'town_t2'],
    ])
  })

  test('scales to 0..1 for shares, and uses category codes for codes', () => {
    const table = rows((i) => ({ age: i % 7, job: `j${i % 3}` }))
    const first = (takes: Taken) => listOf(automaticPreparation(table, takes).fitTransform(table))[8]
    expect(first('shares')).toEqual([1 / 6, 0, 0, 1])
    expect(first('codes')).toEqual([1, 2])
    const gaps = [...table, { age: null, job: null }]
    const last = (takes: Taken) => listOf(automaticPreparation(gaps, takes).fitTransform(gaps)).at(-1)
    expect(last('codes')).toEqual([3, -2])
    expect(last('codes and gaps')).toEqual([null, null])
  })

  test('lets new categories join the rare ones', () => {
    const table = rows((i) => ({ word: `w${i < 150 ? i % 50 : i}` }))
    const preparation = automaticPreparation(table).fit(table)
    expect(preparation.getFeatureNamesOut()[50]).toBe('word_infrequent')
    expect(listOf(preparation.transform([{ word: 'w199' }, { word: 'new' }, { word: 'w1' }])).map((row) => row[50])).toEqual([1, 1, 0])
  })
})

test('transform parses numbers in the format of the training file, also after saving', async () => {
  const path = join(folder, 'sales.csv')
  writeFileSync(path, 'Umsatz;Quote\n1.200,5;41,2%\n800,25;8,5%\n')
  const scaler = new StandardScaler().fit(await data.readCsv(path, { target: 'none' }))
  for (const each of [scaler, new StandardScaler().fromJSON(JSON.parse(JSON.stringify(scaler)))]) {
    const read = (Umsatz: number | string, Quote: number | string): number[] => [...each.transform([{ Umsatz, Quote }]).features.values]
    expect(read('1.200', '41,2%')).toEqual(read(1200, 41.2))
    expect(read('1200.5', '8.5')).toEqual(read(1200.5, 8.5))
  }
  expect(() => scaler.transform([{ Umsaz: 1, Quote: 2 }])).toThrow(
    'lacks column Umsatz — expected Umsatz, Quote, got Umsaz, Quote (rename Umsaz to Umsatz)',
  )
})
