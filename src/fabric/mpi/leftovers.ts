import { lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const segment = /\/dev\/shm\/(?:vader|sm)_segment\.\S+/g
/** The folder of one mpirun or daemon, as Open MPI 4 and 5 name it. */
const sessionFolder = /\/ompi\.[^/]+\/(pid|jf)\.\d+$|\/(ompi|prted)\.\d+$/

/**
 * Removes this process's shared-memory file once the other processes have opened it, so that it cannot stay behind after a kill.
 * @returns a function that creates a stand-in with the id of the daemon, because `MPI_Finalize` warns if it is missing
 */
export function unlinkOwnSegment(): () => void {
  const own = [...segmentsOf('/proc/self/maps')].find((path) => path.endsWith(`.${process.env['OMPI_COMM_WORLD_LOCAL_RANK']}`))
  if (own === undefined) return () => {}
  rmSync(own, { force: true })
  return () => writeFileSync(own, process.env['TUTTI_MPI_DAEMON'] ?? '', { flag: 'wx' })
}

/** The shared-memory files of Open MPI that a process has mapped. `maps` is the path of its `/proc/PID/maps`. */
export function segmentsOf(maps: string): ReadonlySet<string> {
  return new Set(process.platform === 'linux' ? readFileSync(maps, 'utf8').match(segment) : [])
}

/**
 * Removes the shared-memory files of an MPI job (default: that of this process). Processes that have them open can still use them.
 * @param known - Some files of the job. Their names differ only in the rank at the end
 */
export function removeSegments(known: Iterable<string> = segmentsOf('/proc/self/maps')): void {
  const jobOf = (path: string): string => path.replace(/\.\d+$/, '')
  const jobs = new Set(Array.from(known, jobOf))
  for (const name of jobs.size === 0 ? [] : readdirSync('/dev/shm')) if (jobs.has(jobOf(`/dev/shm/${name}`))) remove(`/dev/shm/${name}`)
}

/**
 * Kills mpirun and all processes that it has started on this machine, such as ranks, or the ssh to a host that no longer responds. Also
 * removes their shared memory and temporary files. The daemons on other hosts end when they lose their connection to mpirun.
 * @param session - The process id of mpirun, which leads its own session, or of a daemon.
 * @param sparesWorkers - Leave the workers alive, because they may still be saving.
 */
export function endSession(session: number, sparesWorkers = false): void {
  const members = processesWhere((folder) => {
    // The program name is in parentheses. State, parent, group and session follow it.
    const [, parent, , own] = readFileSync(`${folder}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    const isMember = Number(own) === session || Number(parent) === session || folder === `/proc/${session}`
    return isMember && !(sparesWorkers && readFileSync(`${folder}/cmdline`, 'utf8').includes('process-entry.js'))
  })
  // All files go before the first process, because MPI ends the others, and this one, as soon as one has died.
  const known = [process.pid, ...members].flatMap((pid) => [...(ifAlive(() => segmentsOf(`/proc/${pid}/maps`)) ?? [])])
  removeSegments(known)
  for (const pid of members) ifAlive(() => process.kill(pid, 'SIGKILL'))
  // A rank that was still starting MPI may have created its file meanwhile.
  removeSegments([...known, ...segmentsOf('/proc/self/maps')])
  const left = standInsOf(session)
  // Open MPI 5 has a folder for each mpirun, Open MPI 4 one for each host and user with a folder for each mpirun.
  for (const name of ifAlive(() => readdirSync(tmpdir())) ?? []) {
    if (name === `ompi.${session}`) left.push(join(tmpdir(), name))
    else if (name.startsWith('ompi.')) left.push(join(tmpdir(), name, `pid.${session}`))
  }
  for (const path of left) remove(path)
}

/** The stand-ins of {@link unlinkOwnSegment} that processes have left, because they were killed in `MPI_Finalize`. */
function standInsOf(session: number): string[] {
  const id = String(session)
  const paths = (ifAlive(() => readdirSync('/dev/shm')) ?? []).flatMap((name) => `/dev/shm/${name}`.match(segment) ?? [])
  return paths.filter((path) => ifAlive(() => lstatSync(path).size === id.length && readFileSync(path, 'utf8') === id))
}

/** Cleaning must never throw, and the folders of other accounts have similar names. */
function remove(path: string): void {
  ifAlive(() => lstatSync(path).uid === process.getuid?.() && rmSync(path, { recursive: true, force: true }))
}

/**
 * After a failure, ends the daemon of Open MPI that has started this process, and removes its files. On a host that is cut off, the daemon
 * would stay for minutes. On the driver's host, it is mpirun, which the driver ends if it can.
 */
export function endDaemon(isDriverLost: boolean): void {
  removeSegments()
  const daemon = Number(process.env['TUTTI_MPI_DAEMON'])
  const name = ifAlive(() => readFileSync(`/proc/${daemon}/comm`, 'utf8').trim())
  const isOurs = /^[op]rted$/.test(name ?? '') || (isDriverLost && /^(mpirun|[op]rte)/.test(name ?? ''))
  // Slurm would kill all processes of the daemon with it, including those that still save.
  if (process.env['SLURM_STEP_ID'] !== undefined || (name !== undefined && !isOurs)) return
  // The folder goes first, because a process inside `MPI_Init` ends with its daemon.
  const folder = process.env['PMIX_SERVER_TMPDIR'] ?? ''
  const isOfSession = sessionFolder.test(folder)
  if (isOfSession) remove(folder)
  // This also ends the shells. The system then sends SIGHUP to a worker that is frozen.
  ifAlive(() => endSession(daemon, true))
  // A daemon that was still starting may have written into its folder meanwhile.
  if (isOfSession) remove(folder)
}

/** Ends the daemons of Open MPI on this machine that have `mark` on their command line ({@link daemonMark}). */
export function endMarked(mark: string): void {
  const marked = processesWhere((folder) => readFileSync(`${folder}/cmdline`, 'utf8').includes(`${daemonMark}\0${mark}`))
  for (const pid of marked) ifAlive(() => process.kill(pid, 'SIGTERM'))
}

/** A parameter that Open MPI does not know. It passes parameters of this form on to its daemons, which identifies them. */
export const daemonMark = 'oob_tutti_run'

/** The ids of the other processes that pass a test. @param test - Receives the `/proc` folder of each process */
function processesWhere(test: (folder: string) => boolean): number[] {
  const pids = process.platform === 'linux' ? readdirSync('/proc').map(Number) : []
  return pids.filter((pid) => pid > 0 && pid !== process.pid && ifAlive(() => test(`/proc/${pid}`)))
}

/** Returns undefined if the action fails, because its process has ended meanwhile. */
function ifAlive<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}
