/** Checks the option `device` before any worker starts. */
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import type { Graph } from '../../nn/graph/graph.ts'
import { choosesWorkers, savedWorkers } from '../launch/auto-workers.ts'
import type { Spread } from '../launch/spread.ts'
import { automatic, type TrainSpec } from '../options/spec.ts'

/** Workers wait for each other while they compile, and while the CPU repeats their first step. In ms. */
export const deviceTimeoutMs = 900_000

/** For each device, the options that a run leaves behind when it resumes there. */
export const foreignOptions = { cpu: ['recompute', 'exchange'], gpu: ['reproducible', 'driver', 'backend', 'intraOpThreads', 'costs'] }

/** @throws {ConfigError} if an option cannot work on a GPU */
export function requireFitsDevice(spec: Partial<TrainSpec>): void {
  const { device, reproducible, driver, backend, intraOpThreads = 1, costs, system } = spec
  if (device !== 'gpu' && spec.recompute)
    throw new ConfigError(
      faultText('train: recompute needs a GPU', 'the device gpu', 'cpu', 'leave it out, and save memory with microBatches'),
    )
  if (device !== 'gpu' && spec.exchange === 'device')
    throw new ConfigError(faultText('train: the exchange device needs GPUs', 'the device gpu', 'cpu', 'leave it out'))
  if (device !== 'gpu' && spec.precision === 'tf32') warn('train: the run uses float32 instead of tf32, which only the device gpu has')
  if (device !== 'gpu') return
  const conflicts: [isGiven: boolean, option: string, reason: string][] = [
    [reproducible === true, 'reproducible', 'a GPU may add in another order in each run'],
    [(driver ?? backend ?? 'auto') !== 'auto', driver ? 'driver' : 'backend', 'XLA runs the model there'],
    [intraOpThreads !== 1, 'intraOpThreads', 'it counts threads of the CPU'],
    [costs === 'measured', 'costs', 'they would be measured on the CPU'],
    [system === automatic, 'system auto', 'it would be chosen for the CPU'],
  ]
  const [, option, reason] = conflicts.find(([isGiven]) => isGiven) ?? []
  if (option)
    throw new ConfigError(
      faultText(`train: ${option} does not work on a GPU, because ${reason}`, 'it or the device gpu', 'both', 'leave one out'),
    )
}

/** Replaces `auto` with one worker for each GPU of this host. A resumed run keeps its number. */
export async function withWorkersForGpus(spec: TrainSpec): Promise<TrainSpec> {
  if (spec.device !== 'gpu' || !choosesWorkers(spec) || spec.hosts !== undefined) return spec
  const { countDevices } = await import('../../nn/runtime/device/open-device.ts')
  return { ...spec, workers: savedWorkers(spec) ?? countDevices() }
}

/** @throws {BackendError} BACKEND if an operator has no lowering, or if the workers are on this host and it has no plugin */
export async function requireDevice(graphs: readonly Graph[], { isLocal }: Spread): Promise<void> {
  if (isLocal) (await import('../../nn/runtime/device/find-plugin.ts')).findPlugin()
  const { lowerToHlo } = await import('../../nn/runtime/device/hlo/lower-graph.ts')
  for (const graph of graphs) lowerToHlo(graph, { batchSize: 2 })
}
