import type { SplitTask } from '../data/splits/over-splits.ts'
import { type Callable, type SplitCall, splitCalls } from './call-on-splits.ts'
import { modelFromBytes } from './recipe.ts'

/** The worker's side of `callOnSplits`. */
export const callEstimator: SplitTask<{ readonly bytes: Uint8Array; readonly call: SplitCall }, unknown> = {
  module: import.meta.url,
  name: 'callEstimator',
  start({ bytes, call }) {
    const model = modelFromBytes(new Uint8Array(bytes), 'the model') as unknown as Callable
    return ({ rows }) => splitCalls[call](model, rows)
  },
}
