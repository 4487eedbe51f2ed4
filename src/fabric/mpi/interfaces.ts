import { existsSync, readdirSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { readText } from '../../base/memory/machine.ts'

/** A network interface of this machine. */
export interface Network {
  /** Name of the interface, such as `eth0`. */
  readonly name: string
  readonly address: string
  /** The address with the length of its prefix, such as `10.0.0.1/24`. */
  readonly cidr: string
}

/** Local bridges that Docker, Podman, libvirt and LXC create for containers and virtual machines. */
const bridge = /^(docker|podman|cni-podman|virbr|lxcbr|lxdbr|incusbr)\d+$|^br-[0-9a-f]{12}$/

/**
 * The IPv4 networks of this machine, without the loopback. Container bridges are listed separately. They have the same address on every
 * host, so they cannot reach other hosts.
 */
export function ownNetworks(): { readonly outside: readonly Network[]; readonly bridges: readonly Network[] } {
  const all = Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
    entries.flatMap(({ family, internal, address, cidr }) =>
      family === 'IPv4' && !internal ? [{ name, address, cidr: cidr ?? address }] : [],
    ),
  )
  return { outside: all.filter(({ name }) => !bridge.test(name)), bridges: all.filter(({ name }) => bridge.test(name)) }
}

/**
 * The names of the interfaces that lead to no other host: container bridges, and links without a carrier. Node does not list the latter,
 * but Open MPI uses them.
 */
export function deadEnds(): string[] {
  const folder = '/sys/class/net'
  const unplugged = (existsSync(folder) ? readdirSync(folder) : []).filter((name) => readText(`${folder}/${name}/carrier`)?.trim() === '0')
  return [...new Set([...ownNetworks().bridges.map(({ name }) => name), ...unplugged])]
}

/** `10.0.0.7/24` → `10.0.0.0/24`. */
export function networkOf(cidr: string): string {
  const [address = '', prefix = '32'] = cidr.split('/')
  const bits = address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0)
  const size = 2 ** (32 - Number(prefix))
  const first = bits - (bits % size)
  return `${[24, 16, 8, 0].map((shift) => Math.floor(first / 2 ** shift) % 256).join('.')}/${prefix}`
}
