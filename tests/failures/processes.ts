import { existsSync, readdirSync, readFileSync } from 'node:fs'

/** A process as Linux shows it. */
export interface Running {
  readonly pid: number
  /** Its rank, if mpirun has started it. */
  readonly rank: number | undefined
  readonly command: string
  /** The files of its shared memory. */
  readonly segments: readonly string[]
}

export const isLauncher = ({ command }: Running): boolean => /^\S*(mpirun|prterun)/.test(command)
export const isWorker = ({ command }: Running): boolean => /^\S*node .*process-entry/.test(command) && !command.includes('remote-shell')

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

/** All processes below the process `pid`. */
export function descendantsOf(pid: number): Running[] {
  const parents = new Map<number, number>()
  for (const name of readdirSync('/proc')) {
    const stat = textOf(`/proc/${name}/stat`)
    if (/^\d+$/.test(name) && stat !== '') parents.set(Number(name), Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]))
  }
  const found = [pid]
  for (const parent of found) for (const [child, of] of parents) if (of === parent) found.push(child)
  return found.slice(1).map(describeProcess)
}

/** The command is empty if the process has ended. */
export function describeProcess(pid: number): Running {
  const rank = /\bOMPI_COMM_WORLD_RANK=(\d+)/.exec(textOf(`/proc/${pid}/environ`))?.[1]
  return {
    pid,
    rank: rank === undefined ? undefined : Number(rank),
    command: textOf(`/proc/${pid}/cmdline`).replaceAll('\0', ' '),
    segments: [...new Set(textOf(`/proc/${pid}/maps`).match(/\/dev\/shm\/\S+/g))],
  }
}

export function kill({ pid }: Running, signal: NodeJS.Signals = 'SIGKILL'): void {
  try {
    process.kill(pid, signal)
  } catch (error) {
    // It may have ended since it was listed.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** The processes that still run, and their shared memory that still exists. */
export function leftOf(processes: readonly Running[]): string[] {
  const running = processes.filter(({ pid }) => !['', 'Z'].includes(/\) (\w)/.exec(textOf(`/proc/${pid}/stat`))?.[1] ?? ''))
  const segments = new Set(processes.flatMap((each) => each.segments))
  return [...running.map(({ pid, command }) => `${pid} ${command}`), ...[...segments].filter((path) => existsSync(path))]
}
