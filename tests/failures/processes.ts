import { existsSync, readdirSync, readFileSync } from 'node:fs'

/** A process as Linux shows it. */
export interface Running {
  readonly pid: number
  readonly command: string
  /** The files of its shared memory. */
  readonly segments: readonly string[]
}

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
  return found.slice(1).map((each) => ({
    pid: each,
    command: textOf(`/proc/${each}/cmdline`).replaceAll('\0', ' '),
    segments: [...new Set(textOf(`/proc/${each}/maps`).match(/\/dev\/shm\/\S+/g))],
  }))
}

/** The processes that still run, and their shared memory that still exists. */
export function leftOf(processes: readonly Running[]): string[] {
  const running = processes.filter(({ pid }) => !['', 'Z'].includes(/\) (\w)/.exec(textOf(`/proc/${pid}/stat`))?.[1] ?? ''))
  const segments = new Set(processes.flatMap((each) => each.segments))
  return [...running.map(({ pid, command }) => `${pid} ${command}`), ...[...segments].filter((path) => existsSync(path))]
}
