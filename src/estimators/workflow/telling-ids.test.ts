import { expect, it } from 'vitest'
import { permutation, rng } from '../../base/rng.ts'
import { fromRecords } from '../../data/index.ts'
import { idColumns } from '../../data/preprocessing/column-kinds.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { holdOut } from '../model-selection/hold-out.ts'
import { withTellingIds } from './telling-ids.ts'

/** Parts are made in batches of 100, and every second batch has the fault rate `rate`. */
function judged({ step = 7, rate = 0.8, isSorted = false }) {
  const random = rng(1)
  const records = Array.from(permutation(1, 1, 1000), (shuffled, row) => {
    const serial = isSorted ? row : shuffled
    const isFaulty = random.uniform() < (serial % 200 < 100 ? rate : 1 - rate)
    return { partId: step * serial, size: random.uniform(), state: isFaulty ? 'faulty' : 'good' }
  })
  const notes: string[] = []
  const { train, all } = withTellingIds(holdOut(fromRecords(records, { target: 'state' })), (text) => notes.push(text))
  return { notes, dropped: [train, all].flatMap((rows) => idColumns(tableOf(rows))) }
}

it('keeps a serial number that goes with the target, and says so', () => {
  expect(judged({})).toEqual({ dropped: [], notes: [expect.stringContaining('--ignore partId')] })
})

it.each([
  ['are unrelated to the target', { rate: 0.5 }],
  ['give the target away', { rate: 1 }],
  ['count the rows', { step: 1 }],
  ['follow the order of the file', { isSorted: true }],
])('drops ids that %s', (_, options) => {
  expect(judged(options)).toEqual({ dropped: ['partId', 'partId'], notes: [] })
})
