/**
 * Checks the claims of systems on this machine. A claim can run workloads on real workers, with a simulated network, or simulate a Program
 * on more workers than the machine has. The bench records what each claim used, so a claim cannot misreport it.
 */
import { linkText } from '../fabric/link-costs.ts'
import type { Dataset } from '../data/dataset.ts'
import { ConfigError, type ErrorCode, TuttiError } from '../base/errors.ts'
import type { LinkShape } from '../fabric/launch.ts'
import { flopsPerSample } from '../nn/summary.ts'
import type { Claim, ClaimBench, Finding, SimulatedTrial, Trial } from '../systems/claim.ts'
import type { AnySystem } from '../systems/define.ts'
import { simulate } from '../engine/dry-run/simulate.ts'
import { planTraining } from '../run/prepare/train-plan.ts'
import { runWhole, trainSpec, workloadData, type WorkloadOptions } from './workloads/run.ts'
import { findWorkload } from './workloads/index.ts'

/**
 * A claim with its outcome. A `quoted` claim has no `measure`, a `missing` one needs something that this machine lacks, and a `broken` one
 * threw an error.
 */
export interface MeasuredClaim extends Partial<Omit<Finding, 'holds'>> {
  readonly system: string
  readonly claim: string
  readonly source: string
  readonly outcome: 'holds' | 'fails' | 'quoted' | 'missing' | 'broken'
  /** The setups of its trials, such as `2 workers on threads` or `16 simulated workers`. */
  readonly measuredOn: readonly string[]
  readonly seconds: number
  /** If it fails: why the result can differ from the paper's. */
  readonly explanation?: string
  /** Why it could not be measured. */
  readonly error?: string
}

/** Errors that mean that this machine lacks a dataset, memory or MPI. */
const lacks: ReadonlySet<ErrorCode> = new Set(['DATA', 'MEMORY', 'TRANSPORT'])

/** The default link between simulated workers: 0.2 ms and 1 Gbit/s. */
const lan = { latencyMs: 0.2, bandwidthBytesPerS: 125e6 } as const satisfies LinkShape

/** Measures the claims of a system in order. @throws the reason of `signal` at once, without waiting for the current trial */
export async function* measureClaims(
  system: AnySystem,
  options: { readonly signal?: AbortSignal; readonly onTrial?: (what: string) => void } = {},
): AsyncGenerator<MeasuredClaim> {
  let measuredOn = new Set<string>()
  for (const claim of system.claims) {
    options.signal?.throwIfAborted()
    if (!claim.sharesRuns) measuredOn = new Set()
    const started = performance.now()
    const found = await unlessAborted(outcomeOf(claim, benchFor(system, options, measuredOn)), options.signal)
    const seconds = (performance.now() - started) / 1000
    const explained = found.outcome === 'fails' && claim.explanation !== undefined && { explanation: claim.explanation }
    yield { system: system.id, claim: claim.text, source: claim.source, ...found, ...explained, measuredOn: [...measuredOn], seconds }
  }
}

function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal?.reason as Error)
    signal?.addEventListener('abort', stop)
    void work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', stop))
  })
}

async function outcomeOf({ measure }: Claim, bench: ClaimBench): Promise<Pick<MeasuredClaim, 'outcome' | 'error'> & Partial<Finding>> {
  if (measure === undefined) return { outcome: 'quoted' }
  try {
    const { holds, ...finding } = await measure(bench)
    return { outcome: holds ? 'holds' : 'fails', ...finding }
  } catch (error) {
    // A TuttiError is an outcome of the claim. Any other error is a bug.
    if (!(error instanceof TuttiError)) throw error
    return { outcome: lacks.has(error.code) ? 'missing' : 'broken', error: error.message }
  }
}

function benchFor(
  system: AnySystem,
  { signal, onTrial }: { readonly signal?: AbortSignal; readonly onTrial?: (what: string) => void },
  measuredOn: Set<string>,
): ClaimBench {
  const loaded = new Map<string, Promise<Dataset>>()
  const dataOf = (id: string, rows: number | undefined): Promise<Dataset> => {
    const key = `${id} ${rows}`
    const data = loaded.get(key) ?? workloadData(findWorkload(id), rows, signal ? { signal } : {})
    loaded.set(key, data)
    return data
  }
  const begin = (trial: Trial, on: string): string => {
    signal?.throwIfAborted()
    const workload = trial.workload ?? system.workloads[0]
    if (workload === undefined)
      throw new ConfigError(`${system.id}: a claim has no workload — expected workload in the trial, or workloads in the system`)
    measuredOn.add(on)
    const options = Object.entries(trial.systemOptions ?? {}).map(([name, value]) => `, ${name} ${value}`)
    onTrial?.(`${trial.system ?? system.id} on ${workload}, ${on}${options.join('')}`)
    return workload
  }
  return {
    async run(trial) {
      const { fabric = 'threads', workers = 2, network } = trial
      const setup = workers === 1 ? '1 worker' : `${workers} workers on ${fabric}`
      const workload = begin(trial, network ? `${setup}, links of ${linkText(network)}` : setup)
      return runWhole(workload, optionsOf(system, trial), signal ? { signal } : {}, await dataOf(workload, trial.rows))
    },
    async simulate(trial) {
      const network = { ...lan, ...trial.network }
      const setup = trial.workers === 1 ? '1 simulated worker' : `${trial.workers} simulated workers`
      const id = begin(trial, `${setup}, links of ${linkText(network)}`)
      return simulated(system, trial, id, network, trial.instead?.data ?? (await dataOf(id, trial.rows)))
    },
  }
}

function optionsOf(system: AnySystem, trial: Trial): WorkloadOptions {
  const { system: id, workload: _, rows, steps, epochs, options = {}, fabric = 'threads', workers = 2, ...rest } = trial
  const isNetwork = findWorkload(trial.workload ?? (system.workloads[0] as string)).kind === 'deep'
  const until = { ...(steps === undefined ? {} : { steps }), ...(epochs === undefined ? {} : { epochs }) }
  return {
    ...rest,
    fabric,
    workers,
    system: id ?? system,
    ...(rows === undefined ? {} : { rows }),
    ...(Object.keys(until).length === 0 ? {} : { until }),
    ...(isNetwork ? { train: options } : options),
  }
}

async function simulated(
  system: AnySystem,
  { instead, ...trial }: SimulatedTrial,
  id: string,
  { latencyMs, bandwidthBytesPerS }: Record<keyof typeof lan, number>,
  data: Dataset,
): ReturnType<ClaimBench['simulate']> {
  const workload = findWorkload(id)
  if (workload.kind !== 'deep') throw new ConfigError(`${system.id}: ${id} cannot be simulated — expected the workload of a network`)
  const chosen = instead ? { ...workload, model: () => instead.model } : workload
  const { job, model } = planTraining(trainSpec(chosen, { ...optionsOf(system, trial), fabric: 'virtual' }, data))
  const pieces = new Map(Object.entries(job.program.pieces ?? {}).map(([name, graph]) => [name, flopsPerSample(graph)]))
  const wholeStep = 3 * model.flopsPerSample
  const { seconds, busy, traffic } = await simulate(job, trial.workers, {
    latencySeconds: latencyMs / 1000,
    secondsPerByte: 1 / bandwidthBytesPerS,
    run: (piece, rows) => (rows * job.virtualSecondsPerRow * (pieces.get(piece) ?? wholeStep)) / wholeStep,
  })
  const bytes = traffic.flatMap(({ links }) => links).reduce((sum, link) => sum + link.bytes, 0)
  return { seconds, busy, bytes }
}
