import { once } from 'node:events'
import { expect, it } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { requireTarget } from './table-workload.ts'

it('warns of a target with only one class', async () => {
  const warned = once(process, 'warning')
  requireTarget(fromArrays({ features: [[1], [2]], target: ['yes', 'yes'] }))
  expect(String(await warned)).toMatch(/are of class "yes", so the score means nothing/)
})
