import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { DummyRegressor, GaussianNB, KNeighborsClassifier, loadEstimator, OnnxModel, Pipeline } from '../../dist/estimators/index.js'

const x = [[0], [1], [10], [11]]
const how = { fabric: 'virtual' } as const

it.each([{ y: ['low', 'low', 'high', 'high'] }, { y: [7, 7, 3, 3] }])('predictNames returns the labels $y as texts', async ({ y }) => {
  const expected = y.map(String)
  const own: string[] = (await new GaussianNB().fit(x, y, how)).predictNames(x)
  expect(own).toEqual(expected)
  const later: Promise<string[]> = (await new KNeighborsClassifier({ nNeighbors: 1 }).fit(x, y, how)).predictNames(x)
  expect(await later).toEqual(expected)
  const pipeline = await new Pipeline(['auto', new GaussianNB()]).fit(x, y, how)
  expect(pipeline.predictNames(x) satisfies string[]).toEqual(expected)
  const path = join(mkdtempSync(join(tmpdir(), 'tutti-names-')), 'model')
  for (const ending of ['.onnx', '.safetensors']) pipeline.save(path + ending)
  expect(await OnnxModel.read(`${path}.onnx`).predictNames(x)).toEqual(expected)
  expect(await loadEstimator(`${path}.safetensors`).predictNames(x)).toEqual(expected)
})

it('a regressor has no names', async () => {
  const model = await new DummyRegressor().fit(x, [1, 2, 3, 4])
  expect(() => model.predictNames(x)).toThrow('DummyRegressor: there are no class names — expected a classifier')
})
