import { describe, expect, it } from 'vitest'
import { hybridThreads, leavesThisHost, numberOfHosts, parseHosts, processHosts, requireSlots } from './host-list.ts'

describe('a host list', () => {
  it('consists of names with optional slots', () => {
    expect(parseHosts(['a', 'b.example:12', '10.0.0.1:*', '+n0'])).toEqual([
      { name: 'a', slots: 1 },
      { name: 'b.example', slots: 12 },
      { name: '10.0.0.1', slots: 'all' },
      { name: '+n0', slots: 1 },
    ])
  })

  it.each([['a:'], ['a:0'], ['a:x'], ['a b'], ['a,b'], ['']])('rejects %j', (host) => {
    expect(() => parseHosts([host])).toThrow(/^hosts: not a host/)
  })

  it('must not be empty', () => {
    expect(() => parseHosts([])).toThrow(/empty/)
  })

  it.each([
    ['one rank a process', ['a:2', 'b'], 3, 1, ['a:2', 'b:1']],
    ['ranks become processes', ['a:8', 'b:8'], 4, 4, ['a:2', 'b:2']],
    ['fewer ranks than slots: on every host', ['a:8', 'b:8'], 2, 4, ['a:1', 'b:1']],
    ['at least one process a host', ['a', 'b'], 2, 4, ['a:1', 'b:1']],
    ['different hosts keep what fits', ['a:4', 'b:12'], 4, 4, ['a:1', 'b:3']],
    ['what mpirun finds there', ['a:*', 'b:*'], 2, 4, ['a:*', 'b:*']],
  ] as const)('%s', (_, hosts, numProcesses, ranksPerProcess, expected) => {
    expect(processHosts(hosts, numProcesses, ranksPerProcess)).toEqual(expected)
  })
})

describe('slots', () => {
  it.each([
    [['a:2', 'b'], 3, 1, []],
    [['a', 'b'], 2, 4, []],
    [['a:*'], 9, 1, []],
    [['a'], 2, 1, ['--oversubscribe']],
  ] as const)('of %j are enough for %i processes of %i ranks', (hosts, numProcesses, ranksPerProcess, mpirunArgs) => {
    expect(() => requireSlots(hosts, numProcesses, ranksPerProcess, mpirunArgs)).not.toThrow()
  })

  it.each([
    [['a', 'b'], 3, 1, /3 processes, got 2 \(.* a:2\)$/],
    [['a:4', 'b:4'], 4, 4, /4 processes, got 2 \(.* a:8\)$/],
  ] as const)('of %j are too few for %i processes of %i ranks', (hosts, numProcesses, ranksPerProcess, message) => {
    expect(() => requireSlots(hosts, numProcesses, ranksPerProcess)).toThrow(message)
  })
})

it.each([
  [4, ['b:3', 'c:1'], 1],
  [12, ['b:8', 'c:4'], 4],
  [16, ['b:8', 'c:8'], 8],
  [8, ['b', 'c'], 4],
  [4, ['b:1', 'c:1'], 2],
])('%i workers of hybrid on %j form processes of %i', (workers, hosts, expected) => {
  expect(hybridThreads(workers, hosts)).toBe(expected)
})

describe('leavesThisHost', () => {
  it.each([
    [undefined, [], {}, false],
    [['a'], [], {}, true],
    [undefined, ['--hostfile', 'hosts'], {}, true],
    [undefined, ['-H', 'a,b'], {}, true],
    [undefined, ['--mca', 'btl', 'tcp,self'], {}, false],
    [undefined, ['--mca', 'orte_default_hostfile', 'hosts'], {}, true],
    [undefined, [], { SLURM_JOB_ID: '7', SLURM_JOB_NUM_NODES: '2' }, true],
    [undefined, [], { SLURM_JOB_ID: '7', SLURM_JOB_NUM_NODES: '1' }, false],
    [undefined, [], { PBS_NODEFILE: '/var/spool/nodes' }, true],
    [undefined, [], { OMPI_MCA_orte_default_hostfile: 'hosts' }, true],
  ])('hosts %j, arguments %j, environment %j: %j', (hosts, args, env, expected) => {
    expect(leavesThisHost(hosts, args, env)).toBe(expected)
  })
})

it.each([
  [['a:8', 'b:8', 'c'], {}, 3],
  [undefined, { SLURM_JOB_ID: '7', SLURM_JOB_NUM_NODES: '4' }, 4],
  [[], {}, 1],
])('numberOfHosts of %j in environment %j is %i', (hosts, env, expected) => {
  expect(numberOfHosts(hosts, env)).toBe(expected)
})
