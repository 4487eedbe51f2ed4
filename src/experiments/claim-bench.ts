/**
 * Runs the trials of claims: workloads on real workers, with a simulated network, or a simulated Program on more workers than the machine
 * has. The bench records what each claim used, so a claim cannot misreport it.
 */
import { present } from '../base/present.ts'
import { registry } from '../data/registry/registry.ts'
import { epochOrder } from '../data/rows/order.ts'
import { take } from '../data/rows/take.ts'
import { linkText } from '../fabric/link-costs.ts'
import type { Dataset } from '../data/dataset.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { ConfigError } from '../base/errors.ts'
import { counted } from '../base/text/format.ts'
import { lan } from '../systems/shared/claims/lan.ts'
import type { LinkShape } from '../fabric/launch.ts'
import { costsOfLinks } from '../fabric/virtual/virtual-group.ts'
import type { ClaimBench, SimulatedTrial, Trial } from '../systems/claim.ts'
import type { AnySystem } from '../systems/define.ts'
import { findSystem } from '../systems/index.ts'
import { ownersOfRun, planContributions } from './worker-contributions.ts'
import { simulate } from '../engine/dry-run/simulate.ts'
import { planTraining } from '../run/prepare/train-plan.ts'
import { runWhole, trainSpec, workloadData, type WorkloadOptions } from './workloads/run.ts'
import { findWorkload } from './workloads/index.ts'
import { testRowsOf } from './workloads/score-run.ts'
import type { Workload } from './workloads/workload.ts'

export interface BenchOptions {
  readonly signal?: AbortSignal
  readonly onTrial?: (what: string) => void
}

export interface RecordingBench extends ClaimBench {
  /** The setups of the trials so far, and whether the clocks or links of each were simulated. */
  readonly setups: ReadonlyMap<string, boolean>
}

export function benchFor(system: AnySystem, { signal = new AbortController().signal, onTrial }: BenchOptions): RecordingBench {
  const setups = new Map<string, boolean>()
  const loaded = new Map<string, Promise<Dataset>>()
  const dataOf = (workload: Workload, { rows, seed }: Trial): Promise<Dataset> => {
    const key = `${workload.id} ${rows} ${workload === findWorkload(workload.id) ? 1 : seed}`
    const data = loaded.get(key) ?? workloadData(workload, rows, { signal })
    loaded.set(key, data)
    return data
  }
  const begin = (trial: Trial & Pick<SimulatedTrial, 'instead'>, on: string, isSimulated: boolean): Workload => {
    signal.throwIfAborted()
    const id = trial.workload ?? system.workloads[0]
    if (id === undefined)
      throw new ConfigError(`${system.id}: a claim has no workload — expected workload in the trial, or workloads in the system`)
    setups.set(on, isSimulated)
    const options = Object.entries({ ...trial.systemOptions, seed: trial.seed ?? 1 }).map(([name, value]) => `, ${name} ${value}`)
    onTrial?.(`${trial.system ?? system.id} on ${trial.instead?.model.name ?? id}, ${on}${options.join('')}`)
    return seededWorkload(findWorkload(id), trial.seed ?? 1)
  }
  return {
    setups,
    async run(trial) {
      const { fabric = 'threads', workers = 2, network } = trial
      const setup = `${counted(workers, 'worker')} on ${fabric}`
      const on = network ? `${setup}, links of ${linkText(network)}` : setup
      const workload = begin(trial, on, fabric === 'virtual' || network !== undefined)
      const data = withWrongLabels(await dataOf(workload, trial), trial)
      const testRows = async (rows?: number): Promise<Dataset> => {
        if (workload.kind === 'agent') throw new ConfigError(`${system.id}: ${workload.id} has no test rows — expected a dataset`)
        return testRowsOf(workload, rows)
      }
      const record = await runWhole(workload, optionsOf(system, trial), { signal }, data)
      const contributions = async (): Promise<number[]> => {
        const options = { ...optionsOf(system, trial), system: findSystem(trial.system ?? system) }
        const plan = planContributions(await ownersOfRun({ record, workload, data, options, signal }), record.config.seed, signal)
        return (await plan.compute(() => {})).contributions.map(({ contribution }) => contribution)
      }
      return { ...record, data, testRows, contributions }
    },
    async simulate(trial) {
      const network = { ...lan, ...trial.network }
      const workload = begin(trial, `${counted(trial.workers, 'simulated worker')}, links of ${linkText(network)}`, true)
      return simulated(system, trial, workload.id, network, trial.instead?.data ?? (await dataOf(workload, trial)))
    },
  }
}

function withWrongLabels(data: Dataset, { wrongLabels }: Trial): Dataset {
  const { target, classes } = data
  if (!wrongLabels) return data
  if (!classes || target?.dtype !== 'int32') throw new ConfigError(`wrongLabels: ${data.name} has no labels — expected classes`)
  const values = target.values.map((label, at) => (at < wrongLabels * target.values.length ? (label + 1) % classes.length : label))
  return changeDataset(data, { target: { ...target, values }, source: undefined })
}

function optionsOf(system: AnySystem, { wrongLabels, ...trial }: Trial): WorkloadOptions {
  const { system: id, workload: _, rows, steps, epochs, options = {}, fabric = 'threads', workers = 2, ...rest } = trial
  const isNetwork = findWorkload(trial.workload ?? (system.workloads[0] as string)).kind === 'deep'
  const until = (steps ?? epochs) === undefined ? undefined : present({ steps, epochs })
  return { ...rest, fabric, workers, system: id ?? system, ...present({ rows, until }), ...(isNetwork ? { train: options } : options) }
}

async function simulated(
  system: AnySystem,
  { instead, ...trial }: SimulatedTrial,
  id: string,
  network: LinkShape,
  data: Dataset,
): ReturnType<ClaimBench['simulate']> {
  const workload = findWorkload(id)
  if (workload.kind !== 'deep') throw new ConfigError(`${system.id}: ${id} cannot be simulated — expected the workload of a network`)
  const chosen = instead ? { ...workload, model: () => instead.model } : workload
  const { job } = planTraining(trainSpec(chosen, { ...optionsOf(system, trial), fabric: 'virtual' }, data))
  const { seconds, busy, traffic } = await simulate(job, trial.workers, costsOfLinks(network))
  const bytes = traffic.flatMap(({ links }) => links).reduce((sum, link) => sum + link.bytes, 0)
  return { seconds, busy, bytes }
}

/**
 * The workload with the rows of a seed. Generated rows are drawn again, and those of a file are shuffled, so the workers get other parts.
 * Networks shuffle their rows anyway. Seed 1 keeps the rows of `tutti run`.
 */
function seededWorkload(workload: Workload, seed: number): Workload {
  if (workload.kind === 'agent' || seed === 1) return workload
  const { dataOptions, convert = (data: Dataset) => data } = workload
  if (registry[workload.data].kind === 'generated')
    return { ...workload, dataOptions: { ...dataOptions, seed: (dataOptions.seed ?? 1) + seed - 1 } }
  const shuffled = (data: Dataset): Dataset => take(data, epochOrder(seed, 0, data.rows))
  return workload.kind === 'deep' ? workload : { ...workload, convert: (data) => shuffled(convert(data)) }
}
