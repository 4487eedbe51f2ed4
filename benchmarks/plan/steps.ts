/** The time of a step, as it is forecast and as it is measured. */
import { execFile } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { data, type Dataset, plan, type RunRow, runWorkload, summarizeRun, workloads } from 'tutti'
import type { BenchContext } from 'tutti/bench'
import type { SimulatedHosts } from '../../tests/hosts/simulated-hosts.ts'
import type { Group } from './cases.ts'

export interface Forecast {
  readonly seconds: number
  /** The length of the real run. */
  readonly steps: number
  readonly learnsAsOne: boolean
}

const classicalSteps = 16
const loaded = new Map<string, Dataset>()

/** Uses `plan` for networks, and a run on `virtual` for classical systems. Undefined if the system cannot train the model. */
export async function forecast(group: Group, system: string, { quick, signal }: BenchContext): Promise<Forecast | undefined> {
  const { workers, megabits } = group
  const spread = { workers, ...(megabits && { network: { bandwidthBytesPerS: (megabits * 1e6) / 8 } }) }
  const workload = workloads[group.workload]
  if (workload?.kind !== 'deep') {
    const record = await runWorkload(group.workload, { ...spread, system, fabric: 'virtual', until: { steps: classicalSteps } }, { signal })
    return { seconds: summarizeRun(record).warmStepSeconds!, steps: classicalSteps, learnsAsOne: true }
  }
  const rows = loaded.get(workload.id) ?? (await data.load(workload.data, workload.dataOptions))
  loaded.set(workload.id, rows)
  const spec = { ...workload.recipe, ...spread, model: workload.model(rows), data: rows, systems: [system] }
  const { ways, others } = await plan(spec, { signal, remember: false })
  const seconds = (ways[0] ?? others[0])?.secondsPerStep
  if (seconds === undefined) return undefined
  // The measured part must contain whole periods of `local`.
  const unit = system === 'local' ? 32 : 8
  return { seconds, steps: unit * Math.ceil((quick ? 0.7 : 1.2) / seconds / unit), learnsAsOne: ways.length > 0 }
}

export async function realRun(
  { workload, workers }: Group,
  system: string,
  steps: number,
  hosts: SimulatedHosts | undefined,
  { dir, signal }: BenchContext,
): Promise<RunRow> {
  const options = { system, workers, until: { steps }, ...(workloads[workload]?.kind === 'deep' && { train: { evaluateEvery: steps } }) }
  if (!hosts) return summarizeRun(await runWorkload(workload, options, { signal }))
  // The hosts do not know that they share their cores.
  const yielding = workers > availableParallelism() ? ['--mca', 'mpi_yield_when_idle', '1'] : []
  const spread = { ...options, fabric: 'mpi', hosts: hosts.addresses, mpirunArgs: [...hosts.mpirunArgs, ...yielding] }
  const command = hosts.command(
    0,
    'env',
    `--chdir=${process.cwd()}`,
    process.execPath,
    join(dir, 'on-host.mjs'),
    workload,
    JSON.stringify(spread),
  )
  return JSON.parse((await promisify(execFile)(...command, { signal, maxBuffer: 1e8 })).stdout)
}
