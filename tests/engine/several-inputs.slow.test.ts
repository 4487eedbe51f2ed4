/** A network with separate inputs for numbers and categories. The saved model accepts raw rows. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { data, loadModel, nn, optim, train } from '../../dist/index.js'

it.each([
  ['solo', 1],
  ['gpipe', 2],
] as const)('a model with inputs for numbers and categories learns a table with %s', async (system, workers) => {
  const customers = await data.readCsv(new URL('../../examples/customers.csv', import.meta.url).pathname, { target: 'stays' })
  const out = mkdtempSync(join(tmpdir(), 'tutti-inputs-'))
  const run = await train({
    data: customers,
    validation: 0.25,
    prepare: 'auto',
    model: (_, outputs, { numbers = 0, words = 0 }) =>
      nn.model('wide', { numbers: [numbers], words: [words] }, (columns) => {
        // The rows of this matrix are the embeddings of the categories.
        const meaning = nn.dense(columns.words, 4, { name: 'meaning', bias: false })
        return nn.dense(nn.relu(nn.dense(nn.concat([columns.numbers, meaning], 1), 16)), outputs)
      }),
    optimizer: optim.adam({ learningRate: 0.01 }),
    until: { epochs: 15 },
    system,
    workers,
    out,
  })
  expect(run.final.validationAccuracy).toBeGreaterThan(0.82)
  const rows = [{ age: 67, region: 'north', plan: 'family', monthly: 41, calls: 0 }]
  const { labels, probabilities } = await run.model.predict(rows)
  expect(labels).toEqual(['yes'])
  expect((await loadModel(out).predict(rows)).probabilities).toEqual(probabilities)
})

it('one row feeds numbers and ids, and its ids are checked', async () => {
  const model = nn.model('mixed', { price: [1], item: { shape: [1], dtype: 'int32' } }, ({ price, item }) =>
    nn.dense(nn.concat([price, nn.flatten(nn.embedding(item, 3, 2, { name: 'items' }))], 1), 1),
  )
  const trainOn = (id: number, scale = 1) => {
    const rows = data.fromArrays({ features: [0.5, 0, 0.5, id], target: [1, -1], normalize: { scale, shift: 0 } })
    return train({ model, data: rows, optimizer: optim.sgd({ learningRate: 0.1 }), until: { steps: 60 }, fabric: 'virtual' })
  }
  await using trained = (await trainOn(2)).model
  expect((await trained.predict({ price: [0.5], item: [2] })).values[0]).toBeCloseTo(-1, 2)
  await expect(trained.predict({ price: [0.5], item: [3] })).rejects.toThrow('integers from 0 to 2 (rows of items.weight), got 3')
  await expect(trainOn(1.5)).rejects.toThrow('got 1.5 in row 1, column 1')
  await expect(trainOn(2, 0.5)).rejects.toThrow('would be scaled')
})
