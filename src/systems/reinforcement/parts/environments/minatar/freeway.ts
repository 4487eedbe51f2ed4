import { colors } from '../figures.ts'
import { down, dy, Game, type GameKind, mark, noop, up } from './game.ts'

/** The trail of a car is in one of the five channels after `car`, which tells its speed. */
const [chicken, car] = [0, 1] as const
const [chickenColumn, gameSteps] = [4, 2501] as const

/** One car drives in each of the rows 1 to 8. The chicken can move in every third step, and a hit sends it back to the bottom. */
class Freeway extends Game {
  /** For each row: the column of its car, its direction, the steps that it waits between moves, and the steps until its next move. */
  readonly #columns = new Int32Array(9)
  readonly #directions = new Int32Array(9)
  readonly #intervals = new Int32Array(9)
  readonly #timers = new Int32Array(9)
  #y = 0
  #moveTimer = 0
  #steps = 0

  reset(): void {
    this.isOver = false
    this.#columns.fill(0)
    this.#moveTimer = 3
    this.#steps = 0
    this.#startCrossing()
  }

  act(action: number): number {
    if (dy[action] !== 0 && this.#moveTimer === 0) {
      this.#moveTimer = 3
      this.#y = Math.min(9, this.#y + dy[action])
    }
    const hasCrossed = this.#y === 0
    if (hasCrossed) this.#startCrossing()
    this.#collide()
    for (let y = 1; y <= 8; y++) {
      if (this.#timers[y]-- > 0) continue
      this.#timers[y] = this.#intervals[y]
      this.#columns[y] = (this.#columns[y] + this.#directions[y] + 10) % 10
    }
    this.#collide()
    if (this.#moveTimer > 0) this.#moveTimer--
    this.isOver = ++this.#steps >= gameSteps
    return hasCrossed ? 1 : 0
  }

  show(into: Float32Array): void {
    mark(into, chicken, chickenColumn, this.#y)
    for (let y = 1; y <= 8; y++) {
      mark(into, car, this.#columns[y], y)
      mark(into, car + this.#intervals[y], (this.#columns[y] - this.#directions[y] + 10) % 10, y)
    }
  }

  #startCrossing(): void {
    this.#y = 9
    for (let y = 1; y <= 8; y++) this.#intervals[y] = this.#timers[y] = 1 + this.random.integer(5)
    for (let y = 1; y <= 8; y++) this.#directions[y] = this.random.uniform() > 1 / 2 ? 1 : -1
  }

  #collide(): void {
    if (this.#y < 9 && this.#columns[this.#y] === chickenColumn) this.#y = 9
  }
}

/** Each crossing earns 1, and the cars then get new speeds and directions. */
export const freeway: GameKind = {
  name: 'freeway',
  title: 'lead a chicken across a busy road',
  channels: [colors.blue, colors.red, '#ffa294', '#ffb3a7', '#ffc3ba', '#ffd3cc', '#ffe2de'],
  actions: [noop, up, down],
  make: (random) => new Freeway(random),
}
