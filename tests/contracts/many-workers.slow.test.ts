/**
 * Two cores hide what happens on a cluster. So each system runs the same job on 8 and on 32 simulated workers, and this contract counts what
 * its busiest worker does. scripts/scaling-limits.mjs has the exceptions, which the pages of the systems explain.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Dataset } from '../../dist/index.js'
import { upTo } from '../../src/base/up-to.ts'
import type { RunRecord } from '../../src/engine/records/record.ts'
import { busiestTraffic } from '../../src/engine/records/summary.ts'
import { networkProfiles } from '../../src/fabric/link-costs.ts'
import { systems } from '../../dist/systems/index.js'
import { type Counts, scalingLimits, usualGrowth } from '../../scripts/scaling-limits.mjs'
import { hasData } from '../has-data.ts'
import { slowSample } from '../slow.ts'
import { countingBuild } from './counting-build.ts'
import { jobOf } from './many-workers-jobs.ts'
import type { AnySystem } from 'tutti/systems'

const root = countingBuild()
afterAll(() => rmSync(root, { recursive: true }))
const { data, nn, workloads } = await import(join(root, 'dist/index.js'))
const { runWhole, workloadData } = await import(join(root, 'dist/experiments/workloads/run.js'))

/** Fewer bytes are only a barrier, as between workers that share memory. */
const leastBytes = 100

/** The counts of the busiest worker, with few workers and with many. */
async function countsOf(system: AnySystem, job = jobOf(system)): Promise<Counts[]> {
  const { workload: id, model, dataOptions, keepsRow, counts = [8, 32], ...options } = job
  const workload = { ...workloads[id], ...(model && { model: (rows: Dataset) => model(nn, rows) }) }
  const all = await workloadData(workload, options.rows, { ...dataOptions, ...(workload.kind === 'deep' && { testRows: 32 }) })
  const kept = keepsRow && upTo(all.rows).filter((row) => keepsRow(all.features.values, row))
  const spec = { ...options, system: system.id, fabric: 'virtual', network: networkProfiles.lan }
  const found = []
  for (const workers of counts) {
    const record: RunRecord = await runWhole(workload, { ...spec, workers }, {}, kept ? data.take(all, kept) : all)
    const work = Math.max(...record.ranks.map(({ computeSeconds }) => computeSeconds))
    found.push({ bytes: Math.max(leastBytes, busiestTraffic(record, 'bytes')), messages: busiestTraffic(record, 'messages'), work })
  }
  return found
}

const parallel = Object.values<AnySystem>(systems).filter(({ isSerial, exampleWorkers }) => !isSerial && exampleWorkers !== 1)

/** CI runs one system for each kind of communication. */
const sample = slowSample(...['bsp', 'ssp', 'gpipe', 'km-lloyd', 'gbt-hist'].map((id) => parallel.findIndex((system) => system.id === id)))

it.for(parallel.map((system) => [system.id, system] as const))('%s scales to 32 workers', sample, async ([id, system], { skip }) => {
  const workload = workloads[jobOf(system).workload]
  skip(workload.kind !== 'agent' && !(await hasData(workload.data)), 'its dataset is missing')
  const [few, many] = (await countsOf(system)) as [Counts, Counts]
  for (const name of ['bytes', 'messages', 'work'] as const) {
    const [growth, allowed] = [many[name] / few[name], scalingLimits[id]?.[name]]
    expect.soft(growth, `the growth of ${name}`).toBeLessThanOrEqual(allowed ?? usualGrowth[name])
    if (allowed) expect.soft(growth, `an exception for ${name} that is no longer needed`).toBeGreaterThan(0.9 * usualGrowth[name])
  }
})

it('gives the busiest of 32 workers of dbscan-pds less than a tenth of the serial work', async () => {
  const system = systems['dbscan-pds']!
  const [one, many] = await countsOf(system, { ...jobOf(system), counts: [1, 32] })
  expect(many!.work / one!.work).toBeLessThan(0.1)
})
