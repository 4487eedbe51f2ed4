import type { F32, U8 } from '../../../base/memory/dtype.ts'
import { type EnvironmentInfo, widthOf } from './environment.ts'

/** The arrays of an `EnvironmentBatch`. */
export class BatchArrays {
  readonly count: number
  /** `[count, width]`, the input of the policy. */
  readonly observations: F32
  /** `[count]` numbers of choices, or `[count, actions]` continuous values. Environments get these values clipped to their bounds. */
  readonly actions: F32
  /** The rewards to learn from. */
  readonly rewards: F32
  /** The rewards to report as returns. Atari games clip `rewards`, but not these. In a game, all rows have the first player's. */
  readonly points: F32
  readonly terminated: U8
  readonly truncated: U8

  constructor(environment: EnvironmentInfo, count: number, actionWidth: number) {
    this.count = count
    this.observations = new Float32Array(count * widthOf(environment))
    this.actions = new Float32Array(count * actionWidth)
    this.rewards = new Float32Array(count)
    this.points = environment.players === undefined ? this.rewards : new Float32Array(count)
    this.terminated = new Uint8Array(count)
    this.truncated = new Uint8Array(count)
  }
}
