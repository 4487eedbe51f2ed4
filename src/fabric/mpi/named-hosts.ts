import { readFileSync } from 'node:fs'
import { parseHosts } from './host-list.ts'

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
  const argumentOf = (option: RegExp): string | undefined =>
    mpirunArgs[mpirunArgs.findIndex((arg) => option.test(arg)) + 1 || mpirunArgs.length]
  const list = hosts?.map((host) => parseHosts([host])[0]?.name ?? '') ?? argumentOf(hostOption)?.split(',').map(withoutSlots)
  if (list !== undefined) return [...new Set(list)]
  const file = argumentOf(fileOption) ?? env['OMPI_MCA_orte_default_hostfile']
  if (file !== undefined) return [...new Set(hostsInFile(file))]
  return expandNodes(env['SLURM_JOB_NODELIST'] ?? '')
}

const withoutSlots = (host: string): string => host.replace(/:.*/, '')

/** Reads a host file. A line is `[user@]name [slots=2]`, or `^name` to exclude a host. mpirun itself reports an unreadable file. */
function hostsInFile(path: string): string[] {
  try {
    const lines = readFileSync(path, 'utf8').replaceAll(/#.*/g, '').split('\n')
    return lines.flatMap((line) => /^\s*([^\s^]\S*)/.exec(line)?.[1] ?? []).map(withoutSlots)
  } catch {
    return []
  }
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
