import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** Interval between checks, in ms. Open MPI ends a process about a second after its mpirun. */
const lookMs = 200
const segment = /\/dev\/shm\/(?:vader|sm)_segment\.\S+/g
/** The folder of one mpirun, as Open MPI 4 and 5 name it. */
const sessionFolder = /\/ompi\.[^/]+\/pid\.\d+$|\/ompi\.\d+$/

/**
 * If mpirun is killed, removes what it would have removed: this process's shared-memory files, and the session folder.
 * Processes that have them open can use them until they exit. Returns the timer.
 */
export function removeLeftoversOfMpirun(): NodeJS.Timeout {
  const mpirun = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === mpirun) return
    clearInterval(timer)
    const folder = process.env['PMIX_SERVER_TMPDIR'] ?? ''
    const isFirst = process.env['OMPI_COMM_WORLD_LOCAL_RANK'] === '0'
    const left = [...segmentsOf('/proc/self/maps'), ...(isFirst && sessionFolder.test(folder) ? [folder] : [])]
    for (const path of left) rmSync(path, { recursive: true, force: true })
  }, lookMs)
  return timer.unref()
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
  for (const name of jobs.size === 0 ? [] : readdirSync('/dev/shm'))
    if (jobs.has(jobOf(`/dev/shm/${name}`))) rmSync(`/dev/shm/${name}`, { force: true })
}

/**
 * Kills mpirun and all processes that it has started on this machine, such as ranks, or the ssh to a host that no longer responds. Also
 * removes their shared memory and temporary files. The daemons on other hosts end when they lose their connection to mpirun.
 * @param session - The process id of mpirun, which leads its own session.
 */
export function endSession(session: number): void {
  const members = processesWhere((folder) => {
    // The program name is in parentheses. State, parent, group and session follow it.
    const [, , , own] = readFileSync(`${folder}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    return Number(own) === session
  })
  // All files go before the first process, because MPI ends the others, and this one, as soon as one has died.
  const known = [process.pid, ...members].flatMap((pid) => [...(ifAlive(() => segmentsOf(`/proc/${pid}/maps`)) ?? [])])
  removeSegments(known)
  for (const pid of members) ifAlive(() => process.kill(pid, 'SIGKILL'))
  // A rank that was still starting MPI may have created its file meanwhile.
  removeSegments([...known, ...segmentsOf('/proc/self/maps')])
  const left: string[] = []
  // Open MPI 5 has a folder for each mpirun, Open MPI 4 one for each host and user with a folder for each mpirun.
  for (const name of readdirSync(tmpdir())) {
    if (name === `ompi.${session}`) left.push(join(tmpdir(), name))
    else if (name.startsWith('ompi.')) left.push(join(tmpdir(), name, `pid.${session}`))
  }
  for (const path of left) rmSync(path, { recursive: true, force: true })
}

/**
 * Ends mpirun and the other ranks of this machine after the driver has ended, because mpirun itself would take up to four seconds. Only one
 * process does this, because two could kill each other before they have removed the files. On other hosts, the parent is a daemon of Open
 * MPI, which ends with mpirun. The others remove their shared memory, because their exit can make mpirun kill the first one.
 */
export function endOrphans(): void {
  if (process.env['OMPI_COMM_WORLD_LOCAL_RANK'] === '0') endSession(process.ppid)
  else removeSegments()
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
