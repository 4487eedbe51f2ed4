import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'

/** What a command and all its child processes have used. */
export interface Usage {
  readonly cpuSeconds: number
  readonly wallSeconds: number
  /** The largest sum of their resident memory. Shared pages count in each process. */
  readonly peakMiB: number
  readonly stdout: string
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
  const sampling = setInterval(() => {
    peakMiB = Math.max(peakMiB, residentMiB(String(child.pid)))
  }, sampleMs)
  const [code] = await once(child, 'close').finally(() => clearInterval(sampling))
  if (code !== 0) throw new Error(`${args.join(' ')}: ${printed.stderr.trim().split('\n').at(-1) || printed.stdout}`)
  return { cpuSeconds: childSeconds() - cpuBefore, wallSeconds: (performance.now() - started) / 1000, peakMiB, stdout: printed.stdout }
}

function residentMiB(pid: string): number {
  try {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'utf8')
    const own = Number(/^VmRSS:\s*(\d+)/m.exec(read('status'))?.[1] ?? 0) / 1024
    const children = readdirSync(`/proc/${pid}/task`).flatMap((task) => read(`task/${task}/children`).split(' ').filter(Boolean))
    return children.reduce((sum, each) => sum + residentMiB(each), own)
  } catch {
    // The process or one of its threads has just ended.
    return 0
  }
}

/** Processor time of the child processes that have ended. */
function childSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')
  return (Number(fields[13]) + Number(fields[14])) / ticksPerSecond
}
