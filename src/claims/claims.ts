/**
 * Finds out whether the claims of systems hold on this machine: every claim is a function that may run workloads on real ranks, over shaped links, or
 * simulate a Program on more ranks than the machine has. What it used is noted by whom it asked, not by the claim.
 * @packageDocumentation
 */
import type { Dataset } from '../data/dataset.ts'
import { ConfigError, type ErrorCode, TuttiError } from '../errors.ts'
import type { LinkShape } from '../fabric/launch.ts'
import { flopsPerSample } from '../nn/summary.ts'
import type { Claim, ClaimBench, Finding, SimulatedTrial, Trial } from './claim.ts'
import type { AnySystem } from '../systems/define.ts'
import { simulate } from '../train/dry-run/simulate.ts'
import { describeTraining } from '../run/train.ts'
import { runWhole, trainSpec, workloadData, type WorkloadOptions } from '../workloads/run.ts'
import { findWorkload } from '../workloads/index.ts'

/**
 * One claim, and what became of it: `quoted` claims say no way of measuring them, for `missing` ones this machine lacks something, and `broken` ones
 * failed while they were measured.
 */
export interface MeasuredClaim extends Partial<Omit<Finding, 'holds'>> {
  readonly system: string
  readonly claim: string
  readonly source: string
  readonly outcome: 'holds' | 'fails' | 'quoted' | 'missing' | 'broken'
  /** What it was measured on: `2 ranks on threads`, `16 simulated ranks`. */
  readonly measuredOn: readonly string[]
  readonly seconds: number
  /** Why it could not be measured. */
  readonly error?: string
}

/** Errors that say what a machine does not have: rows, memory, MPI. */
const lacks: ReadonlySet<ErrorCode> = new Set(['DATA', 'MEMORY', 'TRANSPORT'])

/** A network between machines, for simulated ranks whose claim names none: 0.2 ms and 1 Gbit/s. */
const lan = { latencyMs: 0.2, bandwidthBytesPerS: 125e6 } as const satisfies LinkShape

/** Measures the claims of a system, one after another. @throws the reason of `signal`, at once: what runs then ends by itself */
export async function* measureClaims(
  system: AnySystem,
  options: { readonly signal?: AbortSignal; readonly onTrial?: (what: string) => void } = {},
): AsyncGenerator<MeasuredClaim> {
  for (const claim of system.claims) {
    options.signal?.throwIfAborted()
    const measuredOn = new Set<string>()
    const started = performance.now()
    const found = await unlessAborted(outcomeOf(claim, benchFor(system, options, measuredOn)), options.signal)
    const seconds = (performance.now() - started) / 1000
    yield { system: system.id, claim: claim.text, source: claim.source, ...found, measuredOn: [...measuredOn], seconds }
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
    // What a run says of itself is an answer; anything else is a fault of ours.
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
      throw new ConfigError(`${system.id}: a claim has nothing to run — expected a workload, or a home of the system`)
    measuredOn.add(on)
    const options = Object.entries(trial.systemOptions ?? {}).map(([name, value]) => `, ${name} ${value}`)
    onTrial?.(`${trial.system ?? system.id} on ${workload}, ${on}${options.join('')}`)
    return workload
  }
  return {
    async run(trial) {
      const { fabric = 'threads', workers = 2, network } = trial
      const ranks = workers === 1 ? '1 rank' : `${workers} ranks on ${fabric}`
      const workload = begin(trial, network ? `${ranks}, links of ${linkText(network)}` : ranks)
      return runWhole(workload, optionsOf(system, trial), signal ? { signal } : {}, await dataOf(workload, trial.rows))
    },
    async simulate(trial) {
      const network = { ...lan, ...trial.network }
      const ranks = trial.workers === 1 ? '1 simulated rank' : `${trial.workers} simulated ranks`
      const id = begin(trial, `${ranks}, links of ${linkText(network)}`)
      return simulated(system, trial, id, network, await dataOf(id, trial.rows))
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
  trial: SimulatedTrial,
  id: string,
  { latencyMs, bandwidthBytesPerS }: Required<LinkShape>,
  data: Dataset,
): ReturnType<ClaimBench['simulate']> {
  const workload = findWorkload(id)
  if (workload.kind !== 'deep') throw new ConfigError(`${system.id}: ${id} cannot be simulated — expected the workload of a network`)
  const { plan } = await describeTraining(trainSpec(workload, { ...optionsOf(system, trial), fabric: 'virtual' }, data))
  const { job, model } = plan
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

function linkText({ latencyMs, bandwidthBytesPerS }: LinkShape): string {
  const parts = [
    ...(latencyMs === undefined ? [] : [`${latencyMs} ms`]),
    ...(bandwidthBytesPerS === undefined ? [] : [`${(bandwidthBytesPerS * 8) / 1e6} Mbit/s`]),
  ]
  return parts.join(' and ')
}
