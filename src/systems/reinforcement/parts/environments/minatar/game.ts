/** The shared parts of the MinAtar games (Young, Tian 2019). Their rules and random draws are in the order of the original. */
import type { Rng } from '../../../../../base/rng.ts'

/** The full set of actions. An action that has no meaning in a game does nothing. */
export const [noop, left, up, right, down, fire] = [0, 1, 2, 3, 4, 5] as const

/** The change of the column and of the row for each action. Row 0 is at the top. */
export const [dx, dy] = [
  [0, -1, 0, 1, 0, 0],
  [0, 0, -1, 0, 1, 0],
]

/** The rules of one game on 10 × 10 cells, without sticky actions and without a time limit. */
export abstract class Game {
  isOver = false
  protected readonly random: Rng

  constructor(random: Rng) {
    this.random = random
  }

  abstract reset(): void
  /** Takes one action of the full set, and returns the reward. */
  abstract act(action: number): number
  /** Writes the ones of the observation `[channel, row, column]` into an array of zeros. */
  abstract show(into: Float32Array): void
}

/** Describes a game and creates instances. */
export interface GameKind {
  readonly name: string
  readonly title: string
  /** The colour of each channel in a picture. */
  readonly channels: readonly string[]
  /** The actions that have a meaning in this game. */
  readonly actions: readonly number[]
  make(random: Rng): Game
}

/** Whether a column is on the board. */
export function isInside(x: number): boolean {
  return x >= 0 && x <= 9
}

/** Sets a cell of a channel to 1, unless its column is outside the board. */
export function mark(into: Float32Array, channel: number, x: number, y: number): void {
  if (isInside(x)) into[100 * channel + 10 * y + x] = 1
}

/** Marks the cells of a bit map, in which bit x of element y stands for column x of row y. */
export function markBits(into: Float32Array, channel: number, rows: Int32Array): void {
  for (let y = 0; y < 10; y++)
    for (let bits = rows[y]; bits !== 0; bits &= bits - 1) into[100 * channel + 10 * y + 31 - Math.clz32(bits & -bits)] = 1
}

/** The number of cells in a bit map. */
export function countBits(rows: Int32Array): number {
  let count = 0
  for (let y = 0; y < 10; y++) for (let bits = rows[y]; bits !== 0; bits &= bits - 1) count++
  return count
}

/** The column at which an object enters the board, if it moves to the right (1) or left (−1). */
export function entryOf(direction: number): number {
  return direction > 0 ? 0 : 9
}
