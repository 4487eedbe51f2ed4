import { memoryFor } from '../../base/memory/machine.ts'
import { type Job, userFilesOf } from '../../engine/job/job.ts'
import { heldHere } from '../../engine/rows/data-reference.ts'
import { knownHosts } from '../../fabric/hosts/ready-hosts.ts'
import { freeOnHosts } from './free-on-hosts.ts'
import type { Spread } from './spread.ts'
import { hasTaskProcesses, taskWorkerBytes } from './start-workers.ts'

/** The processes of a run on one host, and the memory that they find there. */
export interface HostRoom {
  /** Undefined for a run on one machine, and if the hosts have not been checked. */
  readonly name?: string
  readonly firstProcess: number
  readonly processes: number
  /** The memory that the driver and the task workers already have on this host. */
  readonly takenBytes: number
  /** Whether the run will use the processes of the task workers, so that `takenBytes` includes them. */
  readonly hasProcesses: boolean
  freeBytes(neededBytes: number): number
}

/** One room for each host with workers. Unchecked hosts are taken to be like the driver's. */
export function hostRooms(spread: Spread, job: Job): HostRoom[] {
  const { shares = [], access = {}, processesOnHost, threadsPerProcess } = spread
  const features = spread.isLocal ? undefined : heldHere(job.data)?.features
  const measured = features && freeOnHosts(features)
  const driverBytes = process.memoryUsage.rss()
  const taskBytes = taskWorkerBytes() / spread.processes
  const hasProcesses = hasTaskProcesses(spread) && Object.keys(userFilesOf(job)).length === 0
  const freeHere = (neededBytes: number): number => memoryFor(neededBytes).freeBytes
  const names = shares.map(({ name }) => name)
  const checked = names.length > 0 ? knownHosts(names, access)?.hosts : undefined
  if (checked === undefined) {
    const freeBytes = measured ? () => Math.min(...measured.values()) : freeHere
    const takenBytes = driverBytes + taskBytes * processesOnHost
    return [{ firstProcess: 0, processes: processesOnHost, takenBytes, hasProcesses, freeBytes }]
  }
  let end = 0
  return shares.map(({ name, slots }) => {
    const host = checked.find((each) => each.name === name)!
    const [processes, hasDriver] = [slots / threadsPerProcess, host.survey === undefined]
    end += processes
    return {
      name,
      firstProcess: end - processes,
      processes,
      takenBytes: (hasDriver ? driverBytes : 0) + taskBytes * processes,
      hasProcesses,
      freeBytes: hasDriver ? freeHere : () => measured?.get(host.hostname) ?? host.freeBytes,
    }
  })
}
