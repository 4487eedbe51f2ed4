/** Connects a fit with the task workers that make its passes over a large table. */
import { availableCores } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { type Dataset, isDataset, type Tensor } from '../../data/dataset.ts'
import { datasetOf, hasRecipe, keepWhenRead } from '../../data/facts/tensor-facts.ts'
import { attachWorkers } from '../../data/splits/attach-workers.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { startedByMpi } from '../../fabric/mpi/resident.ts'
import { type AutoOptions, mostWorkers } from '../launch/auto-workers.ts'
import { givenWorkers, workersOf } from '../launch/spread.ts'
import { limitWorkers, startWorkers } from '../launch/start-workers.ts'
import { automatic } from '../options/spec.ts'
import { leavesThisHost, numberOfHosts } from '../../fabric/mpi/host-list.ts'
import { rootOf, workersOfRows } from '../../data/splits/holders.ts'
import type { TaskWorkers } from '../../data/splits/task.ts'
import { callingThread } from '../../data/splits/calling-thread.ts'
import { kinds } from '../../base/option-checks.ts'
import { warn } from '../../base/warn.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { fabricOf } from '../../fabric/host-choice.ts'

const largeTensors = (datasets: readonly unknown[]): Tensor[] =>
  datasets.filter(isDataset).flatMap(({ features, target }) => (hasRecipe(features) ? [features, target!].filter(hasRecipe) : []))

const together = (all: readonly Disposable[]): Disposable => ({
  [Symbol.dispose]() {
    for (const each of all) each[Symbol.dispose]()
  },
})

/** Applies the options of a fit to the passes over a large table, until the result is disposed. */
export function shareOutPasses(data: unknown, options: AutoOptions): Disposable {
  const tensors = largeTensors([data, (data as Dataset | undefined)?.test])
  if (tensors.length === 0) return together([])
  attachThreads(
    tensors.filter((tensor) => workersOfTensor(tensor) === callingThread),
    options,
  )
  warnOfLocalRows(tensors[0]!, options)
  const workers = givenWorkers(options) === undefined ? options[mostWorkers] : workersOf(options)
  // The run reports an invalid timeout.
  const timeoutMs = kinds.positive.fits(options.timeoutMs) ? options.timeoutMs : undefined
  return together(tensors.map((tensor) => limitWorkers(workersOfTensor(tensor), present({ workers, timeoutMs }))))
}

/** Gives rows that this process has read the threads for their passes. Other hosts would first have to fetch all of them. */
function attachThreads(tensors: readonly Tensor[], options: AutoOptions): void {
  if (tensors.length === 0 || options.fabric === 'virtual') return
  const wanted = options.workers === automatic ? (options[mostWorkers] ?? Infinity) : workersOf(options)
  const workers = Math.min(wanted, availableCores())
  if (!(Number.isInteger(workers) && workers > 1)) return
  const threads = startWorkers({ workers, ...present({ memory: options.memory }) })
  for (const tensor of tensors) attachWorkers(datasetOf(tensor), threads)
}

const workersOfTensor = (tensor: Tensor): TaskWorkers => workersOfRows(datasetOf(tensor)) ?? callingThread

/** The passes stay with the workers that have read a table, because its files may have changed since then. */
function warnOfLocalRows(tensor: Tensor, options: AutoOptions): void {
  const { hosts, hostsFrom } = options
  const isFromFiles = rootOf(lazyOf(tensor)!.recipe!).kind === 'kept'
  if (!isFromFiles || !workersOfTensor(tensor).isLocal || !usesMpi(fabricOf(options)) || startedByMpi()) return
  if (hostsFrom !== undefined || (Array.isArray(hosts) && numberOfHosts(hosts) > 1))
    warn('hosts: the table was read on this host, so the other hosts only train (give fabric and hosts to readFile, too)')
}

/** Lets the workers keep the preprocessed rows of large tables until the result is disposed, if the run can then reach them. */
export function keepPrepared(datasets: readonly unknown[], options: AutoOptions, signal?: AbortSignal): Disposable {
  const passes = datasets.map((data) => shareOutPasses(data, options))
  const { hosts, hostsFrom, mpirunArgs } = options
  const fabric = fabricOf(options)
  const staysHere = (): boolean => !(usesMpi(fabric) && (hostsFrom !== undefined || startedByMpi() || leavesThisHost(hosts, mpirunArgs)))
  const isReachable = (tensor: Tensor): boolean => workersOfRows(datasetOf(tensor))?.isLocal === false || staysHere()
  return together([...passes, keepWhenRead(largeTensors(datasets).filter(isReachable), signal)])
}
