import { workersOf } from '../../run/launch/spread.ts'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import type { ErrorJSON } from '../../base/errors.ts'
import type { RunConfig, RunRecord } from '../../engine/records/record.ts'
import { readMetrics, readRun, RunFolder } from '../../engine/records/run-folder.ts'
import { referenceTo } from '../../engine/rows/data-reference.ts'
import { usesMpi } from '../../fabric/launch.ts'
import type { CaseSpec } from './case-messages.ts'
import { type CaseEnd, type CaseOptions, runInProcess } from './case-process.ts'
import type { PlannedCase } from './plan-cases.ts'
import { referenceToSystem } from '../../run/user-code/system-reference.ts'
import { withTimingsIn } from '../../run/plan/measured-costs.ts'
import { CaseHosts } from './case-hosts.ts'
import { runLoaded } from './run-loaded.ts'
import { forecastCase } from './forecast-case.ts'
import { upTo } from '../../base/up-to.ts'

/** The output folder and the listeners for a case. */
export interface RunCaseOptions extends CaseOptions {
  /** The folder for the record. If it is undefined, the record is not saved. */
  readonly dir: string | undefined
}

/**
 * Runs a case in a child process, so that its memory is measured alone. It runs in this process if its system or model cannot be loaded
 * from a file, or if this process is part of the MPI job.
 * @returns the record, even if the run failed or its process died
 * @throws the error if the run could not start
 */
export async function runCase(planned: PlannedCase, options: RunCaseOptions): Promise<RunRecord> {
  const { case: one, own, reach, warmsUp, timings } = planned
  const system = referenceToSystem(planned.system)
  if (one.forecast) return withTimingsIn(timings, () => forecastCase(planned, options))
  if (system === undefined || (own && typeof own.model !== 'string') || (usesMpi(one.fabric) && (await isInMpiJob())))
    return runHere(planned, options)
  const temporary = options.dir === undefined
  const dir = options.dir ?? mkdtempSync(join(tmpdir(), 'tutti-case-'))
  try {
    const spec = { ...plain(planned), system, oneOwner: one.oneOwner, reach, warmsUp, timings, dir, temporary }
    if (!one.emulate) return await runElsewhere(planned, spec, options)
    using hosts = new CaseHosts(one.emulate)
    return await runElsewhere(planned, { ...spec, options: hosts.placed(spec.options) }, hosts.watched(options))
  } finally {
    if (temporary) rmSync(dir, { recursive: true, force: true })
  }
}

/** Whether this process belongs to an MPI job, whose processes are then the workers. */
export const isInMpiJob = async (): Promise<boolean> => (await import('../../fabric/mpi/resident.ts')).residentWorld() !== undefined

function runHere({ case: one, options, ...others }: PlannedCase, { dir, signal, onStart, onEvent }: RunCaseOptions): Promise<RunRecord> {
  onStart()
  const all = { ...options, ...(dir === undefined ? {} : { out: dir, overwrite: true }) }
  return runLoaded({ ...others, workload: one.workload, oneOwner: one.oneOwner, options: all }, { ...(signal ? { signal } : {}), onEvent })
}

async function runElsewhere(planned: PlannedCase, spec: CaseSpec, { onEvent, ...options }: RunCaseOptions): Promise<RunRecord> {
  const started = performance.now()
  const startedAt = new Date().toISOString()
  let hasBegun = false
  let checkpoint: string | undefined
  const end = await runInProcess(spec, {
    ...options,
    onEvent(event) {
      if (event.type === 'preflight') hasBegun = true
      if (event.type === 'checkpoint') checkpoint = event.dir
      onEvent(event)
    },
  })
  if (end.type === 'failed') throw end.error
  if (end.type === 'ended') return readRun(spec.dir)
  // Ctrl-C kills a process that is still loading its code. That is no failure of the case.
  if (!hasBegun) throwIfAborted(options.signal)
  // If the run never began, any files in its folder are from an earlier run.
  const metrics = hasBegun && !spec.temporary ? readMetrics(spec.dir) : []
  const totalSeconds = (performance.now() - started) / 1000
  const record = recordOfDead({ ...(planned.plan as RunConfig), startedAt }, lossOf(planned, end), { metrics, totalSeconds, checkpoint })
  if (!spec.temporary) new RunFolder(spec.dir).finish(record)
  return record
}

/** The options as plain data. Datasets are passed by reference, in the same way as to workers. */
function plain({ case: { workload }, options, own }: PlannedCase): Pick<CaseSpec, 'workload' | 'options' | 'validation' | 'own'> {
  const { system: _, out: __, ...rest } = options
  const { validation, ...train } = rest.train ?? {}
  const task = own && { own: { data: referenceTo(own.data, false), test: referenceTo(own.data.test!, false), model: own.model as string } }
  if (typeof validation !== 'object') return { workload, options: rest, ...task }
  return { workload, options: { ...rest, train }, validation: referenceTo(validation, false), ...task }
}

function lossOf({ name, options }: PlannedCase, { pid, how }: Extract<CaseEnd, { type: 'died' }>): ErrorJSON {
  const which = pid === undefined ? 'could not start its process' : `its process ${pid} ended unexpectedly`
  const ranks = upTo(workersOf(options))
  const hint = how === 'SIGKILL' ? ' (the operating system does this when it runs out of memory)' : ''
  return { code: 'PEER_LOST', message: `${name}: ${which} — expected a record, got ${how}${hint}`, details: { ranks } }
}

interface LeftBehind extends Pick<RunRecord, 'metrics'> {
  readonly totalSeconds: number
  readonly checkpoint: string | undefined
}

/** Builds the record of a run whose process died, from its configuration and the metrics that it had written. */
function recordOfDead(config: RunConfig, error: ErrorJSON, { metrics, totalSeconds, checkpoint }: LeftBehind): RunRecord {
  const last = metrics.at(-1)
  return {
    config,
    summary: {
      status: 'failed',
      error,
      steps: last?.step ?? 0,
      epochs: last?.epoch ?? 0,
      trainSeconds: last?.time ?? 0,
      totalSeconds,
      samplesPerSecond: last === undefined || last.time === 0 ? 0 : last.samples / last.time,
      cpuSeconds: 0,
      peakRssBytes: 0,
      ...(checkpoint === undefined ? {} : { checkpoint }),
    },
    metrics,
    ranks: [],
    traffic: { links: [], phases: {} },
    trace: [],
  }
}
