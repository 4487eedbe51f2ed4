import { serialize } from 'node:v8'
import { type ErrorJSON, errorToJSON } from '../../base/errors.ts'
import type { ControlBlock } from '../control/control-block.ts'
import type { LostProcess, RankModule } from '../launch.ts'
import { within } from '../within.ts'
import type { UpMessage } from './messages.ts'
import { type Packed, unpack } from './packed.ts'

/** Maximum time for `onPeerLost`, in ms. */
const savingMs = 1000

/** The state of a process after the loss of a worker. */
export interface Remains {
  readonly module: RankModule
  readonly job: Packed
  readonly control: ControlBlock
  readonly process: Omit<LostProcess, 'steps' | 'isDriverLost'>
  readonly up: (message: UpMessage) => void
}

/** Calls `onPeerLost` for the ranks that are not in the middle of writing their parameters, if there are any. */
export async function lastSave({ module, job, control, process: own, up }: Remains, error: ErrorJSON): Promise<void> {
  const whole = [...own.ranks.keys()].filter((lane) => !control.status(lane).committing)
  const ranks = whole.map((lane) => own.ranks[lane] as number)
  if (ranks.length === 0) return
  const emit = (event: unknown): void => up({ type: 'event', rank: ranks[0] as number, bytes: serialize(event) })
  const steps = Object.fromEntries(whole.map((lane) => [own.ranks[lane] as number, control.stepOf(lane)]))
  const isDriverLost = error.details['driver'] === true
  try {
    await within(savingMs, module.onPeerLost?.(unpack(job), { ...own, ranks, emit, steps, isDriverLost }, error))
  } catch (failed) {
    emit({ type: 'peerLostFailed', error: errorToJSON(failed) })
  }
}
