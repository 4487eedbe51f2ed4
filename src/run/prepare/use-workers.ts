/** Connects a fit with the task workers that make its passes over a large table. */
import { availableCores } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { type Dataset, isDataset, type Tensor } from '../../data/dataset.ts'
import { datasetOf, hasRecipe, keepWhenRead } from '../../data/facts/tensor-facts.ts'
import { attachWorkers } from '../../data/splits/attach-workers.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { startedByMpi } from '../../fabric/mpi/resident.ts'
import { type AutoOptions, mostWorkers } from '../launch/auto-workers.ts'
import { workersOf } from '../launch/spread.ts'
import { startWorkers } from '../launch/start-workers.ts'
import { automatic } from '../options/spec.ts'
import { leavesThisHost } from '../../fabric/mpi/host-list.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import { callingThread } from '../../data/splits/calling-thread.ts'

const largeTensors = (datasets: readonly unknown[]): Tensor[] =>
  datasets.filter(isDataset).flatMap(({ features, target }) => (hasRecipe(features) ? [features, target!].filter(hasRecipe) : []))

/** Gives a large table that this process has read the threads for its passes. Other hosts would first have to fetch all its rows. */
export function shareOutPasses(data: unknown, options: AutoOptions): void {
  const tensors = largeTensors([data, (data as Dataset | undefined)?.test]).filter((tensor) => !hasWorkers(tensor))
  if (tensors.length === 0 || options.fabric === 'virtual') return
  const wanted = options.workers === automatic ? (options[mostWorkers] ?? Infinity) : workersOf(options)
  const workers = Math.min(wanted, availableCores())
  if (!(Number.isInteger(workers) && workers > 1)) return
  const threads = startWorkers({ workers, ...present({ memory: options.memory }) })
  for (const tensor of tensors) attachWorkers(datasetOf(tensor), threads)
}

const hasWorkers = (tensor: Tensor): boolean => (workersOfRows(datasetOf(tensor)) ?? callingThread) !== callingThread

/** Lets the workers keep the preprocessed rows of large tables until the result is disposed, if the run can then reach them. */
export function keepPrepared(datasets: readonly unknown[], options: AutoOptions, signal?: AbortSignal): Disposable {
  for (const data of datasets) shareOutPasses(data, options)
  const { fabric, hosts, hostsFrom, mpirunArgs } = options
  const staysHere = (): boolean => !(usesMpi(fabric) && (hostsFrom !== undefined || startedByMpi() || leavesThisHost(hosts, mpirunArgs)))
  const isReachable = (tensor: Tensor): boolean => workersOfRows(datasetOf(tensor))?.isLocal === false || staysHere()
  return keepWhenRead(largeTensors(datasets).filter(isReachable), signal)
}
