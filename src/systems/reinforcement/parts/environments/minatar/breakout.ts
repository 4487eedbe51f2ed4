import { colors } from '../figures.ts'
import { clamp } from '../simulation.ts'
import { countBits, dx, Game, type GameKind, isInside, left, mark, markBits, noop, right } from './game.ts'

const [paddle, ball, trail, brick] = [0, 1, 2, 3] as const

/** The ball moves diagonally. Three new rows of bricks appear when the last brick is gone. */
class Breakout extends Game {
  readonly #bricks = new Int32Array(10)
  #paddle = 0
  #x = 0
  #y = 0
  #lastX = 0
  #lastY = 0
  #speedX = 0
  #speedY = 0
  /** Whether the ball met a brick in the last step. It then passes through further bricks until it has had a free step. */
  #metBrick = false

  reset(): void {
    this.isOver = this.#metBrick = false
    this.#speedX = this.random.integer(2) === 0 ? 1 : -1
    this.#speedY = 1
    this.#x = this.#lastX = this.#speedX > 0 ? 0 : 9
    this.#y = this.#lastY = 3
    this.#paddle = 4
    this.#addBricks()
  }

  act(action: number): number {
    this.#paddle = clamp(this.#paddle + dx[action], 0, 9)
    this.#lastX = this.#x
    this.#lastY = this.#y
    if (isInside(this.#x + this.#speedX)) this.#x += this.#speedX
    else this.#speedX = -this.#speedX
    this.#y += this.#speedY
    const meetsBrick = this.#y >= 0 && (this.#bricks[this.#y] & (1 << this.#x)) !== 0
    const breaksBrick = meetsBrick && !this.#metBrick
    this.#metBrick = meetsBrick
    if (breaksBrick) this.#bricks[this.#y] ^= 1 << this.#x
    if (breaksBrick || this.#y < 0) this.#bounce()
    else if (this.#y === 9) this.#reachBottom()
    return breaksBrick ? 1 : 0
  }

  show(into: Float32Array): void {
    mark(into, paddle, this.#paddle, 9)
    mark(into, ball, this.#x, this.#y)
    mark(into, trail, this.#lastX, this.#lastY)
    markBits(into, brick, this.#bricks)
  }

  #addBricks(): void {
    this.#bricks.fill(0b11_1111_1111, 1, 4)
  }

  #bounce(): void {
    this.#y = this.#lastY
    this.#speedY = -this.#speedY
  }

  /** The top of the paddle reflects the ball, and its corner sends the ball back the way it came. */
  #reachBottom(): void {
    if (countBits(this.#bricks) === 0) this.#addBricks()
    this.isOver = this.#lastX !== this.#paddle && this.#x !== this.#paddle
    if (this.isOver) return
    if (this.#lastX !== this.#paddle) this.#speedX = -this.#speedX
    this.#bounce()
  }
}

/** Each brick earns 1. */
export const breakout: GameKind = {
  name: 'breakout',
  title: 'break bricks with a ball and a paddle',
  channels: [colors.blue, colors.ink, colors.line, colors.red],
  actions: [noop, left, right],
  make: (random) => new Breakout(random),
}
