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
 * Kills mpirun and all processes that it has started on this machine, such as ranks, or the ssh to a host that no longer responds. Also
 * removes their shared memory and temporary files. The daemons on other hosts end when they lose their connection to mpirun.
 * @param session - The process id of mpirun, which leads its own session.
 */
export function endSession(session: number): void {
  const left = new Set(segmentsOf('/proc/self/maps'))
  endWhere((folder) => {
    // The program name is in parentheses. State, parent, group and session follow it.
    const [, , , own] = readFileSync(`${folder}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ')
    if (Number(own) !== session) return false
    for (const path of segmentsOf(`${folder}/maps`)) left.add(path)
    return true
  }, 'SIGKILL')
  // Open MPI 5 has a folder for each mpirun, Open MPI 4 one for each host and user with a folder for each mpirun.
  for (const name of readdirSync(tmpdir())) {
    if (name === `ompi.${session}`) left.add(join(tmpdir(), name))
    else if (name.startsWith('ompi.')) left.add(join(tmpdir(), name, `pid.${session}`))
  }
  for (const path of left) rmSync(path, { recursive: true, force: true })
}

/**
 * Ends mpirun and the other ranks of this machine after the driver has ended, because mpirun itself would take up to four seconds. Only one
 * process does this, because two could kill each other before they have removed the files. On other hosts, the parent is a daemon of Open
 * MPI, which ends with mpirun.
 */
export function endOrphans(): void {
  if (process.env['OMPI_COMM_WORLD_LOCAL_RANK'] === '0') endSession(process.ppid)
}

/** Ends the daemons of Open MPI on this machine that have `mark` on their command line ({@link daemonMark}). */
export function endMarked(mark: string): void {
  endWhere((folder) => readFileSync(`${folder}/cmdline`, 'utf8').includes(`${daemonMark}\0${mark}`), 'SIGTERM')
}

/** A parameter that Open MPI does not know. It passes parameters of this form on to its daemons, which identifies them. */
export const daemonMark = 'oob_tutti_run'

/** @param test - Receives the `/proc` folder of each process */
function endWhere(test: (folder: string) => boolean, signal: NodeJS.Signals): void {
  if (process.platform !== 'linux') return
  for (const pid of readdirSync('/proc')) {
    if (!/^\d+$/.test(pid) || Number(pid) === process.pid) continue
    try {
      if (test(`/proc/${pid}`)) process.kill(Number(pid), signal)
    } catch {
      // The process has ended meanwhile.
    }
  }
}
