import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { note, warn } from '../../base/warn.ts'
import { type HostSlots, parseOpenHosts } from '../../fabric/mpi/host-list.ts'
import { namedHosts } from '../../fabric/mpi/named-hosts.ts'
import type { WorkerOptions } from '../options/spec.ts'
import { slotsOf } from './share-out.ts'
import { givenWorkers, type Spread } from './spread.ts'

type Chosen = WorkerOptions & { readonly workers: number }

/** Says what tutti has chosen. @param offered - The hosts that respond */
export function noteChoice({ workers, fabric, hosts = [] }: Chosen, offered: readonly HostSlots[], options: WorkerOptions): void {
  const [used, slots] = [namedHosts(hosts, []), slotsOf(offered)]
  const idle = offered.map(({ name }) => name).filter((name) => !used.includes(name))
  const parts = [
    `using ${counted(workers, 'worker')} with the fabric ${fabric} on ${listed(hosts)}`,
    idle.length > 0 && `no worker runs on ${listed(idle)}`,
    workers < slots && givenWorkers(options) === undefined && `all ${slots} slots would not suit this job (to try them, set --workers)`,
    workers > slots && `they take turns on ${counted(slots, 'slot')}`,
  ]
  note(parts.filter(Boolean).join('; '))
}

/** Warns if the user's own choice of fabric, workers and hosts leaves a host idle, or exceeds its slots. */
export function warnOfShares({ hosts, shares, threadsPerProcess }: Spread): void {
  if (shares === undefined) return
  const workersOn = (host: string): number => shares.find(({ name }) => name === host)?.slots ?? 0
  const entries = parseOpenHosts(hosts)
  const idle = entries.map(({ name }) => name).filter((name) => workersOn(name) === 0)
  if (idle.length > 0) warn(`hosts: no worker runs on ${listed(idle)} (raise workers, or leave out fabric to spread them over all hosts)`)
  for (const { name, slots } of entries)
    if (slots !== 'all' && workersOn(name) > slots)
      warn(`hosts: ${name} has ${counted(slots, 'slot')}, but gets a process with ${threadsPerProcess} workers (lower threadsPerProcess)`)
}
