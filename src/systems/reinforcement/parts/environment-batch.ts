import { ConfigError } from '../../../base/errors.ts'
import type { F32, U8 } from '../../../base/memory/dtype.ts'
import type { Rng } from '../../../base/rng.ts'
import { upTo } from '../../../base/up-to.ts'
import { type AnyEnvironmentSpec, actionWidthOf, type Environment, type EnvironmentInfo, widthOf } from './environment.ts'
import { notFinite } from './not-finite.ts'

/** The arrays of an {@link EnvironmentBatch}. */
class BatchArrays {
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

  constructor(environment: EnvironmentInfo, environments: number) {
    const { players } = environment
    const count = environments * (players ?? 1)
    this.count = count
    this.observations = new Float32Array(count * widthOf(environment))
    this.actions = new Float32Array(players === undefined ? count * actionWidthOf(environment) : count)
    this.rewards = new Float32Array(count)
    this.points = players === undefined ? this.rewards : new Float32Array(count)
    this.terminated = new Uint8Array(count)
    this.truncated = new Uint8Array(count)
  }
}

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
  return 'open' in spec ? spec.open(count, random) : new LocalBatch(spec, count, random)
}

/** Whether the episode of a row has ended, so that the next step ignores its action. */
export function hasEnded({ terminated, truncated }: EnvironmentBatch, row: number): boolean {
  return (terminated[row] | truncated[row]) !== 0
}

/** Environments that run on the calling thread. */
class LocalBatch extends BatchArrays implements EnvironmentBatch {
  readonly #spec: AnyEnvironmentSpec
  #environments: readonly Environment<number | Float32Array>[] = []
  /** The observations and the actions of each environment. In a game, they are those of all its players. */
  readonly #rows: readonly F32[]
  readonly #actions: readonly F32[]
  readonly #bounds: AnyEnvironmentSpec['bounds']
  readonly #clipped: F32

  /** @throws {ConfigError} if the first observations of a game do not end with the number of their player */
  constructor(spec: AnyEnvironmentSpec, count: number, random: Rng) {
    super(spec, count)
    const split = (all: F32): F32[] => upTo(count).map((e) => all.subarray((e * all.length) / count, ((e + 1) * all.length) / count))
    this.#bounds = spec.bounds
    this.#clipped = new Float32Array(actionWidthOf(spec))
    this.#spec = spec
    this.#rows = split(this.observations)
    this.#actions = split(this.actions)
    this.restart(random)
    requireMarks(spec, this.observations)
  }

  restart(random: Rng): void {
    for (const array of [this.observations, this.rewards, this.points, this.terminated, this.truncated]) array.fill(0)
    this.#environments = this.#rows.map(() => this.#spec.make(random))
    for (const [e, environment] of this.#environments.entries()) environment.reset(this.#rows[e])
  }

  step(): void {
    if (this.#spec.players !== undefined) return this.#stepGames(this.#spec.players)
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

  #stepGames(players: number): void {
    for (let g = 0, first = 0; first < this.count; g++, first += players) {
      const game = this.#environments[g]
      const starts = hasEnded(this, first)
      if (starts) game.reset(this.#rows[g])
      const reward = starts ? 0 : game.step(this.#actions[g], this.#rows[g])
      for (let player = 0; player < players; player++) {
        this.rewards[first + player] = starts || game.rewards === undefined ? reward : game.rewards[player]
        if (!Number.isFinite(this.rewards[first + player])) throw notFinite(this.#spec.id, 'a reward', this.rewards[first + player])
        this.points[first + player] = reward
        this.terminated[first + player] = !starts && game.terminated ? 1 : 0
        this.truncated[first + player] = !starts && game.truncated ? 1 : 0
      }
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

function requireMarks(spec: EnvironmentInfo, observations: F32): void {
  const { id, players = 0 } = spec
  const width = widthOf(spec)
  for (let player = 0; player < players; player++) {
    const expected = Array.from({ length: players }, (_, other) => (other === player ? 1 : 0)).join(', ')
    const got = observations.subarray(Math.max(player * width, (player + 1) * width - players), (player + 1) * width).join(', ')
    if (got !== expected)
      throw new ConfigError(
        `${id}: the observation of player ${player} does not say who it is — expected it to end with ${expected}, got ${got}`,
      )
  }
}
