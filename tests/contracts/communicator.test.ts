import { describe, expect, it } from 'vitest'
import type { FabricName, LaunchOptions } from '../../src/fabric/index.ts'
import { fabric, hasMpi, rankModule } from './built.ts'
import type { ChecksJob } from './check-tools.ts'
import { releaseUnless } from '../slow.ts'

const module = await rankModule('communicator-checks.ts')
const mpi = hasMpi()

interface Case {
  readonly fabric: FabricName
  readonly workers: number
  readonly threadsPerProcess?: number
}

const cases: readonly Case[] = [
  ...[1, 2, 3, 5, 7, 8].map((workers) => ({ fabric: 'virtual' as const, workers })),
  // Two simulated hosts of equal and unequal size, for the hierarchical algorithm.
  { fabric: 'virtual', workers: 6, threadsPerProcess: 3 },
  { fabric: 'virtual', workers: 7, threadsPerProcess: 4 },
  ...[1, 2, 3, 5, 8].map((workers) => ({ fabric: 'threads' as const, workers })),
  ...(mpi ? [1, 2, 3, 5].map((workers) => ({ fabric: 'mpi' as const, workers })) : []),
  ...(mpi
    ? [
        [1, 1],
        [3, 3],
        [4, 2],
        [5, 1],
      ].map(([workers, threads]) => ({ fabric: 'hybrid' as const, workers: workers as number, threadsPerProcess: threads as number }))
    : []),
]

describe('communicator', () => {
  for (const each of cases) {
    const threads = each.threadsPerProcess === undefined ? '' : `, ${each.threadsPerProcess} per process`
    it(`${each.fabric}, ${each.workers} workers${threads}`, { ...releaseUnless(each.workers === 3), timeout: 60_000 }, async () => {
      // MPI processes are not shared, so that they also have to finalise.
      const keepThreads = each.fabric === 'virtual' || each.fabric === 'threads'
      const options: LaunchOptions<ChecksJob> = { ...each, module, job: { long: 1_000_003 }, keepThreads, timeoutMs: 20_000 }
      const result = await fabric.launch<ChecksJob, string[]>(options)
      expect(result.error).toBeUndefined()
      expect(result.results).toEqual(Array.from({ length: each.workers }, () => []))
      expect(result.usage.every((usage) => usage.cpuSeconds > 0)).toBe(true)
    })
  }
})
