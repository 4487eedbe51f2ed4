import { colors } from '../figures.ts'
import { clamp } from '../simulation.ts'
import { countBits, dx, fire, Game, type GameKind, left, mark, markBits, noop, right } from './game.ts'

const [cannon, alien, alienLeft, alienRight, friendlyBullet, enemyBullet] = [0, 1, 2, 3, 4, 5] as const

/** Moves a bit map down by one row. `top` becomes its first row. */
function lower(rows: Int32Array, top: number): void {
  for (let y = 9; y > 0; y--) rows[y] = rows[y - 1]
  rows[0] = top
}

/** The aliens move faster when few are left, and each new wave is faster than the last. The rules draw no random numbers. */
class SpaceInvaders extends Game {
  readonly #aliens = new Int32Array(10)
  readonly #friendlyBullets = new Int32Array(10)
  readonly #enemyBullets = new Int32Array(10)
  #x = 0
  #shotTimer = 0
  #direction = 0
  #moveInterval = 0
  #moveTimer = 0
  #alienShotTimer = 0

  reset(): void {
    this.isOver = false
    this.#friendlyBullets.fill(0)
    this.#enemyBullets.fill(0)
    this.#addWave()
    this.#x = 5
    this.#shotTimer = 0
    this.#direction = -1
    this.#moveInterval = this.#moveTimer = 12
    this.#alienShotTimer = 10
  }

  act(action: number): number {
    const aliens = this.#aliens
    const bullets = this.#friendlyBullets
    this.#x = clamp(this.#x + dx[action], 0, 9)
    const fires = action === fire && this.#shotTimer === 0
    if (fires) this.#shotTimer = 5
    for (let y = 0; y < 8; y++) bullets[y] = bullets[y + 1]
    bullets[8] = fires ? 1 << this.#x : 0
    lower(this.#enemyBullets, 0)
    this.#collide(this.#enemyBullets[9] | aliens[9])
    if (this.#moveTimer === 0) this.#moveAliens()
    if (this.#alienShotTimer === 0) this.#shootBack()

    let reward = 0
    let survivors = 0
    for (let y = 0; y < 10; y++) {
      // The bullets are five steps apart, so a row has at most one hit.
      const hit = aliens[y] & bullets[y]
      if (hit !== 0) reward++
      aliens[y] ^= hit
      bullets[y] ^= hit
      survivors |= aliens[y]
    }
    if (this.#shotTimer > 0) this.#shotTimer--
    this.#moveTimer--
    this.#alienShotTimer--
    if (survivors === 0) {
      if (this.#moveInterval > 6) this.#moveInterval--
      this.#addWave()
    }
    return reward
  }

  show(into: Float32Array): void {
    mark(into, cannon, this.#x, 9)
    markBits(into, alien, this.#aliens)
    markBits(into, this.#direction < 0 ? alienLeft : alienRight, this.#aliens)
    markBits(into, friendlyBullet, this.#friendlyBullets)
    markBits(into, enemyBullet, this.#enemyBullets)
  }

  #addWave(): void {
    this.#aliens.fill(0).fill(0b00_1111_1100, 0, 4)
  }

  #collide(bottomRow: number): void {
    if ((bottomRow & (1 << this.#x)) !== 0) this.isOver = true
  }

  /** The row of the lowest alien in a column, or −1. */
  #lowestIn(x: number): number {
    let y = x < 0 ? -1 : 9
    while (y >= 0 && (this.#aliens[y] & (1 << x)) === 0) y--
    return y
  }

  #moveAliens(): void {
    const aliens = this.#aliens
    this.#moveTimer = Math.min(countBits(aliens), this.#moveInterval)
    if (this.#lowestIn(this.#direction < 0 ? 0 : 9) >= 0) {
      this.#direction = -this.#direction
      if (aliens[9] !== 0) this.isOver = true
      lower(aliens, aliens[9])
    } else for (let y = 0; y < 10; y++) aliens[y] = this.#direction < 0 ? aliens[y] >> 1 : aliens[y] << 1
    this.#collide(aliens[9])
  }

  /** The lowest alien of the nearest column shoots. If two columns are equally near, the left one does. */
  #shootBack(): void {
    this.#alienShotTimer = 10
    let x = this.#x
    for (let jump = 1; this.#lowestIn(x) < 0; jump++) x += jump % 2 === 1 ? -jump : jump
    this.#enemyBullets[this.#lowestIn(x)] |= 1 << x
  }
}

/** Each alien earns 1. */
export const spaceInvaders: GameKind = {
  name: 'space-invaders',
  title: 'shoot aliens before they land',
  channels: [colors.blue, colors.green, colors.green, colors.green, colors.lightBlue, colors.red],
  actions: [noop, left, right, fire],
  make: (random) => new SpaceInvaders(random),
}
