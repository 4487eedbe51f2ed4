import { describe, expect, it } from 'vitest'
import { permutation } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { fromRecords } from '../../data/index.ts'
import { ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { OneHotEncoder } from '../../data/preprocessing/one-hot-encoder.ts'
import { StandardScaler } from '../../data/preprocessing/standard-scaler.ts'
import { TfidfVectorizer } from '../../data/preprocessing/tfidf-vectorizer.ts'
import { isSparse } from '../../data/sparse.ts'
import { Ridge } from '../index.ts'
import { Pipeline } from '../pipeline.ts'
import { shuffledRows } from './shuffled-rows.ts'

const words = ['red', 'green', 'blue', 'pale', 'dark', 'warm', 'cold']
const records = upTo(30).map((row) => ({
  note: upTo(1 + (row % 4))
    .map((at) => words[(row * at + row) % 7])
    .join(' '),
  unused: row,
  size: row % 5,
  kind: words[row % 3],
  y: row % 6,
}))
const rows = fromRecords(records, { target: 'y', task: 'regression' })

function pipelineOf(sparseThreshold: number, Kind = Pipeline) {
  const parts = [
    ['sizes', new StandardScaler(), ['size']],
    ['notes', new TfidfVectorizer(), ['note']],
    ['kinds', new OneHotEncoder(), ['kind']],
    ['raw', 'passthrough', ['size']],
  ] as const
  return Kind.ofFitted([new ColumnTransformer(parts, { sparseThreshold }).fit(rows), new Ridge()], new Kind([new Ridge()]))
}

describe('shuffledRows', () => {
  it.each([0, 1])('gives the features of the shuffled table, with a sparseThreshold of %i', (sparseThreshold) => {
    const pipeline = pipelineOf(sparseThreshold)
    const prepared = shuffledRows(pipeline, rows)
    expect(isSparse(prepared.rows.features)).toBe(sparseThreshold === 1)
    for (const column of upTo(4)) {
      const order = permutation(1, 1, rows.rows, column)
      const expected = pipeline.transform(shuffledRows({}, rows).shuffled(column, order))
      expect(prepared.shuffled(column, order).features.values).toEqual(expected.features.values)
    }
  })

  it('leaves the raw rows to a subclass', () => {
    const own = pipelineOf(0, class extends Pipeline {} as typeof Pipeline)
    expect(shuffledRows(own, rows)).toMatchObject({ model: own, rows: { featureNames: rows.featureNames } })
  })
})
