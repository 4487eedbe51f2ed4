import type { F32 } from '../../../../base/memory/dtype.ts'
import type { Site, State, Task } from '../../../../engine/roles/role.ts'
import { OneHotStates } from '../acting/one-hot-states.ts'
import { type EnvironmentInfo, widthOf } from '../environment.ts'
import { QTable, terminal } from './q-table.ts'
import { Visits } from './visits.ts'

/** A table for one-hot observations that counts the updates of each value, to lower its learning rate and to weigh it in averages. */
export class CountedTable extends QTable {
  /** The values, followed by the number of updates of each. */
  readonly numbers: F32
  readonly #counts: F32
  readonly #visits: Visits
  readonly #states: OneHotStates

  /** @param numbers - Memory for {@link CountedTable.numbers}, if several threads share the table */
  constructor(environment: EnvironmentInfo, numbers?: F32) {
    const pairs = widthOf(environment) * environment.actions
    const own = numbers?.subarray(0, 2 * pairs) ?? new Float32Array(2 * pairs)
    super(environment, own.subarray(0, pairs))
    this.numbers = own
    this.#counts = own.subarray(pairs)
    this.#visits = new Visits(pairs)
    this.#states = new OneHotStates(environment)
  }

  /** The mean value of the ε-greedy actions in a state, or 0 for {@link terminal}. */
  expected(state: number, epsilon: number): number {
    if (epsilon === 0 || state === terminal) return this.highest(state)
    let sum = 0
    for (let action = 0; action < this.actions; action++) sum += this.values[state * this.actions + action]
    return (1 - epsilon) * this.highest(state) + (epsilon * sum) / this.actions
  }

  /** Moves a value towards a target. In update n of this value, the learning rate is α/nʷ, where w is `decay`. */
  update(pair: number, target: number, alpha: number, decay: number): void {
    const n = ++this.#counts[pair]
    this.values[pair] += alpha * Math.exp(-decay * Math.log(n)) * (target - this.values[pair])
    this.#visits.note(pair)
  }

  /** Averages the tables of all workers, and their counts. A sum of the counts would lower the learning rate too early. */
  *average({ worldSize, sum }: Pick<Site, 'worldSize' | 'sum'>): Task {
    if (worldSize === 1) return
    this.#countVisits(-1)
    this.#visits.weigh(this.values)
    yield* sum(this.#visits.sums)
    this.#countVisits(1 / worldSize)
    this.#visits.average(this.values)
  }

  /** Writes the value of each action for one observation. */
  score(observation: F32, into: F32): void {
    const first = this.#states.stateOf(observation) * this.actions
    for (let action = 0; action < this.actions; action++) into[action] = this.values[first + action]
  }

  override toState(): State {
    return { ...super.toState(), 'table:counts': { shape: [this.states, this.actions], values: this.#counts.slice() } }
  }

  /** Does nothing if `state` is undefined. */
  override restore(state: State | undefined): void {
    if (state === undefined) return
    super.restore(state)
    this.#counts.set(state['table:counts'].values)
  }

  #countVisits(weight: number): void {
    const counts = this.#counts
    for (let pair = 0; pair < counts.length; pair++) counts[pair] += weight * this.#visits.of(pair)
  }
}
