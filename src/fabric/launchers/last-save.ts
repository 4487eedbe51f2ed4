import { type ErrorJSON, errorToJSON } from '../../base/errors.ts'
import type { ControlBlock } from '../control/control-block.ts'
import type { LostProcess, RankModule } from '../launch.ts'
import { type Packed, unpack } from './packed.ts'
import { whileWriting } from './while-writing.ts'

/** The state of a process after the loss of a worker. */
export interface Remains {
  readonly module: RankModule
  readonly job: Packed
  readonly control: ControlBlock
  readonly process: Omit<LostProcess, 'steps' | 'isDriverLost'>
}

/** Calls `onPeerLost`, and reports its error as an event. */
export async function lastSave({ module, job, control, process: own }: Remains, error: ErrorJSON): Promise<void> {
  const ranks = own.ranks.filter((_, lane) => !control.status(lane).committing)
  const steps = Object.fromEntries(own.ranks.map((rank, lane) => [rank, control.stepOf(lane)]))
  const isDriverLost = error.details['driver'] === true
  try {
    await whileWriting(module.onPeerLost?.(unpack(job), { ...own, ranks, steps, isDriverLost }, error))
  } catch (failed) {
    own.emit({ type: 'peerLostFailed', error: errorToJSON(failed) })
  }
}
