import { resolve } from 'node:path'
import { writeFailure } from '../../base/files/replace-file.ts'
import { type FileRequest, FileServer } from '../../engine/checkpoint/file-server.ts'
import { ownerOf } from '../../engine/checkpoint/folder-files.ts'
import { endAttempt, finishedRescues } from '../../engine/checkpoint/rescue.ts'
import { isLocked } from '../../engine/records/folder-lock.ts'
import { readConfig } from '../../engine/records/run-folder.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { namedHosts } from '../../fabric/mpi/named-hosts.ts'
import { residentWorld } from '../../fabric/mpi/resident.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { accessOf, type HostAccess } from '../../fabric/hosts/host-access.ts'
import { warn } from '../../base/warn.ts'

/** A host that has not started its process within this time is left out, in ms. */
const startMs = 10_000

interface Resumed extends HostAccess {
  /** The run folder. */
  readonly resume?: string | undefined
  readonly hosts?: readonly string[] | undefined
  readonly hostsFrom?: unknown
}

/** If the driver of the resumed run was lost, makes a checkpoint from the files that its workers left here or on their hosts. */
export async function recoverCheckpoint(options: Resumed, signal?: AbortSignal): Promise<void> {
  const { resume, hosts, hostsFrom, mpirunArgs = [] } = options
  if (typeof resume !== 'string') return
  const dir = resolve(resume, 'checkpoint')
  const id = ownerOf(dir)
  if (id === undefined || isLocked(resume)) return
  const config = readConfig(resume)
  const hadProcesses = config !== undefined && usesMpi(config.fabric)
  // Replicas differ by at most one step, which is not worth the wait for a host that is down.
  if (hadProcesses && !(await finishedRescues(dir, id)).some(({ rank }) => rank === undefined) && residentWorld() === undefined) {
    const job = { id, dir, ownsFolder: true, isRemote: true }
    using server = new FileServer(job)
    const fetchFrom = async (host: string): Promise<void> => {
      const late = new AbortController()
      const timer = setTimeout(() => late.abort(), startMs).unref()
      const { error } = await launch({
        fabric: 'mpi',
        workers: 1,
        hosts: [host],
        ...accessOf(options),
        module: new URL('./rescue-module.js', import.meta.url),
        job,
        stopAtOnce: signal ? AbortSignal.any([signal, late.signal]) : late.signal,
        onEvent: () => clearTimeout(timer),
        answer: (request) => server.answer(request as FileRequest),
      })
      if (error && !signal?.aborted) warn(`resume: host ${host} sent no saved state, so steps may be repeated`)
    }
    await Promise.all(namedHosts(hostsFrom ? config.hosts : hosts, mpirunArgs).map(fetchFrom))
  }
  if (signal?.aborted || ownerOf(dir) !== id) return
  const failure = writeFailure(() => endAttempt(dir))
  if (failure) warn(failure.message)
}
