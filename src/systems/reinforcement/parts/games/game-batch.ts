import { ConfigError } from '../../../../base/errors.ts'
import type { F32 } from '../../../../base/memory/dtype.ts'
import type { Rng } from '../../../../base/rng.ts'
import { BatchArrays } from '../batch-arrays.ts'
import { type Environment, type GameSpec, widthOf } from '../environment.ts'
import { notFinite } from '../not-finite.ts'

/** The rows of one game. */
interface Seats {
  readonly observations: F32
  readonly actions: F32
}

/** An `EnvironmentBatch` of games, with one row for each player. */
export class GameBatch extends BatchArrays {
  readonly #spec: GameSpec
  readonly #seats: readonly Seats[]
  #games: readonly Environment<Float32Array>[] = []

  /** @throws {ConfigError} if the first observations do not end with the number of their player */
  constructor(spec: GameSpec, games: number, random: Rng) {
    super(spec, games * spec.players, 1)
    const { players } = spec
    const width = widthOf(spec)
    this.#spec = spec
    this.#seats = Array.from({ length: games }, (_, g) => ({
      observations: this.observations.subarray(g * players * width, (g + 1) * players * width),
      actions: this.actions.subarray(g * players, (g + 1) * players),
    }))
    this.restart(random)
    requireMarks(spec, this.observations)
  }

  restart(random: Rng): void {
    for (const array of [this.observations, this.rewards, this.points, this.terminated, this.truncated]) array.fill(0)
    this.#games = this.#seats.map(() => this.#spec.make(random))
    for (const [g, game] of this.#games.entries()) game.reset(this.#seats[g].observations)
  }

  step(): void {
    const { players } = this.#spec
    for (let g = 0, first = 0; first < this.count; g++, first += players) {
      const game = this.#games[g]
      const { observations, actions } = this.#seats[g]
      const starts = (this.terminated[first] | this.truncated[first]) !== 0
      if (starts) game.reset(observations)
      const reward = starts ? 0 : game.step(actions, observations)
      for (let player = 0; player < players; player++) {
        this.rewards[first + player] = starts || game.rewards === undefined ? reward : game.rewards[player]
        if (!Number.isFinite(this.rewards[first + player])) throw notFinite(this.#spec.id, 'a reward', this.rewards[first + player])
        this.points[first + player] = reward
        this.terminated[first + player] = !starts && game.terminated ? 1 : 0
        this.truncated[first + player] = !starts && game.truncated ? 1 : 0
      }
    }
  }
}

function requireMarks(spec: GameSpec, observations: F32): void {
  const { id, players } = spec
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
