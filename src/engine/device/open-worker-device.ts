import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import type { DriverPlan } from '../../nn/runtime/choice/driver-plan.ts'
import { waitFor } from '../roles/role.ts'
import type { WorkerDevice } from './worker-device.ts'

/** Opens the device of a worker. A run on the CPU has none, and loads no code for it. @param isSpeaker - See {@link WorkerDevice} */
export function* openWorkerDevice(
  rank: RankEnvironment,
  plan: DriverPlan | undefined,
  isSpeaker: boolean,
): RankTask<WorkerDevice | undefined> {
  if (plan?.driver !== 'xla') return undefined
  const { WorkerDevice } = yield* waitFor(import('./worker-device.ts'))
  return new WorkerDevice(rank, plan, isSpeaker)
}
