import type { Figure, GameSpec } from '../environment.ts'
import { Simulation } from '../environments/simulation.ts'
import { markPlayers, playerColors } from './players.ts'

const mostStones = 20
/** The positions in the state. */
const [stones, turn] = [0, 1]

/** The players take turns. The action of the player who waits is ignored. */
class Nim extends Simulation<Float32Array> {
  readonly rewards = new Float32Array(2)

  protected start(): void {
    this.state[stones] = mostStones - this.random.integer(4)
  }

  protected advance(actions: Float32Array): number {
    const { state } = this
    state[stones] = Math.max(0, state[stones] - actions[state[turn]] - 1)
    this.terminated = state[stones] === 0
    this.rewards[state[turn]] = this.terminated ? 1 : 0
    state[turn] = 1 - state[turn]
    this.rewards[state[turn]] = this.terminated ? -1 : 0
    return this.rewards[0]
  }

  /** Draws the stones in the colour of the player whose turn it is. */
  draw(): readonly Figure[] {
    const color = playerColors[this.state[turn]]
    return Array.from({ length: this.state[stones] }, (_, stone) => {
      return { kind: 'circle', x: 0.2 + 0.2 * (stone % 4), y: 0.9 - 0.2 * Math.floor(stone / 4), radius: 0.08, color }
    })
  }

  protected observe(into: Float32Array): void {
    markPlayers(into, 2)
    into[this.state[stones]] = into[into.length / 2 + this.state[stones]] = 1
    into[(this.state[turn] * into.length) / 2 + mostStones + 1] = 1
  }
}

/**
 * Two opponents take 1, 2 or 3 stones in turn from a heap of 17 to 20. The player who takes the last stone earns 1, and the other −1.
 * A player observes the number of stones, and whether it is its turn. With perfect play, the first player wins unless there are 20 stones.
 */
export const nim: GameSpec = {
  id: 'games/nim',
  title: 'two opponents take 1 to 3 stones in turn, and the last stone wins',
  players: 2,
  observation: [mostStones + 4],
  actions: 3,
  make: (random) => new Nim(random, { numbers: 2, timeLimit: Number.POSITIVE_INFINITY }),
}
