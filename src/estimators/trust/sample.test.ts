import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import type { Tensor } from '../../data/dataset.ts'
import { denseRows, lazyTensor } from '../../data/disk/lazy-tensor.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { rowsAtHand } from './sample.ts'

const numbers = upTo(5000)
const rowNumbers = (...shape: number[]) =>
  lazyTensor<Tensor<'float32'>>(denseRows({ dtype: 'float32', shape }, (start, end, into) => into.set(numbers.slice(start, end))))

it('samples the current target of a large table after its values were changed', () => {
  const table = makeDataset({ name: 'rows', features: rowNumbers(5000, 1), target: rowNumbers(5000) })
  const sampled = rowsAtHand(table).features.values
  table.target!.values.set(numbers.map((row) => 2 * row))
  expect(rowsAtHand(table).target!.values).toEqual(sampled.map((row) => 2 * row))
})
