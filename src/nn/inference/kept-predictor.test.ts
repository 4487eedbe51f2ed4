import { describe, expect, test } from 'vitest'
import { initialise } from '../initialise.ts'
import { mlp } from '../models/mlp.ts'
import { exportOnnx } from '../onnx/write.ts'
import { parameterLength } from '../parameter.ts'
import { Predictor } from '../predictor.ts'
import { KeptPredictor } from './kept-predictor.ts'
import { networkFromBytes, TrainedModel } from './trained-model.ts'

const model = mlp([3, 2])
const some = (seed: number): Record<string, Float32Array> => {
  const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(model.parameters, seed, values)
  return values
}
const rows = (i: number): number[][] => [[i, 1 - i, 2]]

/** The predictions of a newly opened predictor. */
async function expected(values: Record<string, Float32Array>, i: number): Promise<number[]> {
  await using predictor = await Predictor.open(model, values)
  return [...(await predictor.predict(rows(i))).values]
}

describe('KeptPredictor', () => {
  test('opens one predictor for any number of calls, including concurrent ones', async () => {
    const values = some(1)
    let opened = 0
    const open = (): Promise<Predictor> => {
      opened++
      return Predictor.open(model, values)
    }
    const kept = new KeptPredictor()
    const answers = await Promise.all([0, 1, 2, 3].map((i) => kept.predict(rows(i), {}, values, open)))
    for (const [i, answer] of answers.entries()) expect([...answer.values]).toEqual(await expected(values, i))
    await kept.predict(rows(1), {}, values, open)
    expect(opened).toBe(1)
    await kept.predict(rows(1), { batchSize: 2 }, values, open)
    expect(opened).toBe(2)
    await kept.close()
  })

  test('can be closed during a call, and reopens on the next', async () => {
    const values = some(2)
    const kept = new KeptPredictor()
    const open = (): Promise<Predictor> => Predictor.open(model, values)
    await kept.predict(rows(0), {}, values, open)
    const [answer] = await Promise.all([kept.predict(rows(1), {}, values, open), kept.close(), kept.close()])
    expect([...answer.values]).toEqual(await expected(values, 1))
    expect([...(await kept.predict(rows(2), {}, values, open)).values]).toEqual(await expected(values, 2))
    await kept.close()
  })

  test('retries after a failed open', async () => {
    const values = some(3)
    const kept = new KeptPredictor()
    await expect(kept.predict(rows(0), {}, values, () => Predictor.open(model, {}))).rejects.toThrow(/do not fit/)
    expect((await kept.predict(rows(0), {}, values, () => Predictor.open(model, values))).values).toHaveLength(2)
    await kept.close()
  })
})

test('a model predicts with its current parameter values', async () => {
  const values = some(4)
  await using trained = new TrainedModel(model, values)
  expect([...(await trained.predict(rows(1))).values]).toEqual(await expected(values, 1))
  values[model.parameters[0]!.name]![2] = 7
  expect([...(await trained.predict(rows(1))).values]).toEqual(await expected(values, 1))
})

test('a loaded model with packed weights follows every change of its values', async () => {
  const wide = mlp([300, 1])
  const zeros = Object.fromEntries(wide.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  await using loaded = networkFromBytes(exportOnnx(wide, zeros))
  const predict = async () => (await loaded.predict(new Float32Array(300).fill(1))).values[0]
  expect(await predict()).toBe(0)
  await using separate = await loaded.predictor()
  const weight = { ...loaded }.values[wide.parameters[0]!.name]!
  for (const value of [7, 8]) {
    weight[299] = value
    expect(await predict()).toBe(value)
  }
  expect((await separate.predict(new Float32Array(300).fill(1))).values[0]).toBe(0)
})

test('predictions stay correct with more models than can stay open', async () => {
  const models = Array.from({ length: 12 }, (_, seed) => new TrainedModel(model, some(seed)))
  const ask = (): Promise<number[][]> => Promise.all(models.map(async (each, i) => [...(await each.predict(rows(i))).values]))
  const first = await ask()
  expect(await ask()).toEqual(first)
  for (const [i, each] of models.entries()) {
    expect(first[i]).toEqual(await expected(each.values as Record<string, Float32Array>, i))
    await each.close()
  }
})
