import { expect, it } from 'vitest'
import { StepLog } from './step-log.ts'

it('frees the rows that a checkpoint contains, and repeats the later ones', async () => {
  const log = new StepLog()
  const deliver = () =>
    Promise.resolve({ rows: 1, features: new Float64Array(2 ** 20), targets: new Float64Array(1), saves: false, isTentative: false })
  log.rewind(0)
  const [first, second] = [await log.at(0, deliver).delivery, await log.at(1, deliver).delivery]
  log.rewind(1)
  expect([first?.features.length, second?.features.length]).toEqual([0, 2 ** 20])
  expect(await log.at(1, deliver).delivery).toBe(second)
})
