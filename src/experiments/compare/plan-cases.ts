import { join } from 'node:path'
import { requireOptions, shown } from '../../base/option-checks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { denseBytes } from '../../data/disk/lazy-tensor.ts'
import { AbortError, ConfigError, TransportError, TuttiError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { fabricRequirements, mpirunVersion } from '../../fabric/requirements.ts'
import { capital, formatBytes, isShareMetric, joinWords } from '../../base/text/format.ts'
import type { ComparisonFacts, RunConfig } from '../../engine/records/record.ts'
import { slugOf } from '../../run/launch/run-config.ts'
import { referenceToSystem } from '../../run/user-code/system-reference.ts'
import type { AnySystem } from '../../systems/define.ts'
import { findSystem, isOwnSystem } from '../../systems/index.ts'
import { streamMetrics } from '../../systems/streams/parts/stream-code.ts'
import type { CompareCase, CompareSpec } from './spec.ts'
import { planWorkload, type WorkloadOptions } from '../workloads/run.ts'
import { findWorkload } from '../workloads/index.ts'
import { isModelName } from '../workloads/own-defaults.ts'
import { type AnyWorkload, metricOfWorkload, optionsTakenBy, ownTraining } from '../workloads/workload.ts'
import { faultsOf } from './case-faults.ts'
import { emulationText, placement } from './case-hosts.ts'
import { loadCase, type LoadedCase, type OwnTask } from './case-workload.ts'
import { planForecast } from './forecast-case.ts'
import { isInMpiJob } from './run-case.ts'
import { keyOf } from './stored-runs.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import { leavesFabricToHosts } from './list-cases.ts'
import { warn } from '../../base/warn.ts'

/** A checked case, which can either run or is skipped for a reason. */
export interface PlannedCase {
  readonly case: CompareCase
  /** Name of its folder. */
  readonly name: string
  readonly system: AnySystem
  readonly own: OwnTask | undefined
  /** All options except the output folder. */
  readonly options: WorkloadOptions
  /** The configuration of its run, or the reason why it is skipped. */
  readonly plan: RunConfig | { readonly reason: string; readonly isPostponed?: true }
  readonly facts: ComparisonFacts
  /** The key of this case if it had another configuration. */
  readonly keyFor?: (config: RunConfig) => string
  /** The score that it should reach. */
  readonly reach: number | undefined
  /** Workers never keep the code of a user's system, so in its comparisons no system warms up. */
  readonly warmsUp: boolean
  /** The file with the timed operations that the cases of its seed share. */
  readonly timings: string | undefined
}

/** How {@link planCases} works. */
export interface Planning {
  readonly own: OwnTask | undefined
  readonly signal: AbortSignal | undefined
  /** Skips every case that cannot run, instead of rejecting the comparison. */
  readonly isLenient: boolean
  /** Whether a case is postponed without loading its rows. */
  readonly isIgnored: ((one: CompareCase) => boolean) | undefined
  /** The version of the suite, which is part of each key. */
  readonly version?: number | undefined
}

export const postponed = { reason: 'a run has not started yet', isPostponed: true } as const

/**
 * Checks all cases before the first one starts, so that an invalid case cannot waste the runs before it. A case that fails only because of
 * its number of workers is skipped, as long as another case remains.
 * @throws {ConfigError} for an invalid option or Program; {DataError} if a dataset is unavailable; {TransportError} if MPI is missing
 */
export async function planCases(cases: readonly CompareCase[], spec: CompareSpec, planning: Planning): Promise<PlannedCase[]> {
  checkSystems(cases, spec.systemOptions ?? {})
  if (!planning.own) checkReach([...new Set(cases.map(({ workload }) => workload))].map(findWorkload), spec)
  const planner = new CasePlanner(cases, spec, planning)
  const planned: PlannedCase[] = []
  // Cases with the same rows follow each other, so that these are loaded only once.
  const sorted = [...cases.entries()].toSorted(([, a], [, b]) => rowsKey(a).localeCompare(rowsKey(b)))
  for (const [at, one] of sorted) planned[at] = await planner.plan(one)
  if (planning.own) checkReach([...planner.workloads], spec)
  if (planner.refusal && !planning.isLenient && planned.every(({ plan }) => 'reason' in plan)) throw planner.refusal
  if (spec.network && planned.every(({ options }) => !options.network))
    warn('compare: the network slows no run, because it only links processes (add the fabric mpi or virtual)')
  return planned
}

const rowsKey = ({ workload, rows }: CompareCase): string => `${workload} ${rows}`

class CasePlanner {
  readonly workloads = new Set<AnyWorkload>()
  /** The first error that led to a skipped case. */
  refusal: TuttiError | undefined
  readonly #spec: CompareSpec
  readonly #planning: Planning
  /** If networks are compared with other models, each case takes only the options that apply to it. Otherwise, such options are errors. */
  readonly #isMixed: boolean
  /** If some cases use MPI, only they get `hosts`. If none does, `hosts` is an error. */
  readonly #hasMpi: boolean
  readonly #warmsUp: boolean
  #loaded: { readonly key: string; readonly rows: Promise<LoadedCase> } | undefined
  /** How often each key has occurred. A case may be listed twice. */
  readonly #keys = new Map<string, number>()
  #namespacesProblem: Promise<string | undefined> | undefined

  constructor(cases: readonly CompareCase[], spec: CompareSpec, planning: Planning) {
    this.#spec = spec
    this.#planning = planning
    const isDeep = (one: CompareCase): boolean => (planning.own ? findSystem(one.system) : findWorkload(one.workload)).kind === 'deep'
    this.#isMixed = cases.some(isDeep)
    if (spec.workerBatchSize !== undefined && (!this.#isMixed || spec.train?.globalBatchSize !== undefined))
      throw new ConfigError('compare: workerBatchSize does not apply — expected a network, and no globalBatchSize')
    this.#warmsUp = cases.every(({ system }) => isOwnSystem(findSystem(system)))
    this.#hasMpi = [...cases.map(({ fabric }) => fabric), ...(spec.fabrics ?? [])].some(usesMpi)
  }

  async plan(one: CompareCase): Promise<PlannedCase> {
    const { own, isLenient, isIgnored, version } = this.#planning
    const system = findSystem(one.system)
    const { hosts: _, mpirunArgs: __, ports: ___, kit: ____, trustedNetwork: _____, ...ofThisHost } = this.#spec
    const given = optionsOf(one, system, usesMpi(one.fabric) || !this.#hasMpi ? this.#spec : ofThisHost)
    const variant = one.systemOptions && [system.id, ...Object.entries(one.systemOptions).map((pair) => pair.join('='))].join(':')
    const emulated = one.emulate && emulationText(one.emulate)
    const facts = present({ group: one.group, variant, emulated, isForecast: one.forecast || undefined })
    const timingsName = `timings-${one.seed ?? 1}${version === undefined ? '' : `.v${version}`}.json`
    const [warmsUp, timings] = [this.#warmsUp, this.#spec.out && join(this.#spec.out, timingsName)]
    const named = { case: one, name: nameOf(one, system), system, own, warmsUp, timings }
    const common = { ...named, options: given, facts: { key: '', ...facts }, reach: undefined }
    try {
      await this.#requireMachine(one)
      if (isIgnored?.(one)) return { ...common, plan: postponed }
      const loaded = await this.#load(one, system)
      const { workload, data } = loaded
      if (one.oneOwner && (one.forecast || workload.kind === 'agent'))
        throw new ConfigError('compare: oneOwner needs a run on rows — expected no agent and no forecast')
      this.workloads.add(workload)
      const options = this.#isMixed ? { ...given, ...ownTraining(workload, given) } : given
      const reason = whyNot(one, system, data, this.#spec.memoryLimitBytes)
      if (reason !== undefined) return { ...common, plan: { reason } }
      const checked = {
        ...options,
        ...placement(one.emulate?.hosts ?? 1, one.workers),
        ...(one.faults && { faults: faultsOf(one, () => 1) }),
      }
      const plan = one.forecast ? await planForecast(loaded, system, options) : await planWorkload(workload, checked, data)
      const reach = one.reach ?? reachOf(workload, this.#spec)
      const files = [referenceToSystem(system)?.file, own?.model].filter((file) => typeof file === 'string' && !isModelName(file))
      const { restarts, memory, timeoutMs, reproducible, train: { costs } = {} } = options
      const others = { ...facts, faults: one.faults, oneOwner: one.oneOwner, restarts, memory, timeoutMs, reproducible, costs, version }
      // A classical run has earlier scores only near its own target.
      const hashOf = (config: RunConfig) =>
        keyOf(config, { ...others, ...(workload.kind === 'statistic' && { reach, warmsUp }) }, files as string[])
      const hash = hashOf(plan)
      const count = (this.#keys.get(hash) ?? 0) + 1
      this.#keys.set(hash, count)
      const keyFor = (config: RunConfig): string => `${hashOf(config)}-${count}`
      return { ...common, options, plan, facts: { key: `${hash}-${count}`, ...facts }, keyFor, reach }
    } catch (error) {
      const isUnfit = error instanceof ConfigError && error.details['unfitWorkers'] !== undefined
      if (!(error instanceof TuttiError) || error instanceof AbortError || !(isUnfit || isLenient)) throw error
      this.refusal ??= error
      const reason = !isUnfit || error.message.startsWith(system.id) ? error.message : `${system.id}: ${error.message}`
      return { ...common, plan: { reason } }
    }
  }

  /** Keeps the last rows. Each case loads its own again, as part of its total time. */
  #load(one: CompareCase, system: AnySystem): Promise<LoadedCase> {
    const { own, signal } = this.#planning
    const key = `${rowsKey(one)} ${own && system.id}`
    if (this.#loaded?.key !== key)
      this.#loaded = { key, rows: loadCase(one.workload, { system, ...present({ rows: one.rows }) }, own, signal) }
    return this.#loaded.rows
  }

  async #requireMachine({ workers, fabric, emulate, forecast, faults }: CompareCase): Promise<void> {
    if (forecast && (fabric !== 'virtual' || faults))
      throw new ConfigError('compare: a forecast starts no workers — expected no faults, and no fabric other than virtual')
    if (workers > 1 && usesMpi(fabric) && !(await isInMpiJob())) await mpirunVersion()
    if (!emulate) return
    this.#namespacesProblem ??= fabricRequirements().then(({ namespacesProblem }) => namespacesProblem)
    const problem = await this.#namespacesProblem
    if (problem !== undefined) throw new TransportError(`namespaces: hosts cannot be emulated — ${problem}`)
  }
}

function nameOf({ workload, fabric, workers, rows, faults, seed }: CompareCase, { id }: AnySystem): string {
  const parts = [slugOf(workload), id, fabric, workers, rows, faults ? 'lost' : undefined, `s${seed ?? 1}`]
  return parts.filter((part) => part !== undefined).join('-')
}

/** Threads share memory, so the network limits only the links between processes. One simulated host has no such links. */
function networkOn({ fabric, workers, threadsPerProcess }: CompareCase, network: CompareSpec['network']): CompareSpec['network'] {
  if (network === undefined || fabric === 'threads' || (fabric === 'virtual' && threadsPerProcess === workers)) return undefined
  return fabric === 'hybrid' || threadsPerProcess !== undefined ? { ...network, onlyBetweenProcesses: true } : network
}

function optionsOf(one: CompareCase, system: AnySystem, spec: CompareSpec): WorkloadOptions {
  const { workload: _, group: __, reach: ___, forecast: ____, oneOwner: _____, emulate, network = spec.network, ...spread } = one
  const { hosts, timeoutMs, reproducible, restarts, workerBatchSize } = spec
  const common = spec.systemOptions && optionsTakenBy(system, spec.systemOptions)
  const batch = workerBatchSize && { globalBatchSize: workerBatchSize * one.workers }
  return present({
    ...{ hosts, ...accessOf(spec), timeoutMs, reproducible, restarts, ...spread, system },
    fabric: leavesFabricToHosts(spec) && usesMpi(one.fabric) ? undefined : one.fabric,
    network: emulate ? undefined : networkOn(one, network),
    systemOptions: (common ?? one.systemOptions) && { ...common, ...one.systemOptions },
    train: (spec.train ?? batch ?? one.train) ? { ...spec.train, ...batch, ...one.train } : undefined,
  })
}

/** Records identify systems by id. @throws {ConfigError} if two systems have the same id, or no system accepts a given option */
function checkSystems(cases: readonly CompareCase[], given: Readonly<Record<string, unknown>>): void {
  const known = new Map<string, AnySystem>()
  for (const system of cases.map((one) => findSystem(one.system))) {
    if ((known.get(system.id) ?? system) !== system)
      throw new ConfigError(`compare: two systems have the id ${system.id} — expected unique ids (rename your own system)`, {
        id: system.id,
      })
    known.set(system.id, system)
  }
  const names = [...new Set([...known.values()].flatMap(({ options }) => Object.keys(options)))]
  for (const option of Object.keys(given)) {
    if (!names.includes(option))
      throw new ConfigError(
        `compare: unknown option ${option} — the options of ${[...known.keys()].join(', ')} are ${names.join(', ') || 'none'}`,
        { option },
      )
  }
}

function whyNot(
  { fabric, workers, threadsPerProcess }: CompareCase,
  system: AnySystem,
  data: Dataset,
  memoryLimitBytes: number | undefined,
): string | undefined {
  if (workers > 1 && !system.fabrics.includes(fabric)) return `${system.id} does not run on ${fabric}`
  const processes = fabric === 'mpi' ? workers : fabric === 'hybrid' ? workers / (threadsPerProcess ?? workers) : 1
  const bytes = denseBytes(data.features) * processes
  if (memoryLimitBytes !== undefined && bytes > memoryLimitBytes) {
    return `its rows take ${formatBytes(bytes)} in ${processes} process${processes > 1 ? 'es' : ''}, but the limit is ${formatBytes(memoryLimitBytes)}`
  }
  return undefined
}

/** The target of the option `reach` for a workload, which stops no run. Undefined if it has another metric. */
function reachOf(workload: AnyWorkload, spec: CompareSpec): number | undefined {
  const name = metricOfCase(workload, spec)
  return name && spec.reach && [name, `test${capital(name)}`].includes(spec.reach.metric) ? spec.reach.value : undefined
}

/** @throws {ConfigError} if no workload has the metric of `reach`, or its value is impossible */
function checkReach(workloads: readonly AnyWorkload[], spec: CompareSpec): void {
  if (spec.reach === undefined) return
  requireOptions('reach', spec.reach, { metric: true, value: true })
  const { metric, value } = spec.reach
  if (workloads.every((one) => reachOf(one, spec) === undefined)) {
    const names = [...new Set(workloads.flatMap((one) => metricOfCase(one, spec) ?? []))]
    throw new ConfigError(
      `reach: no workload has the metric ${shown(metric)} — expected ${joinWords(names, 'or') || 'a workload with a score'}`,
    )
  }
  const isFraction = isShareMetric(metric) || /explainedVariance/i.test(metric)
  if (Number.isFinite(value) && (!isFraction || (value >= 0 && value <= 1))) return
  throw new ConfigError(
    `reach: ${metric} cannot have this value — expected a number${isFraction ? ' from 0 to 1' : ''}, got ${shown(value)}`,
  )
}

function metricOfCase(workload: AnyWorkload, { train }: CompareSpec): string | undefined {
  if (workload.kind === 'agent') return 'return'
  if (workload.kind === 'deep') return metricOfWorkload({ recipe: { ...workload.recipe, ...train } })
  const { scoring } = workload
  if (scoring === undefined || 'none' in scoring) return undefined
  return 'metric' in scoring ? scoring.metric : streamMetrics[scoring.prequential].name
}
