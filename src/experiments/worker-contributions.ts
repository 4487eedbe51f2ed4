/**
 * Splits the score of a run among its clients or workers. It repeats the training with coalitions of them, each with its own rows.
 * @see Ghorbani, Zou, Data Shapley: equitable valuation of data for machine learning, ICML 2019
 */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../base/abort.ts'
import { ConfigError, DataError, DivergedError } from '../base/errors.ts'
import { mean } from '../base/statistics.ts'
import { upTo } from '../base/up-to.ts'
import type { Dataset } from '../data/dataset.ts'
import { tableOf } from '../data/preprocessing/table.ts'
import { partition } from '../data/rows/partition.ts'
import { countOf, joined, numberAt } from '../data/rows/row-numbers.ts'
import { take } from '../data/rows/take.ts'
import type { PartitionSpec } from '../engine/job/job.ts'
import type { RunRecord, Score } from '../engine/records/record.ts'
import { scoreOfRun } from '../engine/records/run-score.ts'
import { rowsSeen } from '../engine/rows/batch-sources.ts'
import { numbersByRank } from '../engine/rows/row-plan.ts'
import { sharesBatches } from '../run/prepare/check-combination.ts'
import { prepareModelAndRows } from '../run/prepare/train-plan.ts'
import { runTraining } from '../run/train.ts'
import { type AnySystem, codeOf } from '../systems/define.ts'
import { drawCoalitions, groupShapley } from './group-shapley.ts'
import { describeWorkload, runWhole, trainSpec } from './workloads/run.ts'
import { scoreRun, testRowsOf } from './workloads/score-run.ts'
import type { AnyWorkload, StatisticWorkload, WorkloadOptions } from './workloads/workload.ts'
import { warn } from '../base/warn.ts'

/** A finished run, and everything that is needed to repeat it. */
interface Repeatable {
  readonly record: RunRecord
  readonly workload: AnyWorkload
  readonly data: Dataset
  readonly options: WorkloadOptions & { readonly system: AnySystem }
  readonly signal: AbortSignal
}

/** The clients or workers of a run, with the rows that each saw. */
interface Owners {
  readonly by: string
  readonly parts: readonly Int32Array[]
  readonly score: Score
  /** The score of the best constant prediction, if the metric has one. */
  readonly constant: number | undefined
  /** Trains on some of the parts. */
  readonly scoreOf: (some: readonly Int32Array[]) => Promise<number>
  readonly groupsOf?: (rows: Int32Array) => string[]
}

const [usualTrainings, mostOwners] = [64, 200]

export function refuse(text: string): never {
  throw new ConfigError(`explain: ${text}`)
}

/** @throws {ConfigError} if the record shows that its score cannot or must not be split */
export function requireSplittable({ config, summary }: RunRecord, system: AnySystem): void {
  if (summary.privacy)
    refuse('the run has differential privacy, and the contributions of its clients would break it (explain a run of fl-fedavg)')
  if (config.systemOptions['secure'] === true || system.isSecure)
    refuse('the run has secure aggregation, which hides what each client contributed (explain a run of fl-fedavg or km-lloyd)')
  if (summary.status !== 'done') refuse('the run has not finished (continue it with tutti run --resume)')
  if (config.rows === 0) refuse(`the workers of ${config.system} have no rows — expected a federated or data-parallel run`)
  if (summary.restarts?.some(({ workers }) => workers !== config.workers))
    refuse('the number of workers changed during the run, so their rows did too')
}

/** Draws the coalitions. `compute` then trains them. @throws {ConfigError} for too few or too many owners or trainings */
export function planContributions(owners: Owners, seed: number, signal: AbortSignal, trainings?: number) {
  const { by, parts, score, constant, scoreOf, groupsOf } = owners
  const n = parts.length
  if (n < 2 || n > mostOwners)
    refuse(
      `cannot compare the ${by}s of this run — expected 2 to ${mostOwners}, got ${n} (train with ${by === 'worker' ? '--workers 4' : 'clients=4'}, for example)`,
    )
  const coalitions = drawCoalitions(n, trainings ?? usualTrainings, seed)
  if (trainings && trainings < coalitions.length)
    refuse(`too few trainings for ${n} ${by}s — expected at least ${coalitions.length}, got ${trainings}`)
  async function compute(onProgress: (event: { done: number; total: number }) => void) {
    const scored: { members: number[]; score: number }[] = []
    const failures: { members: number[]; error: string }[] = []
    for (const [at, members] of coalitions.entries()) {
      try {
        scored.push({ members, score: await scoreOf(members.map((member) => parts[member]!)) })
      } catch (error) {
        if (!(error instanceof ConfigError || error instanceof DataError || error instanceof DivergedError)) throw error
        failures.push({ members, error: error.message })
      }
      // Signals arrive only between turns of the event loop.
      await setImmediate()
      throwIfAborted(signal)
      onProgress({ done: at + 1, total: coalitions.length })
    }
    const alone = scored.flatMap((each) => (each.members.length === 1 ? [each.score] : []))
    const base = constant ?? mean(alone)
    if ((constant === undefined ? alone : scored).length === 0)
      refuse(`the run cannot be repeated with fewer ${by}s: ${failures[0]!.error}`)
    const values = groupShapley(n, [...scored, ...failures.map(({ members }) => ({ members, score: base }))], score.value - base)
    const contributions = parts.map((rows, id) => ({ id, rows: rows.length, groups: groupsOf?.(rows) ?? [], ...values[id]! }))
    const baseline = constant === undefined ? `an average ${by} alone` : 'the best constant prediction'
    const [isExact, rows] = [coalitions.length === 2 ** n - 2, unionOf(parts).length]
    return { by, score, base, baseline, trainings: coalitions.length, isExact, rows, contributions, failures }
  }
  return { trainings: coalitions.length, compute }
}

const unionOf = (parts: readonly Int32Array[]): Int32Array =>
  joined(parts)
    .toSorted()
    .filter((row, at, all) => row !== all[at - 1])

/** The owners in a run of a workload. All trainings share the preprocessing and the scored rows of the run. */
export async function ownersOfRun(run: Repeatable): Promise<Owners> {
  const { record, workload, data: raw, options, signal } = run
  const { score, whyUnscored = 'it has no held-out rows' } = scoreOfRun(record)
  if (!score || score.on === 'prequential') refuse(`the run has no score to split, because ${whyUnscored}`)
  const { system, fabric } = options
  const { workers, seed, systemOptions, preflight } = record.config
  const spec = workload.kind === 'deep' ? prepareModelAndRows(trainSpec(workload, options, raw)).spec : undefined
  const data = spec?.data ?? raw
  const clients = clientsOf(record, system)
  const ofClients = spec?.partition && spec.partition.kind !== 'shared' ? spec.partition : ({ kind: 'iid' } as const)
  const { parts, isShared } = clients ? { parts: partition(data, clients, { ...ofClients, seed }).rows } : await rowsOfWorkers(run)
  async function learn(rows: Dataset, changes: WorkloadOptions, partition: PartitionSpec): Promise<number> {
    if (workload.kind === 'statistic') {
      const { learned: state } = await runWhole(workload, { ...options, ...changes, train: { partition } }, { signal }, rows)
      return requireScore(
        await scoreRun(workload, { system, options: systemOptions, state, data, finalMetric: undefined, hasOtherData: false }),
      )
    }
    const { globalBatchSize = 1, evaluateEvery, earlyStopping } = spec!
    const { metric } = spec!.until
    const until = { steps: preflight.steps, ...(metric !== undefined && { metric }) }
    const onlyAtEnd = evaluateEvery !== undefined && (metric ?? earlyStopping) === undefined && { evaluateEvery: until.steps }
    const own = { data: rows, partition, until, globalBatchSize: Math.min(globalBatchSize, rows.rows) }
    return requireScore(scoreOfRun(await runTraining({ ...spec!, ...changes, ...onlyAtEnd, ...own }, { signal })))
  }
  function scoreOf(some: readonly Int32Array[]): Promise<number> {
    if (isShared) return learn(take(data, unionOf(some)), {}, { kind: 'shared' })
    const rows = take(data, joined(some))
    const groups = Float64Array.from(joined(some.map((part, owner) => part.map(() => owner))))
    const owned = { kind: 'byGroup', column: 0, groups } as const
    if (clients)
      return learn(rows, { workers: fabric === 'virtual' ? 1 : workers, systemOptions: { ...systemOptions, clients: some.length } }, owned)
    // If the system rejects so few workers, all workers of the run divide the rows.
    return learn(rows, { workers: some.length }, owned).catch((error: unknown) => {
      if (error instanceof ConfigError) return learn(rows, {}, { kind: 'iid' })
      throw error
    })
  }
  const test = score.on === 'test' ? (data.test ?? (await testRowsOf(workload as StatisticWorkload))) : (spec?.validation ?? data)
  const constant = constantScore(score.name, test)
  return { by: clients ? 'client' : 'worker', parts, score, constant, scoreOf, groupsOf: (rows) => groupsIn(run, rows) }
}

const clientsOf = ({ config }: RunRecord, { family }: AnySystem) =>
  family === 'federated' ? (config.systemOptions['clients'] as number | undefined) : undefined

/** The owners of the training rows in the fit of an estimator. */
export function ownersOfFit(record: RunRecord, system: AnySystem, train: Dataset): Pick<Owners, 'by' | 'parts'> {
  const { workers, seed, rows, options, systemOptions } = record.config
  const [clients, code] = [clientsOf(record, system), system.kind === 'deep' ? undefined : codeOf(system)]
  const { kind = clients ? 'iid' : 'contiguous' } = (options['partition'] as PartitionSpec | undefined) ?? code?.partition ?? {}
  if (!clients) requireOwnRows(system, code?.rowsOf?.(systemOptions) ?? code?.rows)
  if (rows !== train.rows || (kind !== 'iid' && kind !== 'contiguous'))
    refuse(`the estimator has chosen the rows of its workers itself (train with tutti run --system ${system.id})`)
  return { by: clients ? 'client' : 'worker', parts: partition(train, clients ?? workers, { kind, seed }).rows }
}

function requireOwnRows({ id }: AnySystem, needs = 'own'): void {
  if (needs !== 'own') refuse(`the workers of ${id} have no rows of their own — expected a system that partitions the rows`)
}

const requireScore = ({ score, whyUnscored }: ReturnType<typeof scoreOfRun>): number =>
  score?.value ?? refuse(`no score, because ${whyUnscored}`)

async function rowsOfWorkers({ record: { config, ranks, summary }, workload, options, data }: Repeatable) {
  const { job } = await describeWorkload(workload, options, data)
  requireOwnRows(options.system, job.kind === 'train' && sharesBatches(job.program) ? 'all' : job.rows.needs)
  if (job.kind !== 'train' || job.partition.kind !== 'shared')
    return { parts: numbersByRank(job.rows).map((numbers) => Int32Array.from(upTo(countOf(numbers)), numberAt(numbers))) }
  if (job.rows.visits?.kind === 'sequential') refuse('the rows form a sequence, so no part of them can be left out')
  if (config.options['inPasses'] || job.program.store?.admission.kind === 'backup')
    refuse('the record does not show which rows each worker saw (train with --partition contiguous)')
  const mayTakeOver = job.program.store?.turns?.anyPart === true
  if (mayTakeOver)
    warn(
      'explain: a faster worker may have taken batches of others, so each is credited with its planned rows (for fixed rows, train with --partition contiguous)',
    )
  const parts = ranks.map(({ rank, steps }) => rowsSeen(job, { rank, worldSize: config.workers }, mayTakeOver ? summary.steps : steps))
  return { parts, isShared: true }
}

/** The score of the most frequent class or the mean. Undefined for other metrics. */
function constantScore(metric: string, { target, classes = [] }: Dataset): number | undefined {
  if (target?.shape.length !== 1) return undefined
  const values = Array.from(target.values)
  const middle = mean(values)
  if (metric === 'rmse') return Math.sqrt(mean(values.map((value) => (value - middle) ** 2)))
  return metric === 'accuracy' ? Math.max(...classes.map((_, label) => mean(values.map((value) => Number(value === label))))) : undefined
}

/** The values of the column of a `byGroup` partition in some rows. */
function groupsIn({ record: { config }, data }: Repeatable, rows: Int32Array): string[] {
  const { column } = (config.options['partition'] ?? {}) as { column?: string }
  const at = data.featureNames?.indexOf(column!) ?? -1
  // If validation rows were split off, the row numbers do not refer to `data`.
  if (at < 0 || data.rows !== config.rows) return []
  const values = tableOf(data).read(at, 0, data.rows)
  return [...new Set(Array.from(rows, (row) => values[row]!))].map((value) => data.categories?.[at]?.[value] ?? String(value))
}
