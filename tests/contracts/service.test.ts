import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { FabricName } from '../../src/fabric/index.ts'
import { fabric, hasMpi, rankModule } from './built.ts'
import type { ServiceJob, ServiceResult } from './service-rank.ts'
import { release, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'

const module = await rankModule('service-rank.ts')
const folder = tempFolder('service')
const cases: readonly { fabric: FabricName; workers: number; threadsPerProcess?: number }[] = [
  { fabric: 'threads', workers: 3 },
  ...(hasMpi()
    ? [
        { fabric: 'mpi' as const, workers: 3 },
        { fabric: 'hybrid' as const, workers: 4, threadsPerProcess: 2 },
      ]
    : []),
]

describe('service threads', () => {
  it.each(cases)('$fabric, $workers workers', { ...slowExcept(0), timeout: 60_000 }, async (each) => {
    const result = await fabric.launch<ServiceJob, ServiceResult>({ ...each, module, job: {}, timeoutMs: 20_000 })
    expect(result.error).toBeUndefined()
    const ranks = Array.from({ length: each.workers }, (_, rank) => rank)
    const sum = (each.workers * (each.workers + 1)) / 2
    for (const rank of ranks) {
      expect(result.results[rank]).toEqual({
        ranksSum: sum,
        servicesSum: 10 * sum,
        answers: each.fabric === 'threads' ? [] : ranks.map((other) => 100 * other + rank),
      })
      // The services make 50 sums of 37 numbers, and the workers 50 sums of 100.
      const phases = result.traffic[rank]?.phases ?? {}
      expect(phases['allReduce']?.operations).toBe(100)
      const sent = result.traffic[rank]?.links.filter((link) => link.phase === 'allReduce') ?? []
      const bytes = sent.reduce((sum, link) => sum + link.bytes, 0)
      expect(bytes).toBeGreaterThan(50 * 4 * 100)
      if (each.fabric !== 'threads') expect(phases['send']?.operations).toBe(2 * each.workers)
    }
  })

  it.each(cases)('$fabric: a service may be idle for longer than the timeout', { ...release, timeout: 60_000 }, async (each) => {
    const job = { idle: { ms: 3500, folder: mkdtempSync(join(folder, each.fabric)) } }
    const { error } = await fabric.launch<ServiceJob, ServiceResult>({ ...each, module, job, timeoutMs: 2500 })
    expect(error).toBeUndefined()
  })
})
