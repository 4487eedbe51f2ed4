import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { byGraph } from '../../../tests/prepared-rows.ts'
import { u } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'
import { transformerFrom } from './column-transformer.ts'
import { ColumnTransformer, CountVectorizer, Normalizer, OneHotEncoder, OrdinalEncoder, SimpleImputer } from './index.ts'
import { StandardScaler, StringEncoder, TargetEncoder, TfidfVectorizer, type Transformer } from './index.ts'

const golden = JSON.parse(readFileSync(new URL('../../../tests/golden/encoders.json', import.meta.url), 'utf8'))
const valuesOf = ({ features }: Pick<Dataset, 'features'>): number[] => Array.from(features.values)
const near = (values: readonly number[]): unknown[] => values.map((value) => expect.closeTo(value, 4))
const reloaded = (transformer: Transformer): Transformer => transformerFrom(JSON.parse(JSON.stringify(transformer)))
const asRows = (texts: readonly string[]): string[][] => texts.map((text) => [text])

const postcodes = upTo(300).map((row) => String(10_000 + Math.floor(90_000 * u(1, 1, row, 0))))
const coins = upTo(300).map((row) => Number(u(1, 2, row, 0) < 0.5))
const sentences = ['Große Straße, in KÖLN!', '我很喜欢这个iPhone手机', 'อาหารอร่อยมาก', 'यह फ़िल्म अच्छी है', 'ΟΔΟΣ İzmir 😀', 'call 0800\nnow']
const newSentences = [...sentences, 'köln'.normalize('NFD'), '不喜欢手机。', 'อร่อย', 'Ωx', ' ', 'NA', '']

describe('TargetEncoder', () => {
  it('equals scikit-learn, also after loading and in ONNX', async () => {
    for (const { y, smooth, training, others, names, encodings, mean, type } of golden.encoded) {
      const encoder = new TargetEncoder({ smooth, cv: 3, shuffle: false })
      expect(valuesOf(encoder.fitTransform(golden.rows, y))).toEqual(near(training))
      expect([encoder.targetType_, encoder.getFeatureNamesOut()]).toEqual([type, names])
      expect([encoder.encodings_.flat(), [encoder.targetMean_].flat()]).toEqual([near(encodings), near(mean)])
      expect(valuesOf(reloaded(encoder).transform(golden.others))).toEqual(near(others))
      const raw = golden.others.map(([text, number]: [string | null, number]) => [text ?? '', number])
      expect(valuesOf(await byGraph(encoder, raw))).toEqual(near(others))
    }
  })

  it('gives its cross-fitted values to the later steps of a chain', () => {
    const { y } = golden.encoded[3]
    const steps = [new SimpleImputer({ strategy: 'most_frequent' }), new TargetEncoder(), new Normalizer(), new StandardScaler()]
    const expected = steps.reduce((rows, step) => step.fitTransform(rows, y), golden.rows)
    expect(valuesOf(new ColumnTransformer([['all', steps, [0, 1]]]).fitTransform(golden.rows, y))).toEqual(near(valuesOf(expected)))
  })

  it('encodes unlabelled rows like new ones', () => {
    const encoder = new TargetEncoder({ smooth: 0, cv: 2 })
    expect(valuesOf(encoder.crossFit(['a', 'a', 'b', 'b', 'a', 'c'], [1, 1, 0, 0, -1, -1], 'some classes')).slice(4)).toEqual([1, 0.5])
  })

  it('rejects unsuitable targets', () => {
    expect(() => new TargetEncoder().fit(['a'])).toThrow('the target is missing')
    expect(() => new TargetEncoder().fit(['a', 'b'], [1, Infinity])).toThrow('Infinity in row 1')
    expect(() => new TargetEncoder({ targetType: 'binary' }).fit(['a', 'b', 'c'], [1, 2, 3])).toThrow('expected 2 classes, got 3')
  })
})

describe('StringEncoder', () => {
  const accuracy = (rows: Dataset, y: readonly number[]): number =>
    valuesOf(rows).filter((score, row) => Number(score > 0) === y[row]).length / y.length

  it('finds the region of new postcodes', () => {
    const y = postcodes.map((code) => Number(code[0]) % 2)
    const encoder = new StringEncoder({ nComponents: 0 }).fit(postcodes.slice(0, 250), y.slice(0, 250))
    expect(accuracy(encoder.transform(postcodes.slice(250)), y.slice(250))).toBeGreaterThan(0.9)
  })

  it('hides the target of each training row', () => {
    const encoder = new StringEncoder({ nComponents: 0 })
    const y = postcodes.map((code, row) => (row % 2 ? coins[row] : Number(code[0]) % 2))
    expect(accuracy(encoder.fitTransform(postcodes, y), y)).toBeLessThan(0.8)
    expect(accuracy(encoder.transform(postcodes), y)).toBeGreaterThan(0.9)
  })

  it('gives the score 0 if the texts say nothing about the target', () => {
    const encoder = new StringEncoder({ nComponents: 0 })
    expect([encoder.fitTransform(postcodes, coins), encoder.transform(postcodes)].flatMap(valuesOf)).toEqual(Array(600).fill(0))
  })

  it('puts similar texts near each other without a target', () => {
    const encoder = new StringEncoder().fit(['police officer', 'bus driver', 'nurse'])
    const [given, ...known] = ['Police oficer', 'police officer', 'bus driver'].map((text) => valuesOf(encoder.transform([text])))
    const [same, other] = known.map((row) => Math.hypot(...row.map((value, at) => value - given[at])))
    expect(same).toBeLessThan(other / 3)
    expect(given.slice(3)).toEqual(Array(27).fill(0))
  })

  it('limits the scores of many classes', () => {
    const encoder = new StringEncoder({ maxScores: 2, nComponents: 1 }).fit(postcodes, postcodes)
    expect(encoder.getFeatureNamesOut()).toEqual(['x0_score0', 'x0_score1', 'x0_svd0'])
  })

  it.each([[['F', null, 'F']], [[null, null]], [['a']]])('accepts the column %j', (cells) => {
    const rows = cells.map((cell) => ({ cell }))
    expect(valuesOf(new StringEncoder().fitTransform(rows, upTo(rows.length))).every(Number.isFinite)).toBe(true)
  })

  it.each(['char', 'word'] as const)('gives the same after loading and in ONNX: %s', async (analyzer) => {
    const encoder = new StringEncoder({ analyzer, nComponents: 2 }).fit([...sentences, ''], [0, 1, 2, 0, 1, 2, 0])
    for (const texts of [newSentences, [''], [' '], ['a']]) {
      const expected = valuesOf(encoder.transform(texts))
      expect(valuesOf(reloaded(encoder).transform(texts))).toEqual(expected)
      expect(valuesOf(await byGraph(encoder, asRows(texts)))).toEqual(near(expected))
    }
  })
})

describe('analyzers', () => {
  it('of characters equal scikit-learn', async () => {
    for (const { options, terms, counts } of golden.counted) {
      const vectorizer = new CountVectorizer(options)
      expect([valuesOf(vectorizer.fitTransform(golden.texts)), vectorizer.vocabulary_]).toEqual([counts, terms])
      await expect(byGraph(vectorizer, [['a']])).rejects.toThrow('column x0 cannot be written as ONNX')
    }
  })

  it('split scripts without spaces, also in ONNX', async () => {
    const { vocabulary_ } = new CountVectorizer({ analyzer: 'multilingual' }).fit(['a USB手机 अच्छी'])
    expect(vocabulary_).toEqual(['usb', 'अच्छी', '手', '手 机', '机'])
    const vectorizer = new TfidfVectorizer({ analyzer: 'multilingual' }).fit(sentences)
    for (const texts of [newSentences, ['']])
      expect(valuesOf(await byGraph(vectorizer, asRows(texts)))).toEqual(near(valuesOf(vectorizer.transform(texts))))
  })
})

describe('a new category', () => {
  const rare = { minFrequency: 2, handleUnknown: 'infrequent_if_exist' } as const

  it('can share the code of the rare ones', async () => {
    const encoder = new OrdinalEncoder(rare).fit(['a', 'b', 'b', 'c', ''])
    const rows = asRows(['b', 'a', 'new', ''])
    for (const made of [encoder.transform(rows), await byGraph(encoder, rows)]) expect(valuesOf(made)).toEqual([0, 2, 2, Number.NaN])
  })

  it('equals one that a fold lists, but does not contain', () => {
    const features = { dtype: 'float64', shape: [4, 1], values: Float64Array.of(1, 1, 2, 3) } as const
    const fold = makeDataset({ name: 'fold', features, categories: [['a', 'b', 'c', 'd']], normalize: { scale: 1, shift: 0 } })
    for (const step of [
      new OneHotEncoder(rare),
      new OrdinalEncoder(),
      new TargetEncoder(),
      new StringEncoder(),
      new CountVectorizer({ analyzer: 'char' }),
    ]) {
      const [listed, unlisted] = [fold, ['b', 'b', 'c', 'd']].map((rows) => valuesOf(step.fit(rows, [0, 0, 1, 1]).transform(['a', 'b'])))
      expect(listed).toEqual(unlisted)
    }
  })
})
