/** Cases that take their times from `plan`. They learn nothing, so they can have thousands of workers. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { upTo } from '../../base/up-to.ts'
import { take } from '../../data/rows/take.ts'
import type { RunConfig, RunRecord } from '../../engine/records/record.ts'
import { plan, planned, type PlanSpec } from '../../run/plan/plan.ts'
import { type AnySystem, resolveOptions } from '../../systems/define.ts'
import { planWorkload, trainSpec, type WorkloadOptions } from '../workloads/run.ts'
import { loadCase, type LoadedCase } from './case-workload.ts'
import type { PlannedCase } from './plan-cases.ts'
import type { RunCaseOptions } from './run-case.ts'

/** A step does not depend on the number of rows, so a batch may exceed the dataset. */
function planSpec({ workload, data }: LoadedCase, options: WorkloadOptions): PlanSpec & { readonly globalBatchSize: number } {
  if (workload.kind !== 'deep')
    throw new ConfigError(`compare: ${workload.id} has no forecast — expected a network (simulate other systems on the fabric virtual)`)
  const { globalBatchSize = workload.recipe.globalBatchSize } = options.train ?? {}
  const repeated = () => upTo(globalBatchSize).map((row) => row % data.rows)
  const { system: _, costs: __, ...spec } = trainSpec(workload, options, globalBatchSize > data.rows ? take(data, repeated()) : data)
  return { ...spec, globalBatchSize }
}

/** The configuration of a forecast. @throws {ConfigError} if the system cannot train the network with these workers */
export async function planForecast(loaded: LoadedCase, system: AnySystem, options: WorkloadOptions): Promise<RunConfig> {
  const { fabric: _, ...spec } = planSpec(loaded, options)
  const workers = options.workers as number
  const { job } = planned(spec, system, workers)
  const { seed = 1, until = {}, network } = options
  const alone = await planWorkload(loaded.workload, { seed, until }, loaded.data)
  const steps = until.steps ?? Math.ceil((alone.preflight.steps * alone.globalBatchSize!) / job.globalBatchSize)
  return {
    ...alone,
    ...{ system: system.id, systemOptions: resolveOptions(system, options.systemOptions ?? {}), programHash: job.programHash },
    ...{ fabric: 'virtual', paradigm: 'virtual', workers, processes: workers, globalBatchSize: job.globalBatchSize },
    options: { ...alone.options, ...(network && { network }) },
    preflight: { ...alone.preflight, ranks: workers, steps },
  }
}

/** Writes a forecast as the record of a run. */
export async function forecastCase(chosen: PlannedCase, { signal, onStart }: RunCaseOptions): Promise<RunRecord> {
  onStart()
  const started = new Date()
  const { case: one, system, options, own } = chosen
  const config = chosen.plan as RunConfig
  const { fabric: _, ...spec } = planSpec(await loadCase(one.workload, options, own, signal), options)
  const isAlone = one.workers === 1
  const measuring: { hasTimedOperations?: true } = {}
  const onProgress = (): void => {
    measuring.hasTimedOperations = true
  }
  const asked = { ...spec, workers: Math.max(2, one.workers), systems: isAlone ? [] : [system] }
  const found = await plan(asked, { onProgress, ...present({ signal }) })
  const way = (isAlone ? found.alone : undefined) ?? found.ways[0] ?? found.others[0]!
  const { steps } = config.preflight
  const trainSeconds = steps * way.secondsPerStep
  const [computeSeconds, bytes] = [way.busy * trainSeconds, steps * way.bytesPerStep]
  const times = { steps, trainSeconds, computeSeconds, communicateSeconds: trainSeconds - computeSeconds, waitSeconds: 0, otherSeconds: 0 }
  const links = upTo(one.workers).map((from) => ({ from, to: (from + 1) % one.workers, phase: 'all', bytes, messages: 0 }))
  return {
    config: { ...config, id: `${started.toISOString().replace(/[:.]/g, '-')}${chosen.name}`, startedAt: started.toISOString() },
    summary: {
      status: 'done',
      ...{ steps, epochs: (steps * config.globalBatchSize!) / config.rows, trainSeconds, samplesPerSecond: way.rowsPerSecond },
      ...{ totalSeconds: trainSeconds, cpuSeconds: one.workers * computeSeconds, peakRssBytes: way.memoryBytes },
      whyUnscored: 'a forecast learns nothing',
      ...measuring,
    },
    metrics: [],
    // One worker stands for all.
    ranks: [{ rank: 0, host: '', pid: 0, ...times, cpuSeconds: computeSeconds, peakRssBytes: way.memoryBytes, stepTimes: [] }],
    traffic: { links, phases: {} },
    trace: [],
  }
}
