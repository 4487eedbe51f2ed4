import type { PlanOptions } from '../../run/plan/plan.ts'
import type { DeepWorkload } from '../../workloads/workload.ts'
import type { AnyWorkload } from '../../workloads/workload.ts'
import type { WorkloadOptions } from '../../workloads/run.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../errors.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { Output } from '../terminal/output.ts'
import { showLongWork } from '../terminal/progress.ts'

/** @throws {ConfigError} for a workload that is no network; undefined is a table, which one learns */
export function requirePlannable(workload: AnyWorkload | undefined): asserts workload is DeepWorkload | undefined {
  if (workload !== undefined && workload.kind !== 'deep')
    throw new ConfigError(
      `plan: ${workload.id} is no network — expected the workload of one, such as lenet-5/mnist (others run with ${workload.defaultSystems[1]})`,
    )
}

/** The system that `--system auto` stands for; says which it is, and why. */
export async function chosenSystem(workload: AnyWorkload, options: WorkloadOptions, data: Dataset, output: Output): Promise<AnySystem> {
  requirePlannable(workload)
  const { chooseSystem } = await import('../../run/plan/choose-system.ts')
  const { trainSpec } = await import('../../workloads/run.ts')
  const { findSystem } = await import('../../systems/index.ts')
  const spec = trainSpec(workload as DeepWorkload, { ...options, system: 'solo' }, data)
  const { system, reason } = await showMeasuring(output, (onProgress) => chooseSystem(spec, { onProgress }))
  if (!output.json) output.note(reason)
  return findSystem(system)
}

type OnProgress = NonNullable<PlanOptions['onProgress']>

/** Shows how far parts of steps are measured; says where that is worth little. */
export async function showMeasuring<T>(output: Output, work: (onProgress: OnProgress) => Promise<T>): Promise<T> {
  const { isBusy } = await import('../../runtime/choice/measured.ts')
  const busy = isBusy()
  return showLongWork(output, { title: 'measuring this machine', unit: 'parts of steps' }, (onProgress) =>
    work((event) => {
      if (busy && event.done === 0 && !output.json)
        output.note('the machine is busy with other work: what is measured now may be slower than it is, and is not kept')
      onProgress(event)
    }),
  )
}
