/** The workload and the rows of a case: a listed workload, or one that is made from the user's dataset. */
import { isModuleFile } from '../../base/files/module-file.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation } from '../../data/preprocessing/automatic.ts'
import { epochOrder } from '../../data/rows/order.ts'
import { partition } from '../../data/rows/partition.ts'
import { take } from '../../data/rows/take.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import { loadModelFile } from '../../run/user-code/load-model.ts'
import type { AnySystem } from '../../systems/define.ts'
import { findSystem } from '../../systems/index.ts'
import { findWorkload } from '../workloads/index.ts'
import { defaultModelFor, isModelName, ownDefaults, plainModel, workloadName } from '../workloads/own-defaults.ts'
import { workloadData, type WorkloadOptions } from '../workloads/run.ts'
import { requireTarget, tableWorkload, withTestShare } from '../workloads/table-workload.ts'
import type { AnyWorkload, StatisticWorkload } from '../workloads/workload.ts'
import type { CompareCase } from './spec.ts'

/** The user's dataset, with test rows, and the network that all systems train on it. */
export interface OwnTask {
  readonly id: string
  readonly data: Dataset
  readonly model: string | TrainSpec['model']
}

/** A workload with its rows. */
export interface LoadedCase {
  readonly workload: AnyWorkload
  readonly data: Dataset
}

const trainsNetwork = ({ kind, learns }: AnySystem): boolean => kind === 'deep' || learns === 'network'

/** Holds out the test rows once, so that all seeds and sizes share them. @throws {ConfigError} if the dataset or the model does not suit */
export function ownTask(rows: Dataset, given: OwnTask['model'] | undefined, systems: readonly AnySystem[]): OwnTask {
  const hasNetwork = systems.some(trainsNetwork)
  if (given !== undefined && !hasNetwork)
    throw new ConfigError('compare: none of the systems trains a network — expected no model, or a system such as bsp')
  if (typeof given === 'string' && !isModelName(given) && !isModuleFile(given))
    throw new ConfigError(
      `compare: unknown model '${given}' — expected ${plainModel}, ${ownDefaults.network.name}, cnn, or a file that exports a model`,
    )
  requireTarget(rows)
  const data = withTestShare(rows, 1)
  if (!data.test) throw new ConfigError(`compare: ${rows.name} has too few rows — expected at least 5, got ${rows.rows}`)
  const model = given ?? defaultModelFor(systems.find(({ defaultNetwork }) => defaultNetwork) ?? systems[0], undefined)
  return { id: workloadName(!hasNetwork ? 'table' : typeof model === 'string' ? model : 'model', rows.name), data, model }
}

type RowOptions = WorkloadOptions & { readonly oneOwner?: CompareCase['oneOwner'] }

function ownersRows(data: Dataset, { oneOwner, seed = 1 }: RowOptions): Dataset {
  if (!oneOwner) return data
  const seeded = { seed, ...oneOwner.partition }
  const { rows } = partition(data, oneOwner.owners, seeded)
  return take(data, rows.at((seed - 1) % rows.length)!)
}

/** Loads the rows of a case. Another seed gives a classical system its rows in another order; networks shuffle them anyway. */
export async function loadCase(id: string, options: RowOptions, own: OwnTask | undefined, signal?: AbortSignal): Promise<LoadedCase> {
  const { rows, seed = 1, memory } = options
  // A shuffled copy would need the memory that the case must do without.
  const reordered = (workload: AnyWorkload, data: Dataset): Dataset =>
    seed === 1 || memory !== undefined || !ignoresOrder(workload) ? data : take(data, epochOrder(seed, 0, data.rows))
  if (own) {
    const { workload, data } = await ownCase(own, findSystem(options.system!), rows)
    return { workload, data: ownersRows(reordered(workload, data), options) }
  }
  const workload = findWorkload(id)
  if (workload.kind === 'agent') return { workload, data: await workloadData(workload, rows) }
  const convert = (data: Dataset): Dataset => ownersRows(reordered(workload, workload.convert?.(data) ?? data), options)
  return { workload, data: await workloadData({ ...workload, convert }, rows, signal ? { signal } : {}) }
}

/** Drifting streams, matrices and the other workloads without a metric depend on the order of their rows. */
function ignoresOrder(workload: AnyWorkload): boolean {
  return workload.kind === 'statistic' && workload.scoring !== undefined && 'metric' in workload.scoring && !workload.isOrdered
}

async function ownCase({ id, data: all, model }: OwnTask, system: AnySystem, rows = all.rows): Promise<LoadedCase> {
  if (rows > all.rows)
    throw new ConfigError(`compare: ${all.name} has too few rows — expected at most its ${all.rows} training rows, got ${rows}`)
  const data = rows < all.rows ? take(all, rows) : all
  if (trainsNetwork(system)) {
    const loaded = typeof model === 'string' && !isModelName(model) ? await loadModelFile(model) : model
    return tableWorkload(data, { id, model: loaded, system })
  }
  const preparation = automaticPreparation(data)
  const numbers = preparation.fitTransform(data)
  return {
    workload: classicalWorkload(id, system, data),
    data: changeDataset(numbers, { test: preparation.transform(data.test!), assumed: undefined }),
  }
}

/** The default workload of a system gives the number of steps and the kind of score. The system keeps its own defaults. */
function classicalWorkload(id: string, system: AnySystem, { classes }: Dataset): StatisticWorkload {
  const home = findWorkload(system.workloads[0] ?? 'linear/waveform')
  if (home.kind !== 'statistic')
    throw new ConfigError(`compare: ${system.id} does not learn from a table — expected --workloads or --environment, got data`)
  const { scoring } = home
  const predicts = scoring !== undefined && 'metric' in scoring && ['accuracy', 'rmse'].includes(scoring.metric)
  const metric = classes ? 'accuracy' : 'rmse'
  return { ...home, id, systemOptions: {}, ...(predicts && { scoring: { metric } }) }
}
