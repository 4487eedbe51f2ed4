import { afterEach, expect, it, vi } from 'vitest'
import { mpirunFlags } from '../../fabric/mpi/mpirun-flags.ts'
import { type AutoOptions, mostWorkers, usefulWorkers } from './auto-workers.ts'
import { HostPool } from './host-pool.ts'
import { shareOut } from './share-out.ts'

afterEach(() => void vi.unstubAllEnvs())

const wholeNodes = { SLURM_JOB_NODELIST: 'n[1-3]', SLURM_TASKS_PER_NODE: '1(x3)', SLURM_JOB_CPUS_PER_NODE: '8(x2),4' }

it.each<[string, Record<string, string>, AutoOptions, string]>([
  ['whole nodes', {}, {}, 'n1:8,n2:8,n3:4'],
  ['uneven tasks', { SLURM_NTASKS: '7', SLURM_TASKS_PER_NODE: '3,2(x2)' }, {}, 'n1:3,n2:2,n3:2'],
  ['tasks with several CPUs', { SLURM_NTASKS: '3', SLURM_CPUS_PER_TASK: '4' }, {}, 'n1:4,n2:4,n3:4'],
  ['a small job', {}, { [usefulWorkers]: 10 }, 'n1:4,n2:4,n3:2'],
  ['a tiny job', {}, { [usefulWorkers]: 0.1 }, 'n1:1,n2:1,n3:1'],
  ['a job with two parts', {}, { [mostWorkers]: 2 }, 'n1:1,n2:1'],
  ['processes of three threads', {}, { fabric: 'hybrid', threadsPerProcess: 3 }, 'n1:6,n2:6,n3:3'],
])('auto in an allocation: %s', async (_, variables, options, expected) => {
  for (const [name, value] of Object.entries({ ...wholeNodes, ...variables })) vi.stubEnv(name, value)
  using pool = new HostPool({ fabric: 'mpi', workers: 'auto', ...options })
  const [first] = await pool.next()
  expect(String(first?.hosts)).toBe(expected)
})

it('gives workers beyond the slots only to hosts without a number', () => {
  const hosts = [false, true].map((isOpen, at) => ({ name: `n${at}`, slots: 2, isOpen }))
  expect(shareOut(7, hosts).map(({ slots }) => slots)).toEqual([2, 5])
})

it('lets idle workers yield only if they take all cores of a host', () => {
  const flags = (...cores: number[]) => mpirunFlags({ numProcesses: 6, threadsPerProcess: 1, hosts: ['a:4', 'b:2'], cores })
  expect(flags(8, 4)).not.toContain('mpi_yield_when_idle')
  expect(flags(8, 2)).toContain('mpi_yield_when_idle')
})
