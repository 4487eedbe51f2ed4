import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { sumOf } from '../../src/base/sums.ts'

/** What a command and all its child processes have used. */
export interface Usage {
  readonly cpuSeconds: number
  readonly wallSeconds: number
  /** The largest sum of their resident memory. Shared pages count in each process. */
  readonly peakMiB: number
  readonly stdout: string
}

interface Sample {
  readonly pid: string
  readonly residentMiB: number
  readonly cpuSeconds: number
}

const ticksPerSecond = 100

/** Runs a command to its end. Needs Linux. @throws {Error} with its last line if it fails */
export async function measure(command: string, args: readonly string[], sampleMs = 50): Promise<Usage> {
  const [cpuBefore, started] = [childSeconds(), performance.now()]
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  const printed = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    child[name].on('data', (text) => {
      printed[name] += text
    })
  let peakMiB = 0
  const secondsOf = new Map<string, number>()
  const sampling = setInterval(() => {
    const samples = samplesFrom(String(child.pid))
    peakMiB = Math.max(peakMiB, sumOf(samples.map(({ residentMiB }) => residentMiB)))
    for (const { pid, cpuSeconds } of samples) secondsOf.set(pid, cpuSeconds)
  }, sampleMs)
  const [code] = await once(child, 'close').finally(() => clearInterval(sampling))
  if (code !== 0) throw new Error(`${args.join(' ')}: ${printed.stderr.trim().split('\n').at(-1) || printed.stdout}`)
  // Linux counts only the children that a command has waited for, which leaves out those of mpirun. The samples miss short ones.
  const cpuSeconds = Math.max(childSeconds() - cpuBefore, sumOf([...secondsOf.values()]))
  return { cpuSeconds, wallSeconds: (performance.now() - started) / 1000, peakMiB, stdout: printed.stdout }
}

/** The present state of a process and of all its descendants. */
function samplesFrom(pid: string): Sample[] {
  try {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'utf8')
    const residentMiB = Number(/^VmRSS:\s*(\d+)/m.exec(read('status'))?.[1] ?? 0) / 1024
    const children = readdirSync(`/proc/${pid}/task`).flatMap((task) => read(`task/${task}/children`).split(' ').filter(Boolean))
    return [{ pid, residentMiB, cpuSeconds: secondsIn(pid, 'own') }, ...children.flatMap(samplesFrom)]
  } catch {
    // The process or one of its threads has just ended.
    return []
  }
}

/** Processor time of the child processes that have ended. */
const childSeconds = (): number => secondsIn('self', 'children')

function secondsIn(pid: string, whose: 'own' | 'children'): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')
  const user = whose === 'own' ? 11 : 13
  return (Number(fields[user]) + Number(fields[user + 1])) / ticksPerSecond
}
