/** The messages of portions.ts. A `round` is one attempt at a sum, and messages of earlier rounds are dropped. */
import type { F64 } from '../../../base/memory/dtype.ts'
import { defineMessages } from '../../../engine/roles/typed-messages.ts'

export const kinds = {
  ready: {},
  /** The elements of the point from `start` on. The receiver passes them on to `others`. */
  point: { round: 'int32', start: 'int32', others: 'int32[]', values: 'float32[]' },
  /** If there are `servers`, the worker sends one shard of its sum to each. It then computes `portion`, unless that is negative. */
  order: { round: 'int32', keeps: 'int32', portion: 'int32', servers: 'int32[]' },
  done: { value: 'float64', seconds: 'float64' },
  sum: { round: 'int32', start: 'int32', values: 'float64[]' },
  end: {},
  /** Asks a server for its shard, as soon as it has added this number of sums. */
  collect: { round: 'int32', sums: 'int32' },
} as const

export const messages = defineMessages(kinds, 111)

export function add(values: ArrayLike<number>, into: F64, start = 0): void {
  for (let i = 0; i < values.length; i++) into[start + i] = (into[start + i] as number) + (values[i] as number)
}
