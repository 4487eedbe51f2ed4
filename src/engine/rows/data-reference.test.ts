import { expect, it } from 'vitest'
import { load } from '../../data/registry/load.ts'
import { take } from '../../data/rows/take.ts'
import { sparseOf } from '../../data/sparse.ts'
import { referenceForWorkers } from './data-reference.ts'

it('lets other processes generate independent rows themselves, on any host', async () => {
  const blobs = await load('blobs', { rows: 40, testRows: 0 })
  for (const isLocal of [true, false]) expect(referenceForWorkers(blobs, false, false, isLocal).by).toBe('reference')
})

it('sends the rows of a corpus to other processes, so that only the driver builds it', async () => {
  const baskets = await load('quest', { rows: 50 })
  for (const rows of [baskets, take(baskets, 20)])
    expect(referenceForWorkers(rows, false)).toMatchObject({ by: 'value', dataset: { features: sparseOf(rows.features) } })
})
