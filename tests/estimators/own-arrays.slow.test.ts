/** A fitted estimator does not change if the caller overwrites its input arrays, as programs that reuse a buffer do. */
import { expect, it } from 'vitest'
import type { AnyEstimator, Rows } from '../../dist/estimators/index.js'
import { estimators } from '../../dist/estimators/table.js'

const n = 48
const cells = Array.from({ length: 2 * n }, (_, i) => (i * 7919) % 97)
const values = cells.slice(0, n)
const pairs = Array.from({ length: 2 * n }, (_, i) => (i % 2 === 0 ? (i / 2) % 8 : Math.floor(i / 16)))

const cases = Object.entries(estimators).flatMap(([id, tasks]) =>
  Object.entries(tasks).flatMap(([task, Kind]) => [Float32Array, Float64Array].map((Floats) => ({ id, task, Kind, Floats }))),
)

it.each(cases)('$Kind.name, from a $Floats.name', async ({ id, task, Kind, Floats }) => {
  const x = Floats.from(/als|factorization/.test(id) ? pairs : cells)
  const y = task === 'classes' ? Int32Array.from(values, (value) => value % 2) : Floats.from(values)
  const asked: Rows = { values: x.slice(), rows: n }
  const model = new Kind() as AnyEstimator
  const how = { fabric: 'virtual' } as const
  await (task === 'nothing' ? model.fit({ values: x, rows: n }, how) : model.fit({ values: x, rows: n }, y, how))
  const ask = async (): Promise<number[]> => {
    const of = 'transform' in model ? (model as unknown as { transform(x: Rows): { features: { values: ArrayLike<number> } } }) : undefined
    return Array.from(of ? of.transform(asked).features.values : await model.predict(asked))
  }
  const before = await ask()
  x.fill(1)
  y.fill(1)
  expect(await ask()).toEqual(before)
})
