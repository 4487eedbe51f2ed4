/** Clusters of timestamps, some of which are missing and therefore 0. The model and its exported graph must keep their precision. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { FuzzyCMeans, KMeans, MiniBatchKMeans, OnnxModel } from '../../dist/estimators/index.js'

const seconds = Array.from({ length: 60 }, (_, i) => (i < 30 ? i / 10 : 20 + i / 10))
/** In the second column, most timestamps are missing. */
const columns = [1, 100].map((missing) => ({
  values: Float64Array.from([...Array<number>(missing).fill(0), ...seconds.map((second) => 1.7e9 + second)]),
  rows: missing + 60,
}))
const centres = Float64Array.of(0, 1.7e9 + 1, 1.7e9 + 24)

const models = [KMeans, MiniBatchKMeans, FuzzyCMeans].map((Kind) => new Kind({ k: 3, init: centres }))
it.each(models.flatMap((model) => columns.map((x) => ({ model, x }))))('$model.constructor.name, $x.rows rows', async ({ model, x }) => {
  await model.fit(x, { fabric: 'virtual' })
  const expected = [...Array<number>(x.rows - 60).fill(0), ...seconds.map((second) => (second < 10 ? 1 : 2))]
  expect(Array.from(model.labels_)).toEqual(expected)
  expect(Array.from(model.predict(x))).toEqual(expected)
  const path = join(mkdtempSync(join(tmpdir(), 'tutti-estimator-')), 'clusters.onnx')
  model.save(path)
  expect(Array.from(await OnnxModel.read(path).predict(x))).toEqual(expected)
})
