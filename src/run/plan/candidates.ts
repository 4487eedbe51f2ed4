/** Builds a short job for each system, and finds those that cannot train the model. */
import { maximumSegmentBytes } from '../../base/memory/segment.ts'
import { formatBytes } from '../../base/text/format.ts'
import { formOf, specsOf } from '../../engine/exchange/coded-sum.ts'
import { ConfigError, MemoryError, TuttiError } from '../../base/errors.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import type { FabricName } from '../../fabric/launch.ts'
import { findSystem, systems } from '../../systems/index.ts'
import { learnsInStep } from '../../engine/sharding/one-replica.ts'
import { takeTurn } from '../../nn/runtime/turn.ts'
import type { Spread } from '../launch/spread.ts'
import { planTraining, prepareModelAndRows, type TrainPlan } from '../prepare/train-plan.ts'
import { intraOpThreadsOf, withFastestBackend } from '../prepare/backend.ts'
import { omitWorkerOptions } from '../../base/worker-option-names.ts'
import { isLargeAndSplit } from '../launch/backend-bytes.ts'
import { present } from '../../base/present.ts'
import { recoveryOf } from '../../systems/recovery.ts'
import { requireModelFits, trainingMemory } from '../launch/training-limits.ts'
import type { SpreadJob } from './piece-costs.ts'
import type { Plan, PlanSpec } from './plan.ts'
import type { AnySystem } from '../../systems/define.ts'

export interface Candidate extends SpreadJob {
  readonly system: AnySystem
}

export type LeftOut = Plan['leftOut'][number]

export interface Candidates {
  readonly workers: number
  /** One worker is the measure of all speeds, even if it is left out. */
  readonly solo: Candidate
  readonly candidates: readonly Candidate[]
  readonly leftOut: readonly LeftOut[]
}

export type Prepared = ReturnType<typeof prepareModelAndRows>

/** Enough steps to fill pipelines and to include periodic work. Exact systems have no long periods. */
const simulatedSteps = { any: 100, exactOnHosts: 20 } as const

/** Whether several workers learn the same as one, except for rounding. */
export function learnsAsOne({ rung }: AnySystem): boolean {
  return rung === 'bit' || rung === '1e-9' || rung === '1e-5'
}

/** Whether a system trains networks with several workers. */
export function trainsNetworks({ isSerial, runsPlans, kind, learns }: AnySystem): boolean {
  return !isSerial && !runsPlans && (kind === 'deep' || learns === 'network')
}

/** Checks the options, and preprocesses the rows once for all systems. */
export function preparedFor(spec: PlanSpec): Prepared {
  const { systems: _, network, faults, out, overwrite, resume, systemOptions, ...others } = omitWorkerOptions(spec)
  const until = { ...present({ metric: spec.until?.metric }), steps: simulatedSteps.any }
  return prepareModelAndRows({ ...others, until, evaluateEvery: until.steps, fabric: 'virtual' })
}

/** Plans the short job that is simulated for a system. @throws {ConfigError} if the system cannot train the model */
export function planned(spec: PlanSpec, system: AnySystem, workers: number, prepared = preparedFor(spec)): TrainPlan {
  const { fabric, network, systemOptions } = spec
  if (system.kind === 'roles') throw new ConfigError(`${system.id}: its workers have roles, which are not simulated`)
  // The job is planned on `virtual`, so the requested fabric is checked here. It need not be installed.
  if (fabric !== undefined && workers > 1 && !system.fabrics.includes(fabric))
    throw new ConfigError(`${system.id}: does not run on ${fabric} — expected ${system.fabrics.join(', ')}`)
  const own = { ...prepared.spec, system, workers, ...(workers > 1 && present({ systemOptions })) }
  const training = planTraining(own, { ...prepared, spec: own })
  if (Object.values(training.job.program.splits ?? {}).some(({ disk }) => disk))
    throw new ConfigError(`${system.id}: keeps tables on the disk, and disk access is not simulated`)
  const { job } = training
  const codeBytes = Math.max(...specsOf(job.program).map((codec) => formOf(codec, job.layout, workers).roomBytes))
  if (codeBytes > maximumSegmentBytes)
    throw new ConfigError(`${system.id}: the messages of all workers do not fit into one worker — got ${formatBytes(codeBytes)}`)
  return { ...training, job: { ...job, sharesReplica: network === undefined && learnsInStep(job.program, job.optimizer, workers) } }
}

/** @param place - The real places of the workers, whose memory is then checked, or only their number */
export async function candidatesFor(spec: PlanSpec, prepared: Prepared, place: Spread | number, signal?: AbortSignal): Promise<Candidates> {
  const [workers, spread] = typeof place === 'number' ? [place] : [place.workers, place]
  const threads = spread && intraOpThreadsOf(spec.intraOpThreads, spread)
  const shared = { ...prepared, spec: { ...prepared.spec, ...present({ intraOpThreads: threads }) } }
  const solo = { system: findSystem('solo'), workers: 1, job: planned(spec, findSystem('solo'), 1, shared).job }
  const [candidates, leftOut]: [Candidate[], LeftOut[]] = [[], []]
  const attempt = (system: AnySystem, work: () => unknown): number => leftOut.push(...refusalOf(system, work))
  for (const system of spec.systems?.map((each) => findSystem(each)) ?? Object.values(systems).filter(trainsNetworks)) {
    attempt(system, () => {
      const job = spread ? placedJob(spec, system, spread, shared) : planned(spec, system, workers, shared).job
      // Even a simulation cannot address such arrays.
      if (4 * job.layout.wholeLength > maximumSegmentBytes) requireModelFits(job, { workers, threadsPerProcess: 1 })
      candidates.push({ system, workers, job })
    })
    await takeTurn(signal)
  }
  if (spread) {
    const shares = spread.shares?.slice(0, 1).map(({ name }) => ({ name, slots: 1 }))
    const one = { workers: 1, processes: 1, threadsPerProcess: 1, processesOnHost: 1, shares }
    attempt(solo.system, () => trainingMemory({ job: solo.job, spread: { ...spread, ...one } }))
  }
  const judged = candidates.find(({ job }) => isLargeAndSplit(job, workers)) ?? candidates.at(-1)
  // If no system fits, a timing of the whole model would not fit either.
  const { driverPlan } = !judged && spread ? solo.job : await withFastestBackend(spec, (judged ?? solo).job, workers)
  const withBackend = (each: Candidate): Candidate => ({ ...each, job: { ...each.job, driverPlan } })
  return { workers, solo: withBackend(solo), candidates: candidates.map(withBackend), leftOut }
}

/** The reason why `work` fails for a system, if it does. */
export function refusalOf({ id }: AnySystem, work: () => unknown): LeftOut[] {
  try {
    work()
    return []
  } catch (error) {
    if (!(error instanceof TuttiError)) throw error
    // The advice in brackets at the end of the message applies only to a real run, so it is removed.
    const reason = error.message.replace(`${id}: `, '').replace(/ \([^()]*\)$/, '')
    return [{ system: id, reason, ...(error instanceof MemoryError && { neededBytes: Number(error.details['askedBytes']) }) }]
  }
}

/** The job as real workers would run it. @throws {TuttiError} if they cannot */
function placedJob(spec: PlanSpec, system: AnySystem, spread: Spread, prepared: Prepared): TrainJob {
  const { fabric, workers, threadsPerProcess, isLocal } = spread
  if (spec.reproducible && system.repeats?.startsWith('no')) throw new ConfigError(`${system.id}: its result depends on measured times`)
  const steps = !isLocal && learnsAsOne(system) ? simulatedSteps.exactOnHosts : simulatedSteps.any
  const own = { ...prepared.spec, threadsPerProcess, until: { ...prepared.spec.until, steps }, evaluateEvery: steps }
  const { job } = planned({ ...spec, fabric: fabric as FabricName }, system, workers, { ...prepared, spec: own })
  if (!isLocal && (spec.minWorkers ?? spec.hostsFrom) !== undefined) {
    const { fixedWorkers } = recoveryOf(system)
    if (fixedWorkers) throw new ConfigError(`${system.id}: cannot continue on other hosts, because ${fixedWorkers}`)
    planned(spec, system, spec.minWorkers ?? 1, prepared)
  }
  const sharesReplica = job.sharesReplica && fabric === 'threads'
  return trainingMemory({ job: { ...job, sharesReplica }, spread }).job
}
