import { withTestRows } from '../../../workflows/read/test-rows.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import type { CompareSpec } from '../../../experiments/compare/compare.ts'
import { defaultCases } from '../../../experiments/compare/default-cases.ts'
import { environmentWorkload } from '../../../experiments/workloads/environment-workload.ts'
import { findWorkload } from '../../../experiments/workloads/index.ts'
import { type AnyWorkload, defaultSystems } from '../../../experiments/workloads/workload.ts'
import { load } from '../../../data/index.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { fabricRequirements } from '../../../fabric/requirements.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { systemNamed } from '../../options/user-system.ts'
import { isSystemFile } from '../../../run/user-code/named-code.ts'
import { noteAssumptions, readFeatures } from '../../../workflows/read/load-data.ts'
import { showLoading } from '../../../workflows/read/show-loading.ts'
import type { Output } from '../../terminal/output.ts'
import { type CompareSettings, limitsOf, ownDataOptions, parseSystem } from '../../options/compare-options.ts'
import { loadCase } from '../../../experiments/compare/case-workload.ts'
import { casesOf, ownTaskOf, leavesFabricToHosts, defaultFabric } from '../../../experiments/compare/list-cases.ts'
import type { SystemVariant } from '../../../experiments/compare/spec.ts'
import { trainOverrides, untilOf } from '../../options/workload-options.ts'
import { present } from '../../../base/present.ts'
import { flagOf } from '../../../workflows/flags.ts'
import { refuseForListed } from '../../../workflows/read/reading-settings.ts'

/**
 * Converts the flags of `tutti compare` into a spec. Without workloads and systems, uses the preset and adapts it to this machine: without
 * MPI it skips the distributed runs, and without MNIST it uses generated data.
 */
export async function planComparison(settings: CompareSettings, output: Output): Promise<CompareSpec> {
  const { systems: named, workloads, environment, fabrics, workers, rows, repeat, reach, set } = settings
  const common = { ...limitsOf(settings), ...present({ repeat, reach, systemOptions: set && Object.fromEntries(set) }) }
  const systems = named && (await systemsOf(named))
  if (settings.data !== undefined) {
    if ((workloads ?? environment) !== undefined)
      throw new ConfigError('compare: --data replaces the workloads — expected --data without --workloads and --environment')
    return ownComparison({ ...common, ...present({ systems, fabrics, workers, rows }) }, settings, output)
  }
  refuseForListed('compare', settings, ownDataOptions)
  if (environment !== undefined) {
    if (workloads !== undefined)
      throw new ConfigError(
        'compare: --environment and --workloads exclude each other — expected one of them (--workloads also takes environments)',
      )
    const workload = await environmentWorkload(environment)
    const lists = { systems: systems ?? [...new Set(workload.defaultSystems)], ...present({ fabrics, workers, rows }) }
    return { ...common, ...commonTraining(settings, [workload]), ...lists, workloads: [workload.id] }
  }
  if (workloads === undefined && systems === undefined) {
    const { forecast, threadsPerProcess } = settings
    const [name] = Object.keys(present({ fabrics, workers, rows, forecast, threadsPerProcess }))
    if (name !== undefined)
      throw new ConfigError(`compare: ${flagOf(name)} does not apply to the preset — expected --workloads, too (see tutti workloads)`)
    return { ...common, ...(await presetCases(settings, output)) }
  }
  const chosen = (workloads ?? homesOf(systems ?? [])).map(findWorkload)
  const training = commonTraining(settings, chosen)
  return { ...common, ...training, ...present({ systems, fabrics, workers, rows }), workloads: chosen.map((workload) => workload.id) }
}

/** The lists that apply if a spec has none of its own. The preset has no lists. */
export function defaultLists(spec: CompareSpec): CompareSettings {
  const { cases, workloads } = spec
  if (cases) return {}
  const [first = defaultSystems, ...others] = workloads?.map((id) => findWorkload(id).defaultSystems) ?? []
  const systems = others.every((ids) => ids.join() === first.join()) ? [...new Set(first)] : undefined
  return { ...(!leavesFabricToHosts(spec) && { workers: [1, 2], fabrics: [defaultFabric(spec)] }), rows: ['all'], ...present({ systems }) }
}

/** Reads the file of `--data`. `--rows` counts training rows, so the whole file is read. */
async function ownComparison(lists: CompareSpec, settings: CompareSettings, output: Output): Promise<CompareSpec> {
  const { data: path = '', model, rows: _, ...reading } = settings
  const read = await readFeatures(path, { ...reading, fixesColumns: model !== undefined && isSystemFile(model) }, output)
  await noteAssumptions(read, settings.task, output, read)
  const { rows: data } = withTestRows(read, { ...settings, note: (text) => output.note(shownText(text)) })
  const spec = { ...lists, data, ...present({ model }) }
  const own = ownTaskOf(spec)!
  const workloads = []
  for (const system of new Set(casesOf(spec, own).map((one) => one.system)))
    workloads.push((await loadCase(own.id, { system }, own)).workload)
  return { ...spec, data: own.data, ...commonTraining(settings, workloads) }
}

async function presetCases(settings: CompareSettings, output: Output): Promise<Pick<CompareSpec, 'cases' | 'skipped' | 'train'>> {
  const { mpiProblem } = await fabricRequirements()
  if (mpiProblem !== undefined) output.note(`without distributed runs: ${mpiProblem}`)
  const mnist = await hasMnist(output)
  const { cases, skipped } = defaultCases({ mpi: mpiProblem === undefined, mnist })
  const workloads = [...new Set(cases.map((one) => one.workload))].map(findWorkload)
  const { until, train } = commonTraining(settings, workloads)
  const isDeep = (id: string): boolean => workloads.some((workload) => workload.id === id && workload.kind === 'deep')
  return {
    skipped,
    cases: cases
      .map((one) => ({ ...one, ...present({ restarts: settings.restarts, network: one.network && settings.network }) }))
      .map(({ reach, ...one }) => ({ ...one, ...(settings.reach ? {} : present({ reach })) }))
      .map((one) => (until !== undefined && isDeep(one.workload) ? { ...one, until } : one)),
    ...present({ train }),
  }
}

/** Whether MNIST is available. Downloads it if necessary. The runs load it again, but need not verify it again. */
async function hasMnist(output: Output): Promise<boolean> {
  try {
    await showLoading(output, 'mnist', (onProgress) => load('mnist', { onProgress }))
    return true
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    output.note('MNIST was not found and could not be downloaded, so the preset uses generated rows (tutti data fetch mnist shows why)')
    return false
  }
}

/** Finds or loads systems by id or by file name. A file is loaded once, even if it has several settings. */
async function systemsOf(texts: readonly string[]): Promise<(AnySystem | SystemVariant)[]> {
  const loaded = new Map<string, AnySystem>()
  const systems = []
  for (const { name, set } of texts.map(parseSystem)) {
    const system = loaded.get(name) ?? (await systemNamed(name))
    loaded.set(name, system)
    systems.push(set ? { system, systemOptions: Object.fromEntries(set) } : system)
  }
  return systems
}

/** The default workloads of the systems. */
function homesOf(listed: readonly (AnySystem | SystemVariant)[]): string[] {
  const systems = listed.map((each) => ('system' in each ? (each.system as AnySystem) : each))
  const homeless = systems.find((system) => system.workloads.length === 0)
  if (homeless) throw new ConfigError(`compare: ${homeless.id} has no default workload — expected --workloads (see tutti workloads)`)
  return [...new Set(systems.flatMap((system) => system.workloads.slice(0, 1)))]
}

/**
 * One set of training options for all workloads. Options that modify a network's hyperparameters must give the same result for every
 * network.
 */
function commonTraining(settings: CompareSettings, workloads: readonly AnyWorkload[]): Pick<CompareSpec, 'until' | 'train'> {
  const deep = workloads.filter((workload) => workload.kind === 'deep')
  const [first, ...others] = (deep.length > 0 ? deep : workloads).map((workload) =>
    present({ until: untilOf(settings, workload), train: trainOverrides(settings, workload) }),
  )
  if (others.some((one) => JSON.stringify(one) !== JSON.stringify(first))) {
    throw new ConfigError(
      'compare: the flags give different hyperparameters for each workload — expected one network, or no --learning-rate and --schedule',
    )
  }
  return first ?? {}
}
