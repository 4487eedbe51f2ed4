import type { Dataset } from '../../data/dataset.ts'
import { denseBytes } from '../../data/disk/lazy-tensor.ts'
import { ConfigError } from '../../base/errors.ts'
import type { FabricName } from '../../fabric/launch.ts'
import { mpirunVersion } from '../../fabric/requirements.ts'
import { formatBytes } from '../../base/text/format.ts'
import type { RunConfig } from '../../engine/records/record.ts'
import { slugOf } from '../../run/launch/run-config.ts'
import type { AnySystem } from '../../systems/define.ts'
import { findSystem } from '../../systems/index.ts'
import type { CompareCase, CompareSpec } from './spec.ts'
import { planWorkload, workloadData, type WorkloadOptions } from '../workloads/run.ts'
import { findWorkload } from '../workloads/index.ts'
import { ownTraining, type Workload } from '../workloads/workload.ts'

/** A checked case, which can either run or is skipped for a reason. */
export interface PlannedCase {
  readonly case: CompareCase
  /** Name of its folder. */
  readonly name: string
  readonly system: AnySystem
  /** All options except the output folder. */
  readonly options: WorkloadOptions
  /** The configuration of its run, or the reason why it is skipped. */
  readonly plan: RunConfig | { readonly reason: string }
}

/**
 * Checks all cases before the first one starts, so that an invalid case cannot waste the runs before it. A case that fails only because of
 * its number of workers is skipped, as long as another case remains.
 * @throws {ConfigError} for an invalid option or Program; {DataError} if a dataset is unavailable; {TransportError} if MPI is missing
 */
export async function planCases(cases: readonly CompareCase[], spec: CompareSpec, shelf: DataShelf): Promise<PlannedCase[]> {
  checkSystems(cases, spec.systemOptions ?? {})
  if (cases.some((one) => one.workers > 1 && isOnMpi(one.fabric))) await requireMpi()
  // If networks are compared with other models, each case takes only the options that apply to it. Otherwise, such options are errors.
  const isMixed = cases.some(({ workload }) => findWorkload(workload).kind === 'deep')
  const planned: PlannedCase[] = []
  const refused: ConfigError[] = []
  // If some cases use MPI, only they get `hosts`. If none does, `hosts` is an error.
  const { hosts: _, mpirunArgs: __, ...ofThisHost } = spec
  const ofOthers = [...cases.map(({ fabric }) => fabric), ...(spec.fabrics ?? [])].some(isOnMpi) ? ofThisHost : spec
  for (const one of cases) {
    const system = findSystem(one.system)
    const given = optionsOf(one, system, isOnMpi(one.fabric) ? spec : ofOthers)
    const options = isMixed ? { ...given, ...ownTraining(findWorkload(one.workload), given) } : given
    const dataset = await shelf.take(one)
    const reason = whyNot(one, system, dataset, spec.memoryLimitBytes)
    const plan =
      reason === undefined
        ? await planWorkload(one.workload, options, dataset).catch((error: unknown) => {
            if (!(error instanceof ConfigError) || error.details['unfitWorkers'] === undefined) throw error
            refused.push(error)
            return { reason: error.message.startsWith(system.id) ? error.message : `${system.id}: ${error.message}` }
          })
        : { reason }
    planned.push({ case: one, name: unusedName(nameOf(one, system), planned), system, options, plan })
  }
  if (refused[0] !== undefined && planned.every(({ plan }) => 'reason' in plan)) throw refused[0]
  if (spec.network && planned.every(({ options }) => !options.network))
    process.emitWarning(
      'compare: the network slows no run, because it only links processes (add the fabric mpi or virtual)',
      'TuttiWarning',
    )
  return planned
}

function isOnMpi(fabric: FabricName): boolean {
  return fabric === 'mpi' || fabric === 'hybrid'
}

async function requireMpi(): Promise<void> {
  const { residentWorld } = await import('../../fabric/mpi/resident.ts')
  if (residentWorld() === undefined) await mpirunVersion()
}

/** Caches the last dataset. This is enough, because cases are sorted by workload. */
export class DataShelf {
  readonly #signal: AbortSignal | undefined
  #key = ''
  #dataset: Dataset | undefined

  constructor(signal: AbortSignal | undefined) {
    this.#signal = signal
  }

  async take({ workload, rows }: CompareCase): Promise<Dataset> {
    const found: Workload = findWorkload(workload)
    const key = JSON.stringify([found.data, found.dataOptions, rows, 'convert' in found && found.id])
    if (this.#dataset === undefined || this.#key !== key) {
      this.clear()
      this.#dataset = await workloadData(findWorkload(workload), rows, this.#signal ? { signal: this.#signal } : {})
      this.#key = key
    }
    return this.#dataset
  }

  /** Frees the dataset, because each case loads its own, as part of its total time. */
  clear(): void {
    this.#dataset = undefined
  }
}

function nameOf({ workload, fabric, workers, rows, faults, seed }: CompareCase, { id }: AnySystem): string {
  const parts = [slugOf(workload), id, fabric, workers, rows, faults ? 'lost' : undefined, `s${seed ?? 1}`]
  return parts.filter((part) => part !== undefined).join('-')
}

/** Cases may differ only in fields that their names lack, such as the factor of a fault. */
function unusedName(name: string, planned: readonly PlannedCase[]): string {
  const numEarlier = planned.filter((other) => other.name === name || other.name.startsWith(`${name}-`)).length
  return numEarlier === 0 ? name : `${name}-${numEarlier + 1}`
}

/** Threads share memory, so the network limits only the links between processes. */
function networkOn(fabric: FabricName, { network }: CompareSpec): CompareSpec['network'] {
  if (network === undefined || fabric === 'threads') return undefined
  return fabric === 'hybrid' ? { ...network, onlyBetweenProcesses: true } : network
}

function optionsOf({ workload: _, ...spread }: CompareCase, system: AnySystem, spec: CompareSpec): WorkloadOptions {
  const network = networkOn(spread.fabric, spec)
  const { hosts, mpirunArgs, timeoutMs, reproducible, restarts, train } = spec
  const systemOptions = spec.systemOptions && ownOptions(system, spec.systemOptions)
  const all = { network, hosts, mpirunArgs, timeoutMs, reproducible, restarts, systemOptions, train, ...spread, system }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
}

/** The given options that a system accepts. */
function ownOptions({ options }: AnySystem, given: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(given).filter(([name]) => name in options))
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
