/** If rank 0 is killed, a run ends. These systems then resume from a checkpoint, with the result of an undisturbed run. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { workloads } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { runWhole } from '../../dist/experiments/workloads/run.js'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('killed-leader')

// Rank 0 is killed after this many operations, which is between its first checkpoint and its last step.
it.each([
  ['boost-mr-grid', 26],
  ['km-amqp', 89],
  ['km-private', 300],
  ['fab-mapreduce', 34],
  ['rec-cosine-mr', 34],
  ['ar-pfp', 40],
  ['st-vfdt', 13],
  ['fl-fedprox', 89],
  ['fl-secagg', 89],
])('%s resumes with the same bits', slow, async (system, afterOperations) => {
  const { workloads: ids, exampleWorkers: workers = 3 } = systems[system]!
  const workload = Object.values(workloads).find(({ id, quickTest }) => quickTest && ids.includes(id))!
  const { rows, steps, systemOptions = {} } = workload.quickTest!
  const train = { checkpointEverySeconds: 0, ...(workload.kind === 'deep' && { globalBatchSize: 48 }) }
  const size = { ...(rows && { rows }), ...(steps && { until: { steps } }) }
  const how = { system, systemOptions, workers, fabric: 'virtual', reproducible: true, train, ...size } as const

  const out = join(folder, system)
  const faults = [{ rank: 0, kind: 'crash', afterOperations }] as const
  await expect(runWhole(workload, { ...how, out, faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
  const [resumed, whole] = [await runWhole(workload, { ...how, out, resume: out }), await runWhole(workload, how)]
  expect(resumed.summary.resumedAt).toBeGreaterThan(0)
  expect(resumed.summary.resumedAt).toBeLessThan(whole.summary.steps)
  expect([resumed.learned, resumed.ofRows, resumed.summary.steps]).toEqual([whole.learned, whole.ofRows, whole.summary.steps])
})
