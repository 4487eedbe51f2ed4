import type { PlanOptions } from '../../run/plan/plan.ts'
import type { AnyWorkload, DeepWorkload } from '../../experiments/workloads/workload.ts'
import type { WorkloadOptions } from '../../experiments/workloads/run.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { Output } from '../terminal/output.ts'
import { showLongWork } from '../../workflows/caller.ts'

/** Undefined means `--data`, which always trains a network. @throws {ConfigError} if the workload is not a network */
export function requirePlannable(workload: AnyWorkload | undefined): asserts workload is DeepWorkload | undefined {
  if (workload !== undefined && workload.kind !== 'deep')
    throw new ConfigError(
      `plan: ${workload.id} is not a network — expected a workload such as lenet-5/mnist (run this one with ${workload.defaultSystems[1]})`,
    )
}

/** Chooses the system for `--system auto`, and prints the reason. */
export async function chosenSystem(
  workload: AnyWorkload,
  options: WorkloadOptions,
  data: Dataset,
  output: Output,
  signal: AbortSignal,
): Promise<AnySystem> {
  requirePlannable(workload)
  const { chooseSystem } = await import('../../run/plan/choose-system.ts')
  const { trainSpec } = await import('../../experiments/workloads/run.ts')
  const { findSystem } = await import('../../systems/index.ts')
  const spec = trainSpec(workload as DeepWorkload, { ...options, system: 'solo' }, data)
  const { system, reason } = await showMeasuring(output, (onProgress) => chooseSystem(spec, { onProgress, signal }))
  if (!output.json) output.note(reason)
  return findSystem(system)
}

type OnProgress = NonNullable<PlanOptions['onProgress']>

/** Shows the progress of the measurements, and warns if the machine is too busy for them. */
export async function showMeasuring<T>(output: Output, work: (onProgress: OnProgress) => Promise<T>): Promise<T> {
  const { isBusy } = await import('../../nn/runtime/choice/measured.ts')
  const busy = isBusy()
  return showLongWork(output, { title: 'measuring this machine', unit: 'operations' }, (onProgress) =>
    work((event) => {
      if (busy && event.done === 0 && !output.json)
        output.note('the machine is busy with other work, so the measurements may be too slow, and are not cached')
      onProgress(event)
    }),
  )
}
