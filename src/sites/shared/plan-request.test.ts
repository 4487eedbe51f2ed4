import { expect, it } from 'vitest'
import { ColumnTransformer, nn, optim, StandardScaler } from '../../index.ts'
import { agreedDataset } from './agreed-dataset.ts'
import { hashOfRequest, planRequest } from './plan-request.ts'
import type { RequestFor } from './request.ts'

it.each([1, 2])('gives a network the %i cores of the rules', async (cores) => {
  const selection = { table: 't', columns: [{ name: 'x' }], target: { name: 'y', classes: ['a', 'b'] }, heldOut: 0, leastCount: 1 }
  const job = { kind: 'train', network: {}, until: { steps: 1 }, globalBatchSize: 4, optimizer: optim.sgd({ learningRate: 0.1 }) }
  const training = { system: 'bsp', systemOptions: {}, seed: 1, checkpointEverySeconds: 1, job }
  const request = { task: 'train', ...selection, preparation: [], rows: [4, 4], training } as unknown as RequestFor<'train'>
  const rows = agreedDataset(selection, 4, Float32Array.of(1, 2, 3, 4), Float64Array.of(0, 1, 0, 1))
  const place = { names: ['north', 'south'], rank: 0, rows, hash: 'rows', network: nn.mlp([1, 2]), settings: { cores } }
  expect((await planRequest(request, place)).job).toMatchObject({ intraOpThreads: cores })
})

it('keeps the hash of stored checkpoints if the preprocessing drops a column of text', () => {
  const selection = { table: 't', columns: [{ name: 'x' }, { name: 'town', words: ['Aach', 'Bonn'] }], heldOut: 0, leastCount: 1 }
  const rows = agreedDataset(selection, 2, Float32Array.of(1, 0, 3, 1), undefined)
  const preparation = [new ColumnTransformer([['numbers', new StandardScaler(), ['x']]]).fit(rows).toJSON()]
  expect(preparation[0]!.columns[1]!.words).toEqual([])
  expect(hashOfRequest({ ...selection, preparation, training: {} } as unknown as RequestFor<'train'>)).toBe(
    '-oZUGq9_-OmoEdAoGoE9bgIZYLlOKUXylBGShBVmF-Y',
  )
})
