import { faultText, listed } from '../base/text/fault-text.ts'
import { onChosenWorkers } from './launch/auto-workers.ts'
import { fitSize } from '../systems/job-sizes.ts'
import { withoutGroups } from './prepare/group-partition.ts'
import { type Dataset, isDataset } from '../data/dataset.ts'
import { denseBytes } from '../data/disk/lazy-tensor.ts'
import { widthOf } from '../data/sparse.ts'
import { requireFinite } from '../data/require-finite.ts'
import { joined } from '../data/rows/row-numbers.ts'
import { requireLabels } from '../data/rows/unlabelled.ts'
import { ConfigError, DataError } from '../base/errors.ts'
import type { NumericArray } from '../base/memory/dtype.ts'
import type { RunRecord } from '../engine/records/record.ts'
import type { AnySystem, ClassicalSystem, StatisticBuildContext, StatisticSystem } from '../systems/define.ts'
import { codeOf, resolveOptions } from '../systems/define.ts'
import { findSystem } from '../systems/index.ts'
import { checkStatisticProgram } from '../systems/statistic-role.ts'
import { keepRows } from '../engine/rows/data-reference.ts'
import type { JobRows, PartitionSpec } from '../engine/job/job.ts'
import { type Program, withReplaced } from '../engine/program/program.ts'
import { inRowOrder, largestBlock } from '../engine/rows/row-plan.ts'
import type { NamedTensor } from '../base/files/safetensors.ts'
import { built } from './prepare/build-program.ts'
import { type Count, type NotNegative, requireOptions, shown } from '../base/option-checks.ts'
import { warn, warningScope } from '../base/warn.ts'
import { withAutoResume } from './options/auto-resume.ts'
import { checkPartition } from './options/check-train-spec.ts'
import { jobRows } from './prepare/job-rows.ts'
import { fitOptions } from './options/known-options.ts'
import { checkProgram } from '../engine/dry-run/check-program.ts'
import { runJob } from './launch/run-job.ts'
import type { RunOptions, SpreadOptions } from './options/spec.ts'
import { type Spread, spreadOf } from './launch/spread.ts'
import { threadsAhead } from './launch/threads-ahead.ts'
import { ownersOf } from './owners.ts'
import { planRoles, type RolePlan } from './plan-roles.ts'
import { keepPrepared } from './prepare/use-workers.ts'
import { sumWeights } from '../data/rows/lazy-weights.ts'
import { moveSignal } from '../base/abort.ts'
import { warnIfInterrupted } from './warn-if-interrupted.ts'
import { resumedOptions } from './resumed-options.ts'
import { asPrivateAs } from '../data/files/as-private-as.ts'

/** Weights and partition of the rows, for `fit` and for estimators. */
export interface RowOptions {
  /** How to assign rows to workers. @default one contiguous block per worker */
  readonly partition?: PartitionSpec | undefined
  /** Weight of each row: 2 counts it twice, 0 ignores it. Some systems do not accept weights. @default 1 */
  readonly sampleWeight?: ArrayLike<number>
}

/** The options of `fit`: a classical system, its data and its workers. */
export interface FitSpec extends SpreadOptions, RowOptions {
  /** The id of a classical system, or a custom system. */
  readonly system: string | AnySystem
  /** The dataset. Required unless the system uses no rows. */
  readonly data?: Dataset
  /** Maximum number of steps. @default 300 */
  readonly maxSteps?: Count
  /** Plain data that the system reads from `site.input`, such as initial centres. */
  readonly input?: object
  /** Time between checkpoints, in seconds. @default 60 */
  readonly checkpointEverySeconds?: NotNegative
}

/** The result of `fit`: the record of the run and the learned arrays. */
export interface FitRun extends RunRecord {
  /** Learned arrays by name. */
  readonly state: Readonly<Record<string, NamedTensor>>
  /** Arrays with one value per row, such as cluster labels, in the order of the rows. */
  readonly ofRows: Readonly<Record<string, Int32Array>>
  readonly dir?: string
}

/** Marks the options of a run whose caller does not need `ofRows`. */
export const withoutRowResults = Symbol('withoutRowResults')

/** Checks the options and builds the job. @throws {ConfigError} if an option is invalid */
export async function planFit(spec: FitSpec, run: RunOptions = {}): Promise<RolePlan> {
  requireOptions('fit', spec, fitOptions)
  const system = findSystem(spec.system)
  const input = spec.input ?? {}
  // An estimator can describe its model as a network, in `learning`.
  if (system.kind === 'deep' || (system.learns === 'network' && !('learning' in input)))
    throw new ConfigError(`fit: ${system.id} trains networks — expected a classical system, such as km-lloyd (use train for networks)`)
  const spread = spreadOf(spec, system)
  const options = resolveOptions(system, { ...resumedOptions(system, spec.resume), ...spec.systemOptions })
  const rows = rowsOf(spec, system, options, spread)
  const context = { worldSize: spread.workers, maxSteps: spec.maxSteps ?? 300, reproducible: spec.reproducible ?? false }
  const program = 'build' in system ? programOf(system, context, options) : undefined
  const maxSteps = program ? Math.min(context.maxSteps, lengthOf(program)) : context.maxSteps
  const { partition, sampleWeight } = spec
  const described = {
    workload: run.workload ?? (rows ? `${system.id}/${rows.rows.name}` : system.id),
    samplesPerStep: 'stream' in system || rows ? undefined : 0,
    options: { maxSteps, ...(partition && { partition: withoutGroups(partition) }), ...(sampleWeight && { weighted: true }) },
  }
  return await planRoles(system, spec, {
    spread,
    options,
    input,
    rows,
    maxSteps,
    ...(program && { program }),
    omitsRows: withoutRowResults in run,
    described,
  })
}

/** The maximum number of steps of a Program. A closed-form solution takes one step, whatever `maxSteps` is. */
function lengthOf({ body: [main] }: Program): number {
  return main !== undefined && 'loop' in main && main.loop === 'repeat' ? main.times * (main.by ?? 1) : Number.POSITIVE_INFINITY
}

/** @throws {ConfigError} if `build` throws, or returns a Program that a learner cannot follow. */
function programOf(system: StatisticSystem, context: StatisticBuildContext, options: Readonly<Record<string, unknown>>): Program {
  const program = built(system, () => system.build(context, options as never))
  checkStatisticProgram(system.id, program)
  // The deadlock check cannot execute the calls of the learner.
  const withoutCalls = withReplaced(program, (each) => (each.do === 'call' ? [] : [each]))
  checkProgram(withoutCalls, context.worldSize, system.id)
  return program
}

/** Checks the rows and assigns them to the workers. */
function rowsOf(spec: FitSpec, system: ClassicalSystem, options: Readonly<Record<string, unknown>>, spread: Spread): JobRows | undefined {
  const { workers } = spread
  const { data, sampleWeight } = spec
  const { id } = system
  const code = codeOf(system)
  const { takesWeights, takesSparse = false } = code
  const size = isDataset(data) ? { rows: data.rows, width: widthOf(data) } : undefined
  const needs = code.rowsOf?.(options, size) ?? code.rows ?? 'own'
  const partition = spec.partition ?? (code.rowsOf && needs !== 'own' ? undefined : code.partition)
  if (partition !== undefined) checkPartition('fit', partition)
  if (needs !== 'own' && !('learner' in system) && partition !== undefined && partition.kind !== 'shared')
    throw new ConfigError(`fit: ${id} does not partition its rows — expected no partition with rows: '${needs}', got ${partition.kind}`)
  if (sampleWeight !== undefined && takesWeights !== true)
    throw new ConfigError(`fit: ${id} counts every row once — expected no sampleWeight (repeat rows instead, with data.take)`)
  if (needs === 'none') return undefined
  if (!isDataset(data)) throw new ConfigError(`fit: ${id} learns from rows — expected a dataset as data, got ${shown(data)}`)
  requireFinite(data, { missing: code.takesMissing === true })
  if (code.takesUnlabelled !== true) requireLabels(id, data)
  if (data.rows < workers && (needs === 'own' || needs === 'all'))
    throw new ConfigError(`fit: ${data.name} has ${data.rows} rows for ${workers} workers — expected at least one each`)
  if (sampleWeight !== undefined) requireWeights(sampleWeight, data)
  const own = jobRows(data, spread, { partition, sampleWeight, seed: spec.seed ?? 1, takesSparse, needs })
  // A learner that sizes its arrays by rows / workers would write past their ends.
  if (needs === 'all' && 'learner' in system && largestBlock(own.rows) > Math.ceil(data.rows / workers)) {
    throw new ConfigError(
      `fit: ${id} takes blocks of equal size — expected partition shared, iid or contiguous, got ${partition?.kind} (or set rows: 'own' in its learner)`,
    )
  }
  return 'stream' in system && denseBytes(data.features) <= mostStoredBytes ? withoutGenerator(own) : own
}

/** A larger generated stream is not stored. Every worker then generates all its rows while it learns. */
const mostStoredBytes = 2 ** 28

function withoutGenerator({ rows: { generator: _, ...rows }, ...others }: JobRows): JobRows {
  return { ...others, rows }
}

/** @throws {ConfigError} unless there is one finite, non-negative weight per row, and their sum is positive */
function requireWeights(weights: ArrayLike<number>, { rows, name }: Dataset): void {
  if (typeof weights !== 'object' || weights.length !== rows)
    throw new ConfigError(`fit: sampleWeight does not fit ${name} — expected ${rows} weights, got ${shown(weights?.length ?? weights)}`)
  const { total, invalid } = sumWeights(weights)
  if (invalid)
    throw new ConfigError(`fit: sampleWeight of row ${invalid.row} — expected a finite number of at least 0, got ${shown(invalid.weight)}`)
  if (total === 0) throw new ConfigError('fit: sampleWeight — expected at least one weight above 0, got none')
}

/** Runs a classical system. An aborted `signal` has the same effect as for `train`. @throws the same errors as `train` */
export async function fit(given: FitSpec, last: RunOptions = {}): Promise<FitRun> {
  const [spec, options] = moveSignal('fit', given, last)
  return await warnIfInterrupted('fit', options, () => runFit(spec, options))
}

/** {@link fit} for callers that handle an interruption themselves, such as estimators. */
export async function runFit(given: FitSpec, options: RunOptions = {}): Promise<FitRun> {
  using _warnings = warningScope()
  requireOptions('fit', given, fitOptions)
  using _private = asPrivateAs(given.data)
  const spec = await withAutoResume(given)
  const sites = ownersOf(spec.data)?.delegate
  if (sites) return await sites.fit(spec, options)
  using _kept = keepPrepared([spec.data], spec, options.signal)
  return await onChosenWorkers(spec, fitSize, (chosen) => fitOnWorkers(chosen, options))
}

async function fitOnWorkers(spec: FitSpec, options: RunOptions): Promise<FitRun> {
  using _ = keepRows(spec.data ? [spec.data] : [])
  await using _threads = threadsAhead(spec)
  const { record, results, plan } = await runJob<RolePlan>(spec, options, async (changes) => {
    const planned = await planFit({ ...spec, ...changes }, options)
    const { takesMissing, takesCodes } = codeOf(planned.system)
    // Systems that accept missing values use trees, and trees can split on category codes.
    if (spec.data) checkCodes(spec.data, (takesMissing || takesCodes) === true || spec.resume !== undefined)
    return planned
  })
  const { rows } = plan.job
  const names = Object.keys(results[0]?.ofRows ?? {})
  const ofRows = Object.fromEntries(
    names.map((name) => [name, inRowOrder(joined(results.map((result) => result?.ofRows?.[name] ?? new Int32Array(0))), rows)]),
  )
  return { ...record, state: results[0]?.state ?? {}, ofRows, ...(spec.out === undefined ? {} : { dir: spec.out }) }
}

/** The datasets that {@link checkCodes} has seen. */
const told = new WeakSet<Dataset>()

/**
 * Classical systems get no preprocessing. So this warns, once for each dataset, about ids and rounded numbers.
 * @param splitsColumns - Whether the learner only splits columns, as trees do, so that codes suit it
 * @throws {DataError} if the codes of more than two categories would count as numbers
 */
export function checkCodes(data: Dataset, splitsColumns: boolean): void {
  const { name, rows, assumed = [], categories = [], featureNames } = data
  // Words that are all different are those of an id.
  const words = categories.flatMap((column, at) =>
    column && column.length > 2 && column.length < rows ? [featureNames?.[at] ?? `column ${at}`] : [],
  )
  if (words.length > 0 && !splitsColumns) {
    const fix = 'use autofit, or a Pipeline with OneHotEncoder; OrdinalEncoder uses their codes as numbers'
    throw new DataError(faultText(`fit: ${name} has categories`, 'numbers', `texts in ${listed(words)}`, fix))
  }
  const notes = assumed.filter(({ kind }) => kind === 'id' || kind === 'precision').map(({ text }) => text)
  if (notes.length > 0 && !told.has(data)) warn(`fit: ${name} is used without preprocessing: ${notes.join('; ')}`)
  told.add(data)
}

/** Returns the values of a learned array. @throws {ConfigError} if the run has no array with this name */
export function stateArray(run: FitRun, name: string): NumericArray {
  const tensor = run.state[name]
  if (tensor === undefined)
    throw new ConfigError(`fit: ${run.config.system} learned no ${name} — it has ${Object.keys(run.state).join(', ')}`)
  return tensor.values
}
