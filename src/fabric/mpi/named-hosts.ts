import { readFileSync } from 'node:fs'
import { type HostEntry, parseHostfile, parseHosts, type HostSlots } from './host-list.ts'
import { slurmSlots } from './slurm-slots.ts'

const hostOption = /^-{1,2}host$|^-H$/
const fileOption = /^-{1,2}(hostfile|machinefile|default-hostfile)$|^orte_default_hostfile$/

/**
 * The hosts on which mpirun will start processes, from the host list, mpirun's options and host files, or a Slurm allocation. May be empty.
 */
export function namedHosts(
  hosts: readonly string[] | undefined,
  mpirunArgs: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
): readonly string[] {
  if (hosts !== undefined) return [...new Set(hosts.map((host) => parseHosts([host])[0]?.name ?? ''))]
  return namedSlots(hosts, mpirunArgs, 1, env).map(({ name }) => name)
}

/**
 * Like {@link namedHosts}, with the slots. A host whose slots only mpirun knows gets an equal share of the workers, and a node of Slurm
 * gets a share in proportion to its slots.
 */
export function namedSlots(
  hosts: readonly string[] | undefined,
  mpirunArgs: readonly string[],
  workers: number,
  env: NodeJS.ProcessEnv = process.env,
): readonly HostEntry[] {
  try {
    const list = hosts ?? valuesOf(hostOption, mpirunArgs)
    const file = hostfileOf(mpirunArgs, env)
    if (list.length === 0 && !file) {
      const nodes = allocatedSlots(env)
      const total = nodes.reduce((sum, { slots }) => sum + slots, 0)
      return nodes.map(({ name, slots }) => ({ name, slots: Math.ceil((workers * slots) / total) }))
    }
    const entries = list.length > 0 ? parseHostfile(list.join()) : parseHostfile(readFileSync(file!, 'utf8'), 'all')
    return entries.map(({ name, slots }) => ({ name, slots: slots === 'all' ? Math.ceil(workers / entries.length) : slots }))
  } catch {
    // mpirun itself reports a list that it cannot read.
    return []
  }
}

/** The nodes of the current Slurm job. May be empty. */
export function allocatedSlots(env: NodeJS.ProcessEnv = process.env): HostSlots[] {
  const slots = slurmSlots(env)
  return expandNodes(env['SLURM_JOB_NODELIST'] ?? '').map((name, at) => ({ name, slots: slots[at] ?? 1 }))
}

/** The file from which mpirun reads its hosts. */
export function hostfileOf(mpirunArgs: readonly string[], env: NodeJS.ProcessEnv = process.env): string | undefined {
  return valuesOf(fileOption, mpirunArgs)[0] ?? env['OMPI_MCA_orte_default_hostfile']
}

const valuesOf = (option: RegExp, args: readonly string[]): string[] => args.filter((_, at) => option.test(args[at - 1] ?? ''))

/** Removes the options that name hosts, because mpirun would start a daemon on each of them. */
export function withoutHosts(mpirunArgs: readonly string[]): string[] {
  const namesHosts = (arg = ''): boolean => hostOption.test(arg) || fileOption.test(arg)
  return mpirunArgs.filter(
    (arg, at) => !namesHosts(arg) && !namesHosts(mpirunArgs[at - 1]) && !(/^--?mca$/.test(arg) && namesHosts(mpirunArgs[at + 1])),
  )
}

/** The names in a node list of Slurm: `gpu[1-3,07],login` are gpu1, gpu2, gpu3, gpu07 and login. */
export function expandNodes(list: string): string[] {
  return (list.match(/(?:[^,[]|\[[^\]]*\])+/g) ?? []).flatMap(expandNode)
}

function expandNode(name: string): string[] {
  const [, before, ranges, after] = /^([^[]*)\[([^\]]*)\](.*)$/.exec(name) ?? []
  if (ranges === undefined) return [name]
  const numbers = ranges.split(',').flatMap((range) => {
    const [first = '', last = first] = range.split('-')
    const count = Number(last) - Number(first) + 1
    return Array.from({ length: count }, (_, index) => String(Number(first) + index).padStart(first.length, '0'))
  })
  return numbers.flatMap((number) => expandNode(`${before}${number}${after}`))
}
