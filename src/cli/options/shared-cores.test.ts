import { availableParallelism } from 'node:os'
import { expect, it } from 'vitest'
import { sharedCores } from './shared-cores.ts'

it.each<[string, Parameters<typeof sharedCores>[0], number | undefined]>([
  ['threads of this machine', {}, availableParallelism()],
  ['ranks on other hosts', { fabric: 'mpi', hosts: ['a', 'b'] }, undefined],
  ['ranks on the hosts of a file', { fabric: 'hybrid', mpirunArg: ['--hostfile', 'hosts'] }, undefined],
  ['simulated ranks', { fabric: 'virtual' }, undefined],
])('%s', (_, settings, cores) => {
  expect(sharedCores(settings)).toBe(cores)
})
