import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import golden from '../../../tests/golden/more-preparation.json' with { type: 'json' }
import { byGraph, type Expected, expectRows } from '../../../tests/prepared-rows.ts'
import { slow, slowExcept } from '../../../tests/slow.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import { fromArrays } from '../convert/from-arrays.ts'
import { changeDataset } from '../make-dataset.ts'
import { isSparse, sparseFeatures, withoutZeros } from '../sparse.ts'
import { take } from '../rows/take.ts'
import { transformerFrom } from './column-transformer.ts'
import * as exported from './index.ts'

const all = { ...exported }
const { ColumnTransformer, CountVectorizer, KNNImputer, LabelEncoder, Normalizer, OneHotEncoder, OrdinalEncoder } = all
const { PolynomialFeatures, RobustScaler, SelectKBest, SimpleImputer, StandardScaler } = all

const dense = (rows: Expected, target?: readonly number[]): Dataset =>
  fromArrays({
    features: Float64Array.from(rows.flat(), (value) => Number(value ?? Number.NaN)),
    shape: [rows.length, rows[0].length],
    ...(target && { target: Float64Array.from(target) }),
  })
const sparse = (rows: Dataset): Dataset =>
  changeDataset(rows, { features: sparseFeatures(withoutZeros(rows.features), rows.features.shape[1], 'rows') })
/** The same rows, read in blocks of four like rows on the disk. */
function inBlocks(rows: Dataset): Dataset {
  const { dtype, shape } = rows.features
  const read = (start: number, end: number) =>
    take(
      rows,
      Int32Array.from({ length: end - start }, (_, i) => start + i),
    ).features
  return changeDataset(rows, { features: lazyTensor({ dtype, shape, blockRows: 4, isSparse: isSparse(rows.features), read }) })
}
const forms = [(rows: Dataset) => rows, sparse, inBlocks, (rows: Dataset) => inBlocks(sparse(rows))]
const reloaded = (transformer: exported.Transformer) => transformerFrom(JSON.parse(JSON.stringify(transformer)) as never)

describe('scikit-learn', () => {
  it.each(golden.cases)(
    '$kind $options matches for all forms of rows, loaded and as ONNX',
    slowExcept(0, 11, 12, 19, 24, 28),
    async (each) => {
      const { fit, others } = golden.tables[each.table as 'gaps']
      const transformer = new all[each.kind as 'Normalizer'](each.options as object).fit(fit)
      expectRows(transformer.transform(others), each.rows)
      expectRows(reloaded(transformer).transform(others), each.rows)
      if (each.table === 'texts') expect(transformer.clone().fitTransform(fit).hash).toBe(transformer.transform(fit).hash)
      if (each.names) expect(transformer.getFeatureNamesOut()).toEqual(each.names)
      if (each.inverse) expectRows(reloaded(transformer).inverseTransform(transformer.transform(others)), each.inverse)
      for (const form of each.table === 'texts' ? [] : forms)
        expectRows(
          transformer
            .clone()
            .fit(form(dense(fit)))
            .transform(form(dense(others))),
          each.rows,
        )
      const graph = byGraph(
        transformer,
        others.map((row) => [row].flat()),
      )
      if (each.kind === 'KNNImputer') await expect(graph).rejects.toThrow('KNNImputer: cannot be written as ONNX')
      else expectRows(await graph, each.rows, each.kind === 'PolynomialFeatures' ? 2 : 5)
    },
  )

  const { selection } = golden
  it.each(selection.scores)(
    'SelectKBest with $name matches on $table',
    slowExcept(0, 3, 4, 6),
    async ({ name, table, scores, pvalues, kept }) => {
      const [x, y] = [selection[table as 'counts'], name.endsWith('Regression') ? selection.values : selection.labels]
      const scoreFunc = all[name as 'chi2']
      const rows = table === 'counts' ? sparse(dense(x, y)) : dense(x, y)
      const expected = x.map((row) => kept.map((at) => row[at]))
      for (const form of [rows, inBlocks(rows)]) {
        const selector = new SelectKBest({ scoreFunc, k: 3 }).fit(form)
        expectRows(dense([selector.scores_]), [scores], 8)
        if (pvalues) expectRows(dense([selector.pvalues_!.map(Math.log)]), [pvalues.map((p) => p && Math.log(p))], 8)
        expect(selector.getSupport({ indices: true })).toEqual(kept)
        expect(selector.getSupport()).toEqual(scores.map((_, at) => kept.includes(at)))
        expect(selector.getFeatureNamesOut()).toEqual(kept.map((at) => `x${at}`))
        expect(lazyOf(form.features) === undefined).toBe(form === rows)
        expectRows(reloaded(selector).transform(form), expected)
        if (form === rows) expectRows(await byGraph(selector, x), expected, 5)
      }
      if (table === 'numbers') expectRows(dense([scoreFunc(x, y).scores]), [scores], 8)
    },
  )
})

describe('steps that combine columns', () => {
  const { numbers, labels } = golden.selection
  const table = numbers.map(([a, b, c], row) => ({ a, b: row % 7 === 0 ? null : b, c, job: ['cook', 'clerk', 'pilot'][row % 3] }))

  it.each([
    [
      [new SimpleImputer(), new PolynomialFeatures(), new RobustScaler(), new SelectKBest({ k: 4 }), new Normalizer()],
      ['a', 'b', 'c'],
    ],
    [[new OneHotEncoder(), new SelectKBest({ k: 2, scoreFunc: 'chi2' }), new PolynomialFeatures(), new StandardScaler()], ['job']],
    [[new CountVectorizer(), new Normalizer({ norm: 'l1' })], ['job']],
  ])('give the same result in a ColumnTransformer as one after the other: %#', (steps, columns) => {
    const own = table.map((row) => Object.fromEntries(Object.entries(row).filter(([name]) => columns.includes(name))))
    const chained = steps.reduce<exported.TableRows>((rows, step) => step.clone().fitTransform(rows, labels), own) as Dataset
    const width = chained.featureNames!.length
    const expected = table.map(({ c }, row) => [...chained.features.values.subarray(row * width, (row + 1) * width), c])
    for (const sparseThreshold of [0, 2]) {
      const parts = [['steps', steps, columns] as const, ['kept', 'passthrough', ['c']] as const]
      const transformer = new ColumnTransformer(parts, { sparseThreshold }).fit(table, labels)
      expect(transformer.getFeatureNamesOut()).toEqual([...chained.featureNames!, 'c'])
      expectRows(reloaded(transformer).transform(table), expected)
      expect(isSparse(transformer.transform(table).features)).toBe(sparseThreshold > 0)
    }
  })

  it.each([{ degree: 3 }, { degree: [2, 4], interactionOnly: true, includeBias: false }] as const)(
    'PolynomialFeatures %j gives the same for sparse and dense rows',
    (options) => {
      const { counts } = golden.selection
      for (const rows of [
        dense(counts),
        dense([
          [0, null, 2],
          [1, 0, 0],
        ]),
      ]) {
        const expander = new PolynomialFeatures(options).fit(rows)
        const { features } = expander.transform(sparse(rows))
        expect(isSparse(features)).toBe(rows.rows === counts.length)
        expect(features.values).toEqual(expander.transform(rows).features.values)
      }
    },
  )

  it.each([new Normalizer(), new PolynomialFeatures({ degree: [2, 3] })])('give the same for many sparse and dense rows: %#', (step) => {
    const features = new Float32Array(4 * 25_001).map((_, at) => (at % 23 < 6 ? 0 : 1 + Math.sin(at)))
    const rows = fromArrays({ features, rowShape: [4] })
    const [expected, got] = [rows, sparse(rows)].map((form) => step.fitTransform(form).features.values)
    expect(expected.findIndex((value, at) => value !== got[at])).toBe(-1)
  })

  it('match columns by name', () => {
    const expander = new PolynomialFeatures({ includeBias: false }).fit([{ a: 1, b: 2 }])
    const swapped = fromArrays({ features: [[3, 2]], featureNames: ['b', 'a'] })
    expectRows(expander.transform(swapped), [[2, 3, 4, 6, 9]])
    expect(expander.powers_.join(' ')).toBe('1,0 0,1 2,0 1,1 0,2')
  })

  it('never make wide sparse rows dense', slow, () => {
    const [rows, width] = [100_000, 50_000]
    const starts = Int32Array.from({ length: rows + 1 }, (_, row) => row)
    const stored = { starts, columns: starts.slice(1).map((row) => row % width), values: new Float32Array(rows).fill(2) }
    const wide = changeDataset(dense([[0]]), { features: sparseFeatures(stored, width, 'wide') })
    const normalized = new Normalizer().fitTransform(wide)
    const { features } = new SelectKBest({ scoreFunc: 'chi2', k: 20_000 }).fitTransform(
      normalized,
      starts.slice(1).map((row) => row % 2),
    )
    expect([isSparse(features), features.shape]).toEqual([true, [rows, 20_000]])
  })

  it.each(['fClassif', 'fRegression', 'chi2', 'mutualInfoClassif'] as const)('%s skips the missing values of a column', (name) => {
    const isPresent = (_: unknown, row: number): boolean => row % 5 !== 0
    const withGaps = numbers.map(([value], row) => [isPresent(value, row) ? value : null])
    const [expected] = all[name](withGaps.filter(isPresent), labels.filter(isPresent)).scores
    expect(all[name](withGaps, labels).scores[0]).toBeCloseTo(expected, 8)
  })

  it('Normalizer ignores missing values, also as ONNX', async () => {
    const normalizer = new Normalizer().fit([[3, null, 4]])
    expectRows(normalizer.transform([[3, null, 4]]), [[0.6, null, 0.8]])
    expectRows(await byGraph(normalizer, [[3, null, 4]]), [[0.6, null, 0.8]], 5)
  })

  const withGaps = (rows: number, width: number): Dataset =>
    fromArrays({ features: new Float32Array(rows * width).map((_, at) => (at % 3 === 0 ? Number.NaN : at)), shape: [rows, width] })
  it.each<[string, () => unknown]>([
    ['PolynomialFeatures: there are too many products', () => new PolynomialFeatures({ degree: 9 }).fit(withGaps(1, 100))],
    ['PolynomialFeatures: no product is left', () => new PolynomialFeatures({ degree: 0, includeBias: false }).fit([[1]])],
    ['PolynomialFeatures: degree cannot be used', () => new PolynomialFeatures({ degree: [3, 2] })],
    [
      'KNNImputer: the table is too large — expected at most 4194304 values',
      () => new KNNImputer().fit(fromArrays({ features: new Float32Array(2 ** 23), rowShape: [2] })),
    ],
    ['KNNImputer: the table is too large — expected at most 100000 rows', () => new KNNImputer().fit(withGaps(250_000, 4))],
    ['KNNImputer: all values are missing', () => new KNNImputer().fit([[null]])],
    ['Normalizer: column job contains text', () => new Normalizer().fit(table)],
    [
      'column x1 of arrays contains an infinite number',
      () => new Normalizer().fitTransform(sparse(dense([[0, Number.POSITIVE_INFINITY]]))),
    ],
    ['has the wrong number of columns', () => new Normalizer().fit([[1, 2]]).transform(dense([[1]]))],
    ['RobustScaler: quantileRange cannot be used', () => new RobustScaler({ quantileRange: [0, 50], unitVariance: true })],
    ['fClassif: the target is missing', () => new SelectKBest().fit(numbers)],
    ['fClassif: the target has the wrong length', () => new SelectKBest().fit(numbers, [1, 2])],
    ['fClassif: the target has too few classes', () => all.fClassif([[1], [2]], ['a', 'a'])],
    ['fClassif: the target is not a list of classes', () => all.fClassif([[1], [2]], [0.5, 1])],
    ['fRegression: the target is not a regression target', () => all.fRegression([[1], [2]], ['a', 'b'])],
    ['chi2: column x0 has a negative value', () => all.chi2([[1], [-2]], [0, 1])],
    ['SelectKBest: scoreFunc cannot be used', () => new SelectKBest({ scoreFunc: () => ({ scores: [] }) })],
    ['Normalizer has no inverseTransform', () => new Normalizer().fit([[1]]).inverseTransform([1])],
    ['StandardScaler: wrong number of values', () => new StandardScaler().fit([[1, 2]]).inverseTransform([1, 2, 3])],
    ['LabelEncoder: y is not a list of classes', () => new LabelEncoder().fit(['a', 1])],
    ['LabelEncoder: unknown class — expected one of a, got "b" in row 0', () => new LabelEncoder().fit(['a']).transform(['b'])],
    ['LabelEncoder: unknown class — expected 0 to 0, got 1', () => new LabelEncoder().fit(['a']).inverseTransform([1])],
  ])('report: %s', (message, run) => {
    expect(run).toThrow(message)
  })
})

describe('inverseTransform', () => {
  it('takes the predictions of a model as a flat array', () => {
    const scaler = new StandardScaler().fit([[10], [30]])
    expectRows(scaler.inverseTransform(Float32Array.of(-1, 0, 2)), [[10], [20], [40]])
  })

  it.each([new OneHotEncoder(), new OrdinalEncoder()])('restores categories, and gives unknown ones a missing value: %#', (encoder) => {
    const rows = [
      { size: 1, job: 'cook', code: 7 },
      { size: 3, job: 'clerk', code: null },
    ]
    const transformer = new ColumnTransformer([
      ['codes', encoder, ['code', 'job']],
      ['numbers', new RobustScaler(), ['size']],
    ]).fit(rows)
    const restored = transformer.inverseTransform(transformer.transform([...rows, { size: 9, job: 'pilot', code: 8 }]))
    expect([restored.featureNames, restored.categories]).toEqual([Object.keys(rows[0]), [null, ['clerk', 'cook'], null]])
    expect([...restored.features.values]).toEqual([1, 1, 7, 3, 0, Number.NaN, 9, Number.NaN, Number.NaN])
  })
})

describe('LabelEncoder', () => {
  const path = join(tempFolder('labels'), 'labels.json')

  it.each([[['dog', 'ant', 'dog', 'cat']], [[10, -1, 10, 9]]])('numbers %j in sorted order, and back after loading', (y) => {
    const encoder = new LabelEncoder()
    expect([...encoder.fitTransform(y)]).toEqual([2, 0, 2, 1])
    encoder.save(path)
    expect(new LabelEncoder().load(path).inverseTransform([2, 0, 2, 1])).toEqual(y)
  })
})
