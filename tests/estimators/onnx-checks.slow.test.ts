import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import {
  GaussianNB,
  HistGradientBoostingClassifier,
  KNeighborsClassifier,
  LogisticRegression,
  OnnxModel,
  PCA,
  Pipeline,
  Ridge,
  SimpleImputer,
  StandardScaler,
  SVC,
} from '../../dist/estimators/index.js'

const folder = mkdtempSync(join(tmpdir(), 'tutti-onnx-checks-'))
afterAll(() => rmSync(folder, { recursive: true }))

const x = Array.from({ length: 60 }, (_, i) => [i, i % 7])
const y = x.map((_, i) => (i < 30 ? 0 : 1))
const rowsWith = (value: number): number[][] => [
  [2, 1],
  [58, value],
]
const named = (rows: number[][]) => rows.map(([a, b]) => ({ a, b }))

function exported(model: { toOnnx(): Uint8Array }): OnnxModel {
  writeFileSync(join(folder, 'model.onnx'), model.toOnnx())
  return OnnxModel.read(join(folder, 'model.onnx'))
}

describe('the ONNX file of an estimator', () => {
  it.each(Object.entries({ LogisticRegression, Ridge, GaussianNB, SVC, KNeighborsClassifier }))(
    'rejects what %s rejects',
    async (_, Estimator) => {
      const fitted = await new Estimator().fit(x, y)
      const model = exported(fitted)
      for (const value of [Number.NaN, Infinity, -Infinity]) {
        const message = `expected finite numbers, got ${value} in row 1, column 1`
        await expect(async () => fitted.predict(rowsWith(value))).rejects.toThrow(message)
        await expect(model.predict(rowsWith(value))).rejects.toThrow(message)
      }
    },
  )

  it('accepts missing values if the estimator does', async () => {
    const model = exported(await new HistGradientBoostingClassifier().fit(x, y))
    expect([...(await model.predict(rowsWith(Number.NaN)))]).toEqual([0, 1])
    await expect(model.predict(rowsWith(Infinity))).rejects.toThrow('got Infinity in row 1, column 1')
  })

  it('accepts missing values only if the preprocessing fills them', async () => {
    const rows = named(rowsWith(Number.NaN))
    const filled = exported(await new Pipeline([new SimpleImputer(), new LogisticRegression()]).fit(named(x), y))
    expect([...(await filled.predict(rows))]).toEqual([0, 1])
    const scaled = exported(await new Pipeline([new StandardScaler(), new LogisticRegression()]).fit(named(x), y))
    await expect(scaled.predictProba(rows)).rejects.toThrow('got NaN in row 1, column b')
  })

  it('rejects what an earlier step of a pipeline rejects', async () => {
    const model = exported(await new Pipeline([new PCA(), new HistGradientBoostingClassifier()]).fit(x, y))
    await expect(model.predict(rowsWith(Number.NaN))).rejects.toThrow('got NaN in row 1, column 1')
  })
})
