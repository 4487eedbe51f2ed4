/** The `input` of `fit` reaches every hook of a system. */
import { data, fit as run } from 'tutti'
import { expect, it } from 'vitest'
import { tempFolder } from '../temp-folder.ts'
import { withLearner, withRoles } from './input-systems.ts'

const out = tempFolder('input')
const rows = data.fromArrays({ features: new Float32Array(4), shape: [4, 1] })
const input = { bytes: Uint8Array.of(1, 200), factor: 3 }

it.each([withRoles, withLearner])('$id gets its input, and is rejected without a required field', async (system) => {
  const { state, config } = await run({ system, data: rows, input, workers: 2, fabric: 'virtual' })
  expect([...state['sums']!.values]).toEqual([6, 1200])
  expect(config.systemOptions).toEqual({})
  await expect(run({ system, data: rows, input: { factor: 3 } })).rejects.toThrow(
    `${system.id}: the input has no bytes — expected fit({ input: { bytes: … } })`,
  )
})

it('resumes a run with the same input, but not with another', async () => {
  const spec = { system: withRoles, fabric: 'virtual', out } as const
  await run({ ...spec, input })
  await expect(run({ ...spec, resume: out, input: { ...input, factor: 2 } })).rejects.toThrow('with other options')
  expect((await run({ ...spec, resume: out, input })).summary.status).toBe('done')
})
