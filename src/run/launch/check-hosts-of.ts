/** The check of the hosts that comes before every plan. Commands also call it before a long read, and its result is remembered. */
import { ConfigError } from '../../base/errors.ts'
import { requireOptions } from '../../base/option-checks.ts'
import { counted } from '../../base/text/format.ts'
import { warn } from '../../base/warn.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { accessOf, startsDaemons } from '../../fabric/hosts/host-access.ts'
import { type HostAnswer, type HostSize, knownHosts, readyHosts, usableHosts } from '../../fabric/hosts/ready-hosts.ts'
import { fabricNames, usesMpi } from '../../fabric/launch.ts'
import { allocationOf, choosesOnHosts, hasOnlyHosts, type HostChoice } from '../../fabric/host-choice.ts'
import { type HostEntry, parseOpenHosts } from '../../fabric/mpi/host-list.ts'
import { startedByMpi } from '../../fabric/mpi/resident.ts'
import { spreadOptions } from '../options/known-options.ts'
import type { WorkerOptions } from '../options/spec.ts'
import { waitMs } from './host-waits.ts'
import { readHosts } from './host-source.ts'
import { slotsOf } from './share-out.ts'
import { givenWorkers, spreadOf, warnOfUnusedAccess } from './spread.ts'

/** A slot may have a task worker and a worker of the run. Together, they need about this memory before they load any rows. */
const bytesPerSlot = 2 ** 28
const [sshPort, firstUserPort] = [22, 1024]
const portFix = 'the number after a colon counts workers; for a port of ssh, add an alias with Port to ~/.ssh/config'

/** The slots of a host for which the user has given none. */
export function slotsOn({ cores, gpus, totalBytes }: HostSize, { device }: HostChoice): number {
  return Math.max(1, device === 'gpu' ? gpus : Math.min(cores, Math.floor(totalBytes / bytesPerSlot)))
}

/**
 * Checks the hosts of some options, and sends them what they lack. It only warns of a host without which the run may start.
 * @throws {ConfigError} for invalid options; {@link TransportError} with the problems of all hosts
 */
export async function checkHostsOf(options: WorkerOptions, signal?: AbortSignal): Promise<void> {
  warnOfUnusedAccess(options)
  const { fabric, hosts, hostsFrom, minWorkers, threadsPerProcess } = options
  const isFixedList = usesMpi(fabric) && hosts !== undefined && (hostsFrom ?? minWorkers) === undefined
  if (!(hasOnlyHosts(options) || isFixedList) || startedByMpi()) return
  const own = pickWorkerOptions(options)
  requireOptions('hosts', own, spreadOptions)
  if (hostsFrom === undefined)
    spreadOf({ ...own, workers: givenWorkers(own) ?? threadsPerProcess ?? 1 }, { id: 'hosts', fabrics: fabricNames })
  if (isFixedList && !startsDaemons(options)) return
  const listed = hostsFrom === undefined ? [] : await readHosts(hostsFrom, waitMs('PROGRAM'), signal ?? new AbortController().signal, 'all')
  await askHosts([...parseOpenHosts(hosts), ...listed.filter(({ slots }) => slots !== 0)], options, signal)
}

/** Like {@link checkHostsOf}, for a list that has been read. A host has no answer if it could not be judged. */
export async function askHosts(
  entries: readonly HostEntry[],
  options: WorkerOptions,
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, HostAnswer>> {
  // This comes first, because the login at the usual port may fail.
  for (const { name, slots } of entries.filter(({ slots }) => Number(slots) >= firstUserPort)) {
    const text = `hosts: ${name}:${slots} looks like a port — expected fewer than ${firstUserPort} slots (${portFix})`
    if (hasOnlyHosts(options)) throw new ConfigError(text, { option: 'hosts' })
    warn(text)
  }
  const [names, access] = [entries.map(({ name }) => name), accessOf(options)]
  const answers: ReadonlyMap<string, HostAnswer> =
    (options.hostsFrom ?? options.minWorkers) === undefined
      ? new Map((await readyHosts(names, access, signal))?.hosts.map((host) => [host.name, host]))
      : await usableHosts(names, access, signal)
  for (const { name, slots } of entries) {
    const answer = answers.get(name)
    if (answer && 'problem' in answer) warn(answer.problem)
    else if (answer && Number(slots) > answer.cores && Number(slots) < firstUserPort) {
      const fix = slots === sshPort ? portFix : `write ${name}:${answer.cores}, so that its workers do not take turns`
      const text = `hosts: ${name} has ${slots} slots, but only ${counted(answer.cores, 'core')}`
      if (slots === sshPort && givenWorkers(options) === undefined)
        throw new ConfigError(`${text} (${fix}; to start so many workers, add --workers)`, { option: 'hosts' })
      warn(`${text} (${fix})`)
    }
  }
  return answers
}

/** The option `workers`, or else the slots from which tutti will choose it, as far as they are known. */
export function expectedWorkers(options: WorkerOptions): number | undefined {
  if (!choosesOnHosts(options)) return givenWorkers(options)
  const named = parseOpenHosts(options.hosts).map(({ name, slots }) => {
    const known = knownHosts([name], accessOf(options))?.hosts[0]
    return { name, slots: slots === 'all' ? (known ? slotsOn(known, options) : 1) : slots }
  })
  return slotsOf([...named, ...allocationOf(options)]) || undefined
}
