import { expect, it } from 'vitest'
import { permutation, rng } from '../../base/rng.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fromRecords } from '../../data/index.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation } from '../../data/preprocessing/automatic.ts'
import { holdOut } from '../../estimators/model-selection/hold-out.ts'
import { noteSerialNumbers, withSerialNumbers } from './serial-numbers.ts'

const usesId = (rows: Dataset) => automaticPreparation(rows).fitTransform(rows).featureNames!.includes('partId')

/** Parts are made in batches of 100, and every second batch has the fault rate `rate`. */
function judged({ step = 7, rate = 0.8, isSorted = false }) {
  const random = rng(1)
  const records = Array.from(permutation(1, 1, 1000), (shuffled, row) => {
    const serial = isSorted ? row : shuffled
    const isFaulty = random.uniform() < (serial % 200 < 100 ? rate : 1 - rate)
    return { partId: step * serial, size: random.uniform(), state: isFaulty ? 'faulty' : 'good' }
  })
  const notes: string[] = []
  const { train } = withSerialNumbers(holdOut(fromRecords(records, { target: 'state' })))
  noteSerialNumbers(train, (text) => notes.push(text))
  return { notes, train, isUsed: usesId(train) }
}

it('keeps a serial number that goes with the target, and says so', () => {
  expect(judged({})).toMatchObject({ isUsed: true, notes: [expect.stringContaining('--ignore partId')] })
})

it('decides again by the targets of each fold', () => {
  const { train } = judged({})
  const values = train.target!.values.map((_, row) => row % 2)
  expect(usesId(changeDataset(train, { target: { ...train.target!, values } }))).toBe(false)
})

it.each([
  ['are unrelated to the target', { rate: 0.5 }],
  ['give the target away', { rate: 1 }],
  ['count the rows', { step: 1 }],
  ['follow the order of the file', { isSorted: true }],
])('drops ids that %s', (_, options) => {
  expect(judged(options)).toMatchObject({ isUsed: false, notes: [] })
})
