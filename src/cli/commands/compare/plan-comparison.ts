import type { CompareSpec } from '../../../experiments/compare/compare.ts'
import { defaultCases } from '../../../experiments/compare/default-cases.ts'
import { environmentWorkload } from '../../../experiments/workloads/environment-workload.ts'
import { findWorkload } from '../../../experiments/workloads/index.ts'
import type { Workload } from '../../../experiments/workloads/workload.ts'
import { load } from '../../../data/index.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { fabricRequirements } from '../../../fabric/requirements.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { systemNamed } from '../../options/user-system.ts'
import { showLoading } from '../../files/load-data.ts'
import type { Output } from '../../terminal/output.ts'
import { type CompareSettings, limitsOf } from '../../options/run-options.ts'
import { trainOverrides, untilOf } from '../../options/workload-options.ts'
import { present } from '../../../base/present.ts'

/**
 * Converts the flags of `tutti compare` into a spec. Without workloads and systems, uses the preset and adapts it to this machine: without
 * MPI it skips the distributed runs, and without MNIST it uses generated data.
 */
export async function planComparison(settings: CompareSettings, output: Output): Promise<CompareSpec> {
  const { systems: named, workloads, environment, fabrics, workers, rows, repeat, reach, set } = settings
  const common = { ...limitsOf(settings), ...present({ repeat, reach, systemOptions: set && Object.fromEntries(set) }) }
  const systems = named && (await systemsOf(named))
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
    const lists = present({ fabrics, workers, rows })
    const [name] = Object.keys(lists)
    if (name !== undefined)
      throw new ConfigError(`compare: --${name} does not apply to the preset — expected --workloads, too (see tutti workloads)`)
    return { ...common, ...(await presetCases(settings, output)) }
  }
  const chosen = (workloads ?? homesOf(systems ?? [])).map(findWorkload)
  const training = commonTraining(settings, chosen)
  return { ...common, ...training, ...present({ systems, fabrics, workers, rows }), workloads: chosen.map((workload) => workload.id) }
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
      .map((one) => ({ ...one, ...present({ restarts: settings.restarts }) }))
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
    output.note(
      'MNIST was not found and could not be downloaded, so the preset uses generated waveforms and blobs (tutti data fetch mnist shows why)',
    )
    return false
  }
}

/** Finds or loads systems by id or by file name. */
async function systemsOf(names: readonly string[]): Promise<AnySystem[]> {
  const systems: AnySystem[] = []
  for (const name of names) systems.push(await systemNamed(name))
  return systems
}

/** The default workloads of the systems. */
function homesOf(systems: readonly AnySystem[]): string[] {
  const homeless = systems.find((system) => system.workloads.length === 0)
  if (homeless) throw new ConfigError(`compare: ${homeless.id} has no default workload — expected --workloads (see tutti workloads)`)
  return [...new Set(systems.flatMap((system) => system.workloads.slice(0, 1)))]
}

/**
 * One set of training options for all workloads. Options that modify a network's hyperparameters must give the same result for every
 * network.
 */
function commonTraining(settings: CompareSettings, workloads: readonly Workload[]): Pick<CompareSpec, 'until' | 'train'> {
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
