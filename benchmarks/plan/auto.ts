/** The choice of `system: 'auto'` against every system that it may choose, on emulated hosts. */
import { execFile, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { systems } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { EmulatedHosts, reportedMemory } from '../../dist/experiments/hosts/emulated-hosts.js'
import { learnsAsOne } from '../../dist/experiments/suite/for-scripts.js'
import { groupBy } from '../../src/base/group-by.ts'
import { allowedCores } from '../jobs/sides.ts'
import { figure } from '../scaling/second-worker.ts'
import { type Situation, situations } from './situations.ts'

export const threads = '1 core for each host'

/** A line of driver.mjs. */
interface Run {
  readonly system: string
  readonly stepSeconds: number
  readonly peakBytes: readonly number[]
  readonly choice?: { readonly reason: string; readonly seconds: number }
}

const wanted = new RegExp(process.env['TUTTI_BENCH_CASES'] ?? '')
const choosable = Object.values(systems).filter((each) => each.kind === 'deep' && !each.isSerial && !each.runsPlans && learnsAsOne(each))

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  for (const [name, situation] of Object.entries(situations).filter(([title]) => wanted.test(title))) {
    const kept = context.kept.filter((row) => row.case.startsWith(`${name}:`))
    yield* kept.length > 0 ? kept : measure(name, situation, context)
  }
}

async function* measure(name: string, situation: Situation, context: BenchContext): AsyncGenerator<BenchRow> {
  context.log(name)
  const [auto, ...runs] = (await runsIn(situation, context)) as [Run, ...Run[]]
  context.log(auto.choice!.reason)
  const steps = groupBy([auto, ...runs], ({ system }) => system).map((own) => {
    const times = own.map(({ stepSeconds }) => 1000 * stepSeconds)
    return { system: own[0].system, ms: median(times), spread: relativeSpread(times), fits: own.every((each) => fits(each, situation)) }
  })
  const chosen = steps[0]!
  if (!chosen.fits) throw new Error(`${name}: ${chosen.system} exceeds the memory of a host`)
  const best = steps.sort((a, b) => a.ms - b.ms).find((each) => each.fits)!
  const against = { peer: best.ms, peerName: `the best, ${best.system}`, ratio: best.ms / chosen.ms, spread: chosen.spread }
  yield { case: `${name}: auto takes ${chosen.system}`, unit: 'ms a step', ours: chosen.ms, ...against }
  yield figure(`${name}: choosing`, 's', auto.choice!.seconds)
  for (const each of steps) yield figure(`${name}: ${each.system}${each.fits ? '' : ', above the memory'}`, 'ms a step', each.ms)
}

function fits({ peakBytes }: Run, { hosts }: Situation): boolean {
  const left = [...peakBytes]
  return hosts.every(({ workers = 1, memoryBytes = Infinity }) => left.splice(0, workers).reduce((a, b) => a + b, 0) <= memoryBytes)
}

/** The driver has a host of its own, like a login node. */
async function runsIn({ hosts, links, ...training }: Situation, { dir, signal, quick, rounds = 1 }: BenchContext): Promise<Run[]> {
  using cluster = new EmulatedHosts(1 + hosts.length, links)
  const cores = allowedCores()
  for (const [at, { memoryBytes, rivals = 0 }] of hosts.entries()) {
    const core = String(cores[at % cores.length])
    const login = [`taskset -p -c ${core} $$ >/dev/null`, ...(memoryBytes ? [reportedMemory(memoryBytes)] : [])]
    writeFileSync(cluster.localOf(1 + at, 'before'), login.join('\n'))
    // These loops end with their host. Each has its own session, because Linux may divide a core among sessions.
    for (let n = 0; n < rivals; n++)
      spawn(...cluster.command(1 + at, 'taskset', '-c', core, 'sh', '-c', 'while :; do :; done'), { stdio: 'ignore', detached: true })
  }
  const ids = quick ? ['bsp'] : choosable.map(({ id }) => id)
  const options = {
    ...training,
    systems: ['auto', ...Array.from({ length: rounds }, () => ids).flat()],
    hosts: hosts.map(({ workers = 1 }, at) => `${cluster.addresses[1 + at]}:${workers}`),
    workers: hosts.reduce((sum, { workers = 1 }) => sum + workers, 0),
    mpirunArgs: cluster.mpirunArgs,
  }
  const command = cluster.command(0, process.execPath, join(dir, 'driver.mjs'), JSON.stringify(options))
  const { stdout } = await promisify(execFile)(...command, { signal })
  return (stdout.match(/.+/g) ?? []).map((line) => JSON.parse(line) as Run)
}
