/** Columns may have any name, even that of an output or a node of the exported graph. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession } from 'onnxruntime-node'
import { expect, it } from 'vitest'
import {
  type AnyEstimator,
  GradientBoostingClassifier,
  KMeans,
  LinearSVC,
  OnnxModel,
  Pipeline,
  Ridge,
} from '../../dist/estimators/index.js'

const path = join(mkdtempSync(join(tmpdir(), 'tutti-estimator-')), 'model.onnx')
const tables = [
  ['class', 'value', 'probabilities', 'scores', 'cluster'],
  ['x', '', 'x1', 'Cast_0', 'constant_0'],
  ['class_', 'class', 'value', 'value_'],
]
const models = {
  classes: () => new GradientBoostingClassifier({ nEstimators: 2 }),
  scores: () => new LinearSVC(),
  values: () => new Ridge(),
  clusters: () => new KMeans({ k: 2 }),
}

it.each(tables.flatMap((names) => Object.entries(models).map(([kind, make]) => [names.join(), kind, names, make] as const)))(
  '%s: %s',
  async (_, kind, names, make) => {
    const word = (i: number): string => 'abc'[i % 3]!
    const rows = Array.from({ length: 40 }, (__, i) =>
      Object.fromEntries(names.map((name, j) => [name, j % 2 ? word(i) : (i * (j + 1)) % 7])),
    )
    const y = rows.map((___, i) => (i % 3 === 0 ? 1 : 0))
    const model = await new Pipeline(['auto', make() as AnyEstimator]).fit(rows, kind === 'clusters' ? undefined : y)
    model.save(path)
    const read = OnnxModel.read(path)
    expect(read.inputs.map(({ name }) => name)).toEqual(names)
    expect(read.hasProbabilities).toBe(kind === 'classes')
    const own = await model.predict(rows)
    for (const [i, value] of (await read.predict(rows)).entries()) expect(value).toBeCloseTo(own[i]!, 4)
  },
)

it('outputs keep their names if no column has them', async () => {
  const rows = Array.from({ length: 20 }, (_, i) => ({ age: i, job: 'ab'[i % 2]! }))
  const model = await new Pipeline(['auto', models.classes()]).fit(
    rows,
    rows.map(({ age }) => (age > 9 ? 'old' : 'young')),
  )
  expect((await InferenceSession.create(model.toOnnx())).outputNames).toEqual(['class', 'probabilities'])
})
