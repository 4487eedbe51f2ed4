/** Games for two players whose rewards are in a table. The first player chooses the row, and the second chooses the column. */
import type { Environment, Figure, GameSpec } from '../environment.ts'
import { circle, colors, line } from '../environments/figures.ts'
import { markPlayers, playerColors } from './players.ts'

type Rewards = readonly (readonly number[])[]

/** A table of rewards. If it has `next`, the game continues in the stage that belongs to the chosen row. */
interface Stage {
  readonly rewards: Rewards
  readonly next?: readonly number[]
}

/** A player observes the stage, as a one-hot vector. */
class MatrixGame implements Environment<Float32Array> {
  terminated = false
  readonly truncated = false
  readonly rewards = new Float32Array(2)
  readonly #stages: readonly Stage[]
  readonly #sign: number
  #stage = 0
  #row = -1
  #column = -1

  /** @param sign - The second player's reward is the first player's times this number */
  constructor(stages: readonly Stage[], sign: number) {
    this.#stages = stages
    this.#sign = sign
  }

  reset(into: Float32Array): void {
    this.terminated = false
    this.#enter(0, into)
  }

  step(actions: Float32Array, into: Float32Array): number {
    const { rewards, next } = this.#stages[this.#stage]
    this.#row = actions[0]
    this.#column = actions[1]
    const reward = rewards[this.#row][this.#column]
    this.rewards[0] = reward
    this.rewards[1] = this.#sign * reward
    this.terminated = next === undefined
    if (next !== undefined) this.#enter(next[this.#row], into)
    return reward
  }

  /** Draws the table, with a line through each player's choice. The area of a circle shows the reward, and losses are red. */
  draw(): readonly Figure[] {
    const { rewards } = this.#stages[this.#stage]
    const size = 1 / rewards.length
    const largest = Math.max(...this.#stages.flatMap((stage) => stage.rewards.flat().map(Math.abs)))
    const [x, y] = [(this.#column + 0.5) * size, (this.#row + 0.5) * size]
    const choices = [line(playerColors[0], 0, y, 1, y, 0.03), line(playerColors[1], x, 0, x, 1, 0.03)]
    const disc = (reward: number, row: number, column: number): Figure => {
      const radius = 0.01 + 0.4 * size * Math.sqrt(Math.abs(reward) / largest)
      return circle(reward < 0 ? colors.red : colors.green, (column + 0.5) * size, (row + 0.5) * size, radius)
    }
    return [
      ...rewards.flatMap((cells, row) => cells.map((reward, column) => disc(reward, row, column))),
      ...(this.terminated ? choices : []),
    ]
  }

  #enter(stage: number, into: Float32Array): void {
    this.#stage = stage
    markPlayers(into, 2)
    into[stage] = into[into.length / 2 + stage] = 1
  }
}

function matrixGame(about: Pick<GameSpec, 'id' | 'title' | 'solvedAt'>, stages: readonly Stage[], sign = 1): GameSpec {
  const actions = stages[0].rewards.length
  return { ...about, players: 2, observation: [stages.length + 2], actions, make: () => new MatrixGame(stages, sign) }
}

/** The climbing game of Claus and Boutilier 1998. Its actions are in reverse order, because an untrained policy chooses action 0. */
// biome-ignore format: a matrix
export const climbing = matrixGame({ id: 'games/climbing', title: 'two players choose once; the best pair is next to the worst', solvedAt: 11 }, [
  { rewards: [[5, 0, 0], [6, 7, -30], [0, -30, 11]] },
])

/** The penalty game of Claus and Boutilier 1998, with the penalty −100. The safe action comes first, for the same reason. */
// biome-ignore format: a matrix
export const penalty = matrixGame({ id: 'games/penalty', title: 'two players must choose the same of two best pairs', solvedAt: 10 }, [
  { rewards: [[2, 0, 0], [0, 10, -100], [0, -100, 10]] },
])

/** The two-step game of Rashid et al. 2018. */
// biome-ignore format: three matrices
export const twoStep = matrixGame({ id: 'games/two-step', title: 'the first player chooses between a safe 7 and an 8 that needs both', solvedAt: 8 }, [
  { rewards: [[0, 0], [0, 0]], next: [1, 2] },
  { rewards: [[7, 7], [7, 7]] },
  { rewards: [[0, 1], [1, 8]] },
])

/** One round of rock (0), paper (1) and scissors (2). The winner earns 1, and the loser −1. */
// biome-ignore format: a matrix
export const rockPaperScissors = matrixGame({ id: 'games/rock-paper-scissors', title: 'two opponents; only random play cannot be beaten' }, [
  { rewards: [[0, -1, 1], [1, 0, -1], [-1, 1, 0]] },
], -1)
