import { expect, it } from 'vitest'
import { sharedCores } from './shared-cores.ts'
import { availableCores } from '../../base/memory/machine.ts'

it.each<[string, Parameters<typeof sharedCores>[0], number | undefined]>([
  ['threads of this machine', {}, availableCores()],
  ['ranks on other hosts', { fabric: 'mpi', hosts: ['a', 'b'] }, undefined],
  ['ranks on the hosts of a file', { fabric: 'hybrid', mpirunArg: ['--hostfile', 'hosts'] }, undefined],
  ['simulated ranks', { fabric: 'virtual' }, undefined],
])('%s', (_, settings, cores) => {
  expect(sharedCores(settings)).toBe(cores)
})
