import type { EnvironmentSpec, Figure } from '../environment.ts'
import { Board, colors } from './figures.ts'
import { Simulation } from './simulation.ts'

/** The number of steps in an episode. */
const length = 10
/** The positions in the state. */
const [answer, steps] = [0, 1]

/** An observation has the time that is left, from 1 to 0, and the cue: ±1 at the first step, and 0 afterwards. */
class MemoryChain extends Simulation {
  protected start(): void {
    this.state[answer] = this.random.integer(2)
  }

  protected advance(action: number): number {
    this.terminated = this.state[steps] + 1 === length
    if (!this.terminated) return 0
    return action === this.state[answer] ? 1 : -1
  }

  protected observe(into: Float32Array): void {
    into[0] = 1 - this.state[steps] / length
    into[1] = this.state[steps] === 0 ? 2 * this.state[answer] - 1 : 0
  }

  /** The first cell has the colour of the cue. */
  draw(): readonly Figure[] {
    const [board, cue] = [new Board(1, length + 1), this.state[answer] === 0 ? colors.yellow : colors.purple]
    return [...board.cells((cell) => (cell === 0 ? cue : colors.line)), board.disc(colors.blue, this.state[steps])]
  }
}

/**
 * Only the first observation shows which action earns 1 at the tenth step; the other action earns −1. So every agent without memory has an
 * expected return of 0.
 * @see Osband et al., Behaviour suite for reinforcement learning, ICLR 2020 (memory length)
 */
export const memoryChain: EnvironmentSpec = {
  id: 'memory-chain',
  title: 'remember a cue for ten steps',
  observation: [2],
  actions: 2,
  solvedAt: 0.95,
  make: (random) => new MemoryChain(random, { numbers: 1, timeLimit: Number.POSITIVE_INFINITY }),
}
