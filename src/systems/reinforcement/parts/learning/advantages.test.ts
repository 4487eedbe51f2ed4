import { expect, it } from 'vitest'
import { Unrolls } from '../replay/unrolls.ts'
import { generalisedAdvantages } from './returns.ts'

it('generalisedAdvantages bootstraps after a truncation, but not after a termination', () => {
  // Rows 2 and 5 hold the last observations of their episodes.
  const unrolls = new Unrolls({ steps: 7, environments: 1, width: 1 })
  unrolls.valid.set([1, 1, 0, 1, 1, 0, 1])
  for (let row = 0; row < 7; row++) unrolls.record(row, unrolls.valid[row], row === 1 ? 1 : 0, row === 4 ? 1 : 0)
  const into = { value: new Float32Array(8), advantage: new Float32Array(8) }
  generalisedAdvantages(unrolls, Float32Array.of(0.5, 0.6, 99, 0.7, 0.8, 2, 0.9, 1), 0.99, 0.95, into)
  for (const [row, advantage] of [1.4702, 0.4, 0, 3.14229, 2.18, 0, 1.09].entries()) expect(into.advantage[row]).toBeCloseTo(advantage, 5)
  for (const [i, row] of [0, 1, 3, 4, 6].entries()) expect(into.value[row]).toBeCloseTo([1.9702, 1, 3.84229, 2.98, 1.99][i], 5)
})
