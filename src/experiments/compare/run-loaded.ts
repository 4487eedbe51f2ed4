/** Runs a case in this process. A classical system also runs before and after that: to warm up its code, and for its earlier scores. */
import { present } from '../../base/present.ts'
import { take } from '../../data/rows/take.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import type { JobOptions } from '../../run/launch/job-planner.ts'
import type { RunOptions } from '../../run/options/spec.ts'
import { withTimingsIn } from '../../run/plan/measured-costs.ts'
import { findSystem } from '../../systems/index.ts'
import { isSearchSystem } from '../../systems/search/parts/define-search.ts'
import { isStreamSystem } from '../../systems/streams/parts/define-stream.ts'
import { describeWorkload, rewritten, runWorkload, type WorkloadOptions } from '../workloads/run.ts'
import type { CaseSpec } from './case-messages.ts'
import { loadCase, type LoadedCase } from './case-workload.ts'
import type { PlannedCase } from './plan-cases.ts'
import { earlierScores } from './earlier-scores.ts'

type CaseToRun = Pick<PlannedCase, 'options' | 'own' | 'reach' | 'warmsUp' | 'timings'> & Pick<CaseSpec, 'workload' | 'oneOwner'>

/** The rows and steps with which a classical system warms up. */
const warmUpSize = { rows: 1000, steps: 2 }

/** @returns the record, even if the run failed @throws the error if the run could not start */
export async function runLoaded(given: CaseToRun, run: RunOptions): Promise<RunRecord> {
  const { workload: id, options, own, oneOwner, reach, warmsUp, timings } = given
  const started = performance.now()
  const loaded = await loadCase(id, { ...options, oneOwner }, own, run.signal)
  const { workload, data } = loaded
  const system = findSystem(options.system!)
  // Each step of a search fits whole models, so further runs would take too long.
  const isClassical = workload.kind === 'statistic' && !isSearchSystem(system)
  const warmed: JobOptions = { ...run, warmUp: isClassical && warmsUp ? await warmUpJob(loaded, options) : undefined }
  const running = withTimingsIn(timings, () => runWorkload(workload, options, warmed, data, started))
  const record = await running.catch((error: { record?: RunRecord }) => {
    if (error.record === undefined) throw error
    return error.record
  })
  const { summary } = record
  const losesWorker = options.faults?.some(({ kind }) => kind !== 'slow')
  // A stream reads all rows, however few its steps are.
  if (!isClassical || isStreamSystem(system) || reach === undefined || losesWorker || !summary.score) return record
  const earlier = await earlierScores(record, reach, async (steps) => {
    const shorter = runWorkload(workload, { ...unrecorded(options), until: { steps } }, present({ signal: run.signal }), data)
    return (await shorter.catch(() => undefined))?.summary.score?.value
  })
  // A stopped search would give too late a time, so the case must count as unfinished.
  const found = run.signal?.aborted ? { status: 'interrupted' as const } : { score: { ...summary.score, earlier } }
  return rewritten({ ...record, summary: { ...summary, ...found } }, options.out)
}

/** The options of a run that only supplies a score. On one machine, threads learn the same as processes, and start sooner. */
function unrecorded({ out: _, overwrite: __, ...options }: WorkloadOptions): WorkloadOptions {
  const { fabric, hosts, mpirunArgs, network, faults } = options
  const isPlain = fabric === 'mpi' && !hosts && !mpirunArgs && !network && !faults
  return isPlain && findSystem(options.system!).fabrics.includes('threads') ? { ...options, fabric: 'threads' } : options
}

/** Undefined if the system refuses so few rows. */
async function warmUpJob({ workload, data }: LoadedCase, { out: _, ...options }: WorkloadOptions): Promise<JobOptions['warmUp']> {
  const few = take(data, Math.min(data.rows, warmUpSize.rows))
  const planned = await describeWorkload(workload, { ...options, until: { steps: warmUpSize.steps } }, few).catch(() => undefined)
  return planned && { job: planned.job, rows: few }
}
