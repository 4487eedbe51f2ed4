/** What the driver of two MPI processes needs for logistic regression on the flights, and on ten times as many. */
import { lstatSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { runJob } from './timing.ts'
import { onMpi } from './sides.ts'
import { flights, type Table } from './tables.ts'

export { threads } from './compare.ts'

const figures = [
  ['seconds', 'time of the command', 's'],
  ['driverSeconds', 'processor time of the driver', 's'],
  ['share', 'share of the driver in all processor time', '%'],
  ['memory', 'peak memory of the driver', 'MB'],
  ['disk', 'scratch files of the driver', 'MB'],
] as const

type Usage = Record<(typeof figures)[number][0], number>

/** The unit of times in /proc. */
const ticksPerSecond = 100

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  if (onMpi.missing()) return context.log(`jobs: the driver is left out (${onMpi.missing()})`)
  const small = flights(context)
  if (!small) return
  const large = flights(context, 160)!
  const rounds: (readonly [small: Usage, large: Usage])[] = []
  while (rounds.length < (context.rounds ?? 1)) rounds.push([await usageOn(small, context), await usageOn(large, context)])
  for (const [key, title, unit] of figures) {
    const [before, after] = [rounds.map(([usage]) => usage[key]), rounds.map(([, usage]) => usage[key])]
    const values = { ours: median(after), peer: median(before), ratio: null, spread: relativeSpread(after) || 0 }
    yield { case: `${large.rows.toLocaleString('en')} flights on MPI, ${title}`, unit, peerName: 'a tenth of the rows', ...values }
  }
}

async function usageOn(table: Table, { dir, signal, log }: BenchContext): Promise<Usage> {
  log(`jobs: ${table.rows.toLocaleString('en')} flights on MPI`)
  const out = mkdtempSync(join(tmpdir(), 'tutti-jobs-'))
  const times = new Map<number, number>()
  const driver = { driverSeconds: 0, memory: 0, disk: 0 }
  function watch(pid: number): void {
    for (const each of family(pid)) unlessGone(() => times.set(each, processorSeconds(each)))
    driver.driverSeconds = times.get(pid) ?? 0
    driver.memory = Math.max(driver.memory, unlessGone(() => peakBytes(pid) / 1e6) ?? 0)
    driver.disk = Math.max(driver.disk, unlessGone(() => scratchBytes(pid) / 1e6) ?? 0)
  }
  const { seconds } = await runJob(onMpi, { kind: 'logistic', table, dir, out }, signal, watch).finally(() =>
    rmSync(out, { recursive: true }),
  )
  return { ...driver, seconds, share: (100 * driver.driverSeconds) / sum([...times.values()]) }
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)
const textOf = (pid: number, name: string): string => readFileSync(`/proc/${pid}/${name}`, 'utf8')
const peakBytes = (pid: number): number => 1024 * Number(/VmHWM:\s*(\d+)/.exec(textOf(pid, 'status'))?.[1] ?? 0)

/** The fields of /proc/PID/stat from the state on. */
const fieldsOf = (pid: number): number[] => textOf(pid, 'stat').split(') ').at(-1)!.split(' ').map(Number)
const processorSeconds = (pid: number): number => sum(fieldsOf(pid).slice(11, 13)) / ticksPerSecond

/** A process and all its descendants. */
function family(root: number): number[] {
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger)
  const parents = all.map((pid) => unlessGone(() => fieldsOf(pid)[1]))
  const from = (pid: number): number[] => [pid, ...all.filter((_, at) => parents[at] === pid).flatMap(from)]
  return from(root)
}

/** Files that are open only for reading belong to the workers. */
function scratchBytes(pid: number): number {
  const links = readdirSync(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`)
  const isOwn = (link: string): boolean => readlinkSync(link).includes('tutti-rows-') && (lstatSync(link).mode & 0o200) !== 0
  return sum(links.map((link) => unlessGone(() => (isOwn(link) ? statSync(link).size : 0)) ?? 0))
}

function unlessGone<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
