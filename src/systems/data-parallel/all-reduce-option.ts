import type { AllReduceAlgorithm } from '../../fabric/communicator.ts'
import { ownAllReduce } from '../../train/program/parts.ts'
import { option } from '../define.ts'

/** Which all-reduce a system uses; `auto`: see {@link ownAllReduce}. */
export const allReduceOption = option.choice(['auto', 'native', 'ring', 'halving-doubling', 'tree', 'hierarchical'], {
  default: 'auto',
  doc: 'all-reduce: the transport’s own (native), or one of our schedules',
})

/** The algorithm behind the option. */
export function chooseAllReduce(choice: string, reproducible: boolean): AllReduceAlgorithm {
  return choice === 'auto' ? ownAllReduce(reproducible) : (choice as AllReduceAlgorithm)
}
