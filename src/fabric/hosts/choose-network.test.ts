import { expect, it } from 'vitest'
import { chooseNetwork } from './choose-network.ts'

/** @param blocked - The addresses that no other host reaches */
function choose(hosts: Record<string, string[]>, blocked: RegExp, driverWorks = true) {
  const lists = Object.values(hosts)
  const machines = Object.entries(hosts).map(([name, cidrs], at) => ({
    name,
    port: 4000,
    hasWorkers: at > 0 || driverWorks,
    networks: cidrs.map((cidr) => ({ name: 'eth', cidr, address: cidr.split('/')[0]! })),
    faults: lists.map((list, to) => (to === at ? [] : list.map((cidr) => (blocked.test(cidr) ? 'no answer' : '')))),
  }))
  return chooseNetwork(machines, undefined)
}

it('keeps all networks that work', () => {
  const chosen = choose({ a: ['10.0.0.1/24', '10.1.0.1/24'], b: ['10.0.0.2/24', '10.1.0.2/24'] }, /none/)
  expect(chosen).toMatchObject({ networks: ['10.0.0.0/24', '10.1.0.0/24'], omitsSome: false, driverNetworks: undefined, problems: [] })
})

it('leaves out a network in which all hosts have one address', () => {
  const chosen = choose({ a: ['10.0.2.15/24', '10.1.0.1/24'], b: ['10.0.2.15/24', '10.1.0.2/24'] }, /2\.15/)
  expect(chosen).toMatchObject({ networks: ['10.1.0.0/24'], omitsSome: true, driverAddresses: ['10.1.0.1', '10.0.2.15'], problems: [] })
})

it('accepts hosts behind routers', () => {
  const chosen = choose({ a: ['10.0.0.1/32', '100.64.0.1/32'], b: ['10.5.0.2/32'] }, /^100/)
  expect(chosen).toMatchObject({ networks: ['10.0.0.1/32', '10.5.0.2/32'], omitsSome: true, problems: [] })
})

it('advises another driver if the hosts cannot reach a laptop', () => {
  const { problems } = choose({ laptop: ['192.168.0.7/24'], b: ['10.0.0.2/24'], c: ['10.0.0.3/24'] }, /^192/, false)
  expect(problems.map(({ message }) => message)).toEqual([expect.stringMatching(/b cannot connect to laptop .*on one of the hosts/)])
})

it('names hosts whose only address is the same', () => {
  const { problems } = choose({ a: ['10.0.2.15/24'], b: ['10.0.2.15/24'] }, /./)
  expect(problems[0]?.message).toContain('b and a have the same address')
})
