import { expect, it } from 'vitest'
import { MemoryError } from '../../base/errors.ts'
import { findSystem } from '../../systems/index.ts'
import type { SpreadOptions } from '../options/spec.ts'
import { learnsAsOne } from '../plan/plan.ts'
import { fastestWorkers, onChosenWorkers, withChosenWorkers } from './auto-workers.ts'
import { systemSizes } from '../../systems/job-sizes.ts'

const long = { seconds: 1000 }

it('gives longer jobs more workers, within the cores, the parts and the memory', () => {
  expect([0.1, 1, 1000].map((seconds) => fastestWorkers({}, { seconds }, 32))).toEqual([1, 7, 32])
  expect(fastestWorkers({}, { ...long, syncSeconds: 600 }, 32)).toBe(1)
  expect(fastestWorkers({}, { ...long, parts: 3 }, 32)).toBe(3)
  expect(fastestWorkers({ fabric: 'mpi', minWorkers: 2 }, { seconds: 0 }, 32)).toBe(2)
  expect(fastestWorkers({ memory: 2 ** 30 }, long, 32)).toBe(2)
  expect(fastestWorkers({ fabric: 'hybrid', threadsPerProcess: 4 }, long, 10)).toBe(8)
})

it.each<SpreadOptions>([{ reproducible: true }, { fabric: 'virtual' }, { hostsFrom: 'hosts' }, { workers: 3 }])(
  'leaves %o alone',
  (given) => {
    const options: SpreadOptions = { workers: 'auto', ...given }
    expect(withChosenWorkers(options, () => long)).toBe(options)
  },
)

it('halves a number that the plan refuses, unless the user has set it', async () => {
  const run = ({ workers }: SpreadOptions) => (Number(workers) > 2 ? Promise.reject(new MemoryError('full')) : Promise.resolve(workers))
  const slots: SpreadOptions = { fabric: 'mpi', hosts: ['localhost:8'] }
  expect(await onChosenWorkers({ ...slots, workers: 'auto' }, () => long, run)).toBe(2)
  await expect(onChosenWorkers({ ...slots, workers: 8 }, () => long, run)).rejects.toThrow('full')
})

it('has sizes only for systems that learn the same as one worker', () => {
  expect(Object.keys(systemSizes).filter((id) => !learnsAsOne(findSystem(id)))).toEqual([])
})
