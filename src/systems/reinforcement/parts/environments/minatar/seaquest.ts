import { colors } from '../figures.ts'
import { clamp } from '../simulation.ts'
import { down, dx, dy, entryOf, fire, Game, type GameKind, isInside, left, mark, noop, right, up } from './game.ts'
import { type Swimmer, Swimmers } from './swimmers.ts'

const [front, back, friendlyBullet, trail, enemyBullet, enemyFish, enemySubmarine, oxygenGauge, diverGauge, diver] = [
  0, 1, 2, 3, 4, 5, 6, 7, 8, 9,
] as const
const [maxOxygen, maxDivers, diverInterval, diverMoveInterval, enemyShotInterval] = [200, 6, 30, 5, 10] as const

function markAll(into: Float32Array, channel: number, { items, count }: Swimmers, hasTrail: boolean): void {
  for (let i = 0; i < count; i++) {
    mark(into, channel, items[i].x, items[i].y)
    if (hasTrail) mark(into, trail, items[i].x - items[i].direction, items[i].y)
  }
}

/** The player must surface for oxygen, which costs one diver and makes the enemies faster. Surfacing without a diver ends the game. */
export class Seaquest extends Game {
  x = 0
  y = 0
  /** The divers on board. As in the original, this is −1 after six were delivered. */
  rescued = 0
  readonly divers = new Swimmers()
  readonly #friendlyBullets = new Swimmers()
  readonly #enemyBullets = new Swimmers()
  readonly #fish = new Swimmers()
  readonly #submarines = new Swimmers()
  #direction = 0
  #oxygen = 0
  #hasSurfaced = true
  #shotTimer = 0
  #spawnInterval = 0
  #spawnTimer = 0
  #diverTimer = 0
  #moveInterval = 0
  #level = 0

  reset(): void {
    this.isOver = false
    this.divers.count = this.#friendlyBullets.count = this.#enemyBullets.count = this.#fish.count = this.#submarines.count = 0
    this.x = this.#moveInterval = 5
    this.y = this.rescued = this.#shotTimer = this.#level = 0
    this.#direction = -1
    this.#oxygen = maxOxygen
    this.#hasSurfaced = true
    this.#spawnInterval = this.#spawnTimer = 20
    this.#diverTimer = diverInterval
  }

  act(action: number): number {
    if (this.#spawnTimer === 0) this.#spawnEnemy()
    if (this.#diverTimer === 0) this.#spawnDiver()
    this.#steer(action)
    let reward = this.#moveFriendlyBullets()
    this.#moveDivers()
    reward += this.#moveSubmarines()
    this.#moveEnemyBullets()
    for (let i = this.#fish.count - 1; i >= 0; i--) reward += this.#moveEnemy(this.#fish, this.#fish.items[i])
    this.#spawnTimer--
    this.#diverTimer--
    if (this.#shotTimer > 0) this.#shotTimer--
    return reward + this.#breathe()
  }

  show(into: Float32Array): void {
    mark(into, front, this.x, this.y)
    mark(into, back, this.x - this.#direction, this.y)
    for (let x = this.#oxygenTenths() - 1; x >= 0; x--) mark(into, oxygenGauge, x, 9)
    for (let x = 9 - this.rescued; x < 9; x++) mark(into, diverGauge, x, 9)
    markAll(into, friendlyBullet, this.#friendlyBullets, false)
    markAll(into, enemyBullet, this.#enemyBullets, false)
    markAll(into, enemyFish, this.#fish, true)
    markAll(into, enemySubmarine, this.#submarines, true)
    markAll(into, diver, this.divers, true)
  }

  #oxygenTenths(): number {
    return Math.floor((10 * this.#oxygen) / maxOxygen)
  }

  #touches({ x, y }: Swimmer): boolean {
    return x === this.x && y === this.y
  }

  #spawnEnemy(): void {
    this.#spawnTimer = this.#spawnInterval
    const direction = this.random.uniform() < 1 / 2 ? 1 : -1
    const isSubmarine = this.random.uniform() < 1 / 3
    const y = 1 + this.random.integer(8)
    if (this.#submarines.has(y, -direction) || this.#fish.has(y, -direction)) return
    if (isSubmarine) this.#submarines.add(entryOf(direction), y, direction, this.#moveInterval, enemyShotInterval)
    else this.#fish.add(entryOf(direction), y, direction, this.#moveInterval)
  }

  #spawnDiver(): void {
    this.#diverTimer = diverInterval
    const direction = this.random.uniform() < 1 / 2 ? 1 : -1
    this.divers.add(entryOf(direction), 1 + this.random.integer(8), direction, diverMoveInterval)
  }

  #steer(action: number): void {
    if (action === fire && this.#shotTimer === 0) {
      this.#friendlyBullets.add(this.x, this.y, this.#direction)
      this.#shotTimer = 5
    }
    if (dx[action] !== 0) this.#direction = dx[action]
    this.x = clamp(this.x + dx[action], 0, 9)
    this.y = clamp(this.y + dy[action], 0, 8)
  }

  #moveFriendlyBullets(): number {
    let hits = 0
    for (let i = this.#friendlyBullets.count - 1; i >= 0; i--) {
      const bullet = this.#friendlyBullets.items[i]
      bullet.x += bullet.direction
      const hasHit = this.#fish.removeHitBy(bullet) || this.#submarines.removeHitBy(bullet)
      if (hasHit) hits++
      if (hasHit || !isInside(bullet.x)) this.#friendlyBullets.remove(bullet)
    }
    return hits
  }

  #moveDivers(): void {
    for (let i = this.divers.count - 1; i >= 0; i--) {
      const swimmer = this.divers.items[i]
      if (this.#rescues(swimmer) || swimmer.moveTimer-- > 0) continue
      swimmer.moveTimer = diverMoveInterval
      swimmer.x += swimmer.direction
      if (isInside(swimmer.x)) this.#rescues(swimmer)
      else this.divers.remove(swimmer)
    }
  }

  #rescues(swimmer: Swimmer): boolean {
    if (!this.#touches(swimmer) || this.rescued >= maxDivers) return false
    this.divers.remove(swimmer)
    this.rescued++
    return true
  }

  /** A submarine also shoots in the step in which it is removed. */
  #moveSubmarines(): number {
    let hits = 0
    for (let i = this.#submarines.count - 1; i >= 0; i--) {
      const submarine = this.#submarines.items[i]
      hits += this.#moveEnemy(this.#submarines, submarine)
      if (submarine.shotTimer-- > 0) continue
      submarine.shotTimer = enemyShotInterval
      this.#enemyBullets.add(submarine.x, submarine.y, submarine.direction)
    }
    return hits
  }

  /** Returns 1 if the enemy swims into a bullet. */
  #moveEnemy(enemies: Swimmers, enemy: Swimmer): number {
    if (this.#touches(enemy)) this.isOver = true
    if (enemy.moveTimer-- > 0) return 0
    enemy.moveTimer = this.#moveInterval
    enemy.x += enemy.direction
    if (!isInside(enemy.x)) enemies.remove(enemy)
    else if (this.#touches(enemy)) this.isOver = true
    else if (this.#friendlyBullets.removeHitBy(enemy)) {
      enemies.remove(enemy)
      return 1
    }
    return 0
  }

  #moveEnemyBullets(): void {
    for (let i = this.#enemyBullets.count - 1; i >= 0; i--) {
      const bullet = this.#enemyBullets.items[i]
      if (this.#touches(bullet)) this.isOver = true
      bullet.x += bullet.direction
      if (this.#touches(bullet)) this.isOver = true
      if (!isInside(bullet.x)) this.#enemyBullets.remove(bullet)
    }
  }

  /** Uses oxygen under water, and returns the reward for surfacing. */
  #breathe(): number {
    if (this.#oxygen <= 0) this.isOver = true
    if (this.y > 0) {
      this.#oxygen--
      this.#hasSurfaced = false
    } else if (!this.#hasSurfaced) {
      if (this.rescued !== 0) return this.#surface()
      this.isOver = true
    }
    return 0
  }

  #surface(): number {
    const isFull = this.rescued === maxDivers
    const reward = isFull ? this.#oxygenTenths() : 0
    this.rescued = isFull ? -1 : this.rescued - 1
    this.#hasSurfaced = true
    this.#oxygen = maxOxygen
    if (this.#moveInterval > 2 && this.#level % 2 === 1) this.#moveInterval--
    if (this.#spawnInterval > 1) this.#spawnInterval--
    this.#level++
    return reward
  }
}

/** Each enemy earns 1, and surfacing with six divers earns up to 10, depending on the oxygen that is left. */
export const seaquest: GameKind = {
  name: 'seaquest',
  title: 'shoot enemies under water, rescue divers, and surface for oxygen',
  channels: [
    colors.blue,
    colors.lightBlue,
    colors.ink,
    colors.line,
    colors.brown,
    colors.red,
    colors.purple,
    colors.lightBlue,
    colors.green,
    colors.green,
  ],
  actions: [noop, left, up, right, down, fire],
  make: (random) => new Seaquest(random),
}
