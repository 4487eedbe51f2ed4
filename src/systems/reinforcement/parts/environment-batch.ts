import type { F32 } from '../../../base/memory/dtype.ts'
import type { Rng } from '../../../base/rng.ts'
import { BatchArrays } from './batch-arrays.ts'
import { type AnyEnvironmentSpec, actionWidthOf, type Environment, type GameSpec, widthOf } from './environment.ts'
import { GameBatch } from './games/game-batch.ts'
import { notFinite } from './not-finite.ts'

/**
 * Several environments that take their steps together, with one row for each. Write `actions`, and call `step`.
 *
 * When an episode ends, `observations` holds its last observation. The next step ignores the action of that row and starts a new episode,
 * with reward 0. So the successor of a state is always in the next row, as in the vector environments of Gymnasium.
 *
 * A game has one row for each player, so `count` is the number of games times `players`. The rows of a game are adjacent.
 */
export interface EnvironmentBatch extends BatchArrays {
  /** @throws {DataError} if a reward is not finite */
  step(): void
  /** Starts new episodes in all rows, with other random numbers. Prefer this to a new batch, which may have to start a process. */
  restart(random: Rng): void
}

/** An environment that brings its own batches, because it runs in another process. */
export interface BatchedSpec extends AnyEnvironmentSpec {
  open(count: number, random: Rng): EnvironmentBatch
}

/** Creates `count` environments, and starts their first episodes. */
export function openEnvironments(spec: AnyEnvironmentSpec | BatchedSpec, count: number, random: Rng): EnvironmentBatch {
  if ('open' in spec) return spec.open(count, random)
  return spec.players === undefined ? new LocalBatch(spec, count, random) : new GameBatch(spec as GameSpec, count, random)
}

/** Whether the episode of a row has ended, so that the next step ignores its action. */
export function hasEnded({ terminated, truncated }: EnvironmentBatch, row: number): boolean {
  return (terminated[row] | truncated[row]) !== 0
}

/** Environments that run on the calling thread. */
class LocalBatch extends BatchArrays implements EnvironmentBatch {
  readonly #spec: AnyEnvironmentSpec
  #environments: readonly Environment<number | Float32Array>[] = []
  readonly #rows: readonly F32[]
  readonly #bounds: AnyEnvironmentSpec['bounds']
  readonly #clipped: F32

  constructor(spec: AnyEnvironmentSpec, count: number, random: Rng) {
    super(spec, count, actionWidthOf(spec))
    const width = widthOf(spec)
    this.#bounds = spec.bounds
    this.#clipped = new Float32Array(actionWidthOf(spec))
    this.#spec = spec
    this.#rows = Array.from({ length: count }, (_, e) => this.observations.subarray(e * width, (e + 1) * width))
    this.restart(random)
  }

  restart(random: Rng): void {
    for (const array of [this.observations, this.rewards, this.terminated, this.truncated]) array.fill(0)
    this.#environments = this.#rows.map(() => this.#spec.make(random))
    for (const [e, environment] of this.#environments.entries()) environment.reset(this.#rows[e])
  }

  step(): void {
    for (let e = 0; e < this.count; e++) {
      const environment = this.#environments[e]
      if (hasEnded(this, e)) {
        environment.reset(this.#rows[e])
        this.rewards[e] = this.terminated[e] = this.truncated[e] = 0
        continue
      }
      this.rewards[e] = environment.step(this.#actionOf(e), this.#rows[e])
      if (!Number.isFinite(this.rewards[e])) throw notFinite(this.#spec.id, 'a reward', this.rewards[e])
      this.terminated[e] = environment.terminated ? 1 : 0
      this.truncated[e] = environment.truncated ? 1 : 0
    }
  }

  #actionOf(e: number): number | F32 {
    if (this.#bounds === undefined) return this.actions[e]
    const { low, high } = this.#bounds
    const clipped = this.#clipped
    for (let i = 0; i < clipped.length; i++) clipped[i] = Math.min(high[i], Math.max(low[i], this.actions[e * clipped.length + i]))
    return clipped
  }
}
