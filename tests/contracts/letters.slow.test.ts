import { describe, expect, it } from 'vitest'
import type { FabricName } from '../../src/fabric/index.ts'
import { fabric, hasMpi, rankModule } from './built.ts'
import type { LettersJob } from './letters-rank.ts'
import { releaseExcept } from '../slow.ts'

const module = await rankModule('letters-rank.ts')
const cases: readonly { fabric: FabricName; workers: number; threadsPerProcess?: number }[] = [
  ...(['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const).flatMap((name) =>
    [1, 2, 3, 5].map((workers) => ({ fabric: name, workers })),
  ),
  ...(hasMpi()
    ? [
        { fabric: 'hybrid' as const, workers: 2, threadsPerProcess: 1 },
        { fabric: 'hybrid' as const, workers: 3, threadsPerProcess: 3 },
        { fabric: 'hybrid' as const, workers: 4, threadsPerProcess: 2 },
      ]
    : []),
]

describe('byte messages', () => {
  it.each(cases)(
    'of any length arrive while $workers workers sum, $fabric',
    { ...releaseExcept(1, 6, 9), timeout: 60_000 },
    async (each) => {
      const isLocal = each.fabric === 'virtual' || each.fabric === 'threads'
      const seeds = isLocal ? [1, 2, 3] : [4]
      for (const seed of seeds) {
        const result = await fabric.launch<LettersJob, string[]>({
          ...each,
          module,
          job: { seed },
          keepThreads: isLocal,
          timeoutMs: 20_000,
        })
        expect(result.error).toBeUndefined()
        expect(result.results).toEqual(Array.from({ length: each.workers }, () => []))
      }
    },
  )
})
