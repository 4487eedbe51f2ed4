import { colors } from '../figures.ts'
import { clamp } from '../simulation.ts'
import { down, dx, dy, entryOf, Game, type GameKind, isInside, left, mark, noop, right, up } from './game.ts'

const [player, enemy, trail, gold] = [0, 1, 2, 3] as const

/** Each of the rows 1 to 8 holds at most one enemy or one piece of gold. They come faster and move faster as the game continues. */
class Asterix extends Game {
  /** For each row: the channel of its object (0 if there is none), its column and its direction. */
  readonly #kinds = new Int32Array(9)
  readonly #columns = new Int32Array(9)
  readonly #directions = new Int32Array(9)
  #x = 0
  #y = 0
  #spawnInterval = 0
  #spawnTimer = 0
  #moveInterval = 0
  #moveTimer = 0
  #levelTimer = 0
  #level = 0

  reset(): void {
    this.isOver = false
    this.#kinds.fill(0)
    this.#x = this.#y = 5
    this.#spawnInterval = this.#spawnTimer = 10
    this.#moveInterval = this.#moveTimer = 5
    this.#levelTimer = 100
    this.#level = 0
  }

  act(action: number): number {
    if (this.#spawnTimer === 0) this.#spawn()
    this.#x = clamp(this.#x + dx[action], 0, 9)
    this.#y = clamp(this.#y + dy[action], 1, 8)
    let reward = this.#touch()
    if (this.#moveTimer === 0) {
      this.#moveTimer = this.#moveInterval
      for (let y = 1; y <= 8; y++) {
        if (this.#kinds[y] === 0) continue
        this.#columns[y] += this.#directions[y]
        if (!isInside(this.#columns[y])) this.#kinds[y] = 0
      }
      reward += this.#touch()
    }
    this.#spawnTimer--
    this.#moveTimer--
    if (this.#levelTimer-- < 0) this.#speedUp()
    return reward
  }

  show(into: Float32Array): void {
    mark(into, player, this.#x, this.#y)
    for (let y = 1; y <= 8; y++) {
      if (this.#kinds[y] === 0) continue
      mark(into, this.#kinds[y], this.#columns[y], y)
      mark(into, trail, this.#columns[y] - this.#directions[y], y)
    }
  }

  #spawn(): void {
    this.#spawnTimer = this.#spawnInterval
    const direction = this.random.uniform() < 1 / 2 ? 1 : -1
    const kind = this.random.uniform() < 1 / 3 ? gold : enemy
    let emptyRows = 0
    for (let y = 1; y <= 8; y++) if (this.#kinds[y] === 0) emptyRows++
    if (emptyRows === 0) return
    let y = 0
    for (let skipped = this.random.integer(emptyRows); skipped >= 0; skipped--) y = this.#kinds.indexOf(0, y + 1)
    this.#kinds[y] = kind
    this.#columns[y] = entryOf(direction)
    this.#directions[y] = direction
  }

  /** Collects the gold in the player's cell, or ends the game if an enemy is there. */
  #touch(): number {
    const kind = this.#columns[this.#y] === this.#x ? this.#kinds[this.#y] : 0
    if (kind === enemy) this.isOver = true
    if (kind !== gold) return 0
    this.#kinds[this.#y] = 0
    return 1
  }

  #speedUp(): void {
    if (this.#moveInterval > 1 && this.#level % 2 === 1) this.#moveInterval--
    if (this.#spawnInterval > 1) this.#spawnInterval--
    this.#level++
    this.#levelTimer = 100
  }
}

/** Each piece of gold earns 1. */
export const asterix: GameKind = {
  name: 'asterix',
  title: 'collect gold, and avoid enemies',
  channels: [colors.blue, colors.red, colors.line, colors.yellow],
  actions: [noop, left, up, right, down],
  make: (random) => new Asterix(random),
}
