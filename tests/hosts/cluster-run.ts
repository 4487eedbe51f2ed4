/** Runs of `tutti run` on simulated hosts. They go on until the test stops them, so no test depends on the speed of the machine. */
import { existsSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { expect, onTestFailed, onTestFinished } from 'vitest'
import { readRun, type RunRecord } from '../../dist/index.js'
import { type StartedCommand, startCommand } from '../cli/start-command.ts'
import { descendantsOf, isWorker, kill, type Running } from '../failures/processes.ts'
import { skipsWithout } from '../skips-without.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

const fifth = fileURLToPath(new URL('../../.build/openmpi/bin', import.meta.url))
const hasFifth = canHaveHosts && !skipsWithout('Open MPI 5', existsSync(join(fifth, 'mpirun')))

export const libraries = ['the installed MPI', 'Open MPI 5'] as const
export type Library = (typeof libraries)[number]

/** Whether a test runs. `MATRIX=all` also runs those that are not in the usual selection. */
export const isChosen = (library: Library, isUsual: boolean): boolean =>
  canHaveHosts && (hasFifth || library !== 'Open MPI 5') && (isUsual || process.env['MATRIX'] === 'all')

/** Hosts that exist until the end of the test. */
export function hostsWith(library: Library, count = 3): SimulatedHosts {
  const hosts = new SimulatedHosts(count, { path: library === 'Open MPI 5' ? fifth + delimiter + process.env['PATH'] : undefined })
  onTestFinished(() => hosts.close())
  return hosts
}

/** The flags for one worker on each of the first three hosts. */
export const threeWorkers = ({ addresses }: SimulatedHosts): string => `--workers 3 --hosts ${addresses.slice(0, 3).join()}`

const shortWaits = ['TUTTI_HOSTS_POLL_MS=500', 'TUTTI_HOSTS_STABLE_MS=0']
/** The hosts do not know that they share their cores, so a waiting worker would take the time of the others. Open MPI 5 can even sleep. */
export const yielding = [
  'mpi_yield_when_idle=1',
  'threads_pthreads_yield_strategy=nanosleep',
  'threads_pthreads_nanosleep_time=200000',
].map((setting) => `OMPI_MCA_${setting}`)

export class ClusterRun {
  readonly command: StartedCommand
  /** The run folder, as this process sees it. */
  readonly dir: string
  readonly #hosts: SimulatedHosts

  /** @param flags - Separated by spaces. With `--standby` alone, the command watches the shared folder */
  constructor(hosts: SimulatedHosts, flags: string, { driver = 0, isShared = false } = {}) {
    const out = join(isShared ? hosts.shared : hosts.local, 'run')
    const args =
      flags === '--standby' ? [flags, out, ...hosts.flags] : [...flags.split(' '), '--fabric', 'mpi', ...hosts.flags, '--out', out]
    this.#hosts = hosts
    this.dir = isShared ? out : hosts.localOf(driver, 'run')
    this.command = startCommand(['run', ...args], undefined, (...words) => hosts.command(driver, ...shortWaits, ...yielding, ...words))
    onTestFailed(() => console.log(this.command.stderr()))
  }

  /** The last step in the record. */
  get step(): number {
    const steps = this.#read('metrics.jsonl').match(/(?<="step":)\d+/g)
    return Number(steps?.at(-1) ?? 0)
  }

  get savedStep(): number {
    return (JSON.parse(this.#read('checkpoint/latest.json') || '{}') as { step?: number }).step ?? 0
  }

  #read(name: string): string {
    const file = join(this.dir, name)
    return existsSync(file) ? readFileSync(file, 'utf8') : ''
  }

  /** Waits until `find` returns something. @throws {Error} if the command ends before */
  async until<T>(find: () => T | false | undefined): Promise<T> {
    for (const { child } = this.command; child.exitCode === null && child.signalCode === null; await sleep(50)) {
      const found = find()
      if (found) return found
    }
    throw new Error(`the run has ended too early: ${this.command.stderr()}`)
  }

  async passes(step: number): Promise<void> {
    await this.until(() => this.step > step)
  }

  /** Waits for a worker on a host, other than `old`. */
  worker(host: number, old?: Running): Promise<Running> {
    return this.until(() => this.#hosts.processes(host).find((each) => isWorker(each) && each.pid !== old?.pid))
  }

  signal(name: NodeJS.Signals): void {
    kill(descendantsOf(this.command.child.pid as number)[0] as Running, name)
  }

  /** Presses Ctrl-C, and checks that no host keeps a process. */
  async stop(): Promise<RunRecord> {
    this.signal('SIGINT')
    expect(await this.command.ended).toBe(130)
    expect(this.command.stderr()).not.toMatch(/internal error|^\s+at |node:internal/m)
    await expectIdle(this.#hosts)
    return readRun(this.dir)
  }
}

export async function expectIdle(hosts: SimulatedHosts): Promise<void> {
  await expect.poll(() => hosts.processes().map(({ command }) => command), { timeout: 100_000, interval: 250 }).toEqual([])
}
