import { ConfigError } from '../../../../base/errors.ts'
import { add, dense, mul, relu } from '../../../../nn/layers/index.ts'
import { type Model, model } from '../../../../nn/model.ts'
import type { Rng } from '../../../../base/rng.ts'
import type { Site, State, Task } from '../../../../engine/roles/role.ts'
import type { StateNumbers } from '../acting/one-hot-states.ts'
import type { TablePlayers } from '../acting/table-players.ts'
import type { AgentForm } from '../agent-form.ts'
import { type EnvironmentInfo, widthOf } from '../environment.ts'
import { QTable } from './q-table.ts'
import { Visits } from './visits.ts'

/** A table has at most `mostStates` rows, and fewer if their observations and values would exceed `mostNumbers`. */
const [mostStates, mostNumbers] = [100_000, 2 ** 24]

const mostJointActions = 1024

/**
 * The network that computes the scores of a {@link TeamTable}, so that the table is saved and run like any policy. It has a unit
 * relu(1 − ‖x − k‖²) for each known observation k. For integers, that is 1 if x = k, and otherwise 0.
 */
function lookupNetwork(environment: EnvironmentInfo, states: number): Model {
  return model('lookup', { state: environment.observation }, ({ state: x }) => {
    const matches = relu(add(dense(x, states, { name: 'known' }), dense(mul(x, x), 1, { name: 'square', bias: false })))
    return dense(matches, environment.actions, { name: 'out', bias: false })
  })
}

/** The `agent` of a system that learns a {@link TeamTable}. */
export const teamTableAgent = {
  accepts: ['games'],
  model: (environment: EnvironmentInfo): Model => lookupNetwork(environment, 1),
  grownModel: (environment: EnvironmentInfo, learned: State): Model => lookupNetwork(environment, learned['known.bias'].values.length),
  outputs: ({ actions }: EnvironmentInfo) => ({ count: actions, meaning: 'a value for each action' }),
} as const satisfies AgentForm

/**
 * The action values of all players of a game, with one row for each observation so far. An observation ends with the number of its
 * player, so no two players share a row.
 */
export class TeamTable {
  readonly states: SeenStates
  readonly table: QTable
  readonly visits: Visits
  /** For each player, the pair of state and action that `choose` chose last. */
  readonly pairs: Int32Array
  readonly #actions: number
  readonly #isJoint: boolean

  /** @param isJoint - A row has a value for each combination of the actions of all players, instead of the player's own actions */
  constructor(environment: EnvironmentInfo, saved: State | undefined, isJoint = false) {
    const { id, actions, players = 1 } = environment
    const columns = isJoint ? actions ** players : actions
    if (isJoint && columns > mostJointActions)
      throw new ConfigError(
        `${id}: too many joint actions for a table — expected at most ${mostJointActions}, got ${columns} (use another rule)`,
      )
    const capacity = Math.min(mostStates, Math.floor(mostNumbers / (widthOf(environment) + columns)))
    this.states = new SeenStates(environment, capacity)
    this.table = new QTable({ observation: [capacity], actions: columns })
    this.visits = new Visits(capacity * columns)
    this.pairs = new Int32Array(players)
    this.#actions = actions
    this.#isJoint = isJoint
    if (saved !== undefined) this.#restore(saved)
  }

  /** Chooses an ε-greedy action for each player. With joint values, all players use the same random number. */
  choose({ states, actions }: Pick<TablePlayers, 'states' | 'actions'>, epsilon: number, random: Rng): void {
    const { table, pairs } = this
    for (let player = 0, draw = 0; player < pairs.length; player++) {
      if (player === 0 || !this.#isJoint) draw = random.uniform()
      const column = table.choose(states[player], epsilon, draw)
      pairs[player] = states[player] * table.actions + column
      actions[player] = this.#actionOf(column, player)
    }
  }

  /** Writes the scores of the actions for one observation, as the saved policy computes them. An unknown observation scores 0. */
  score(observation: Float32Array, into: Float32Array): void {
    const state = this.states.find(observation)
    if (state < 0) into.fill(0)
    else this.#scoreState(state, into)
  }

  /** Averages the tables of all workers. Each numbers its states in its own order, so it sends the rows that it updated with their observations. */
  *average({ worldSize, gather }: Pick<Site, 'worldSize' | 'gather'>): Task {
    if (worldSize === 1) return
    const { states, table, visits } = this
    visits.weigh(table.values, states.count * table.actions)
    for (const bytes of yield* gather(new Uint8Array(this.#takeUpdatedRows().buffer))) this.#addRows(new Float32Array(bytes.buffer))
    visits.average(table.values, states.count * table.actions)
  }

  /** The parameters of the saved policy, and the values for a resumed run. */
  toState(): State {
    const { count, width, observations } = this.states
    const known = Float32Array.from(observations.subarray(0, count * width))
    const bias = new Float32Array(count).fill(1)
    for (const [at, value] of known.entries()) bias[Math.floor(at / width)] -= value * value
    const scores = new Float32Array(this.#actions)
    const out = new Float32Array(scores.length * count)
    for (let state = 0; state < count; state++) {
      this.#scoreState(state, scores)
      for (const [action, score] of scores.entries()) out[action * count + state] = score
    }
    return {
      'known.weight': { shape: [count, width], values: known.map((value) => 2 * value) },
      'known.bias': { shape: [count], values: bias },
      'square.weight': { shape: [1, width], values: new Float32Array(width).fill(-1) },
      'out.weight': { shape: [scores.length, count], values: out },
      'table:values': { shape: [count, this.table.actions], values: this.table.values.slice(0, count * this.table.actions) },
    }
  }

  /** The action of a player that a column of the table stands for. */
  #actionOf(column: number, player: number): number {
    return this.#isJoint ? Math.floor(column / this.#actions ** player) % this.#actions : column
  }

  #restore(saved: State): void {
    const known = Float32Array.from(saved['known.weight'].values, (value) => value / 2)
    for (let from = 0; from < known.length; from += this.states.width) this.states.stateOf(known, from)
    this.table.values.set(saved['table:values'].values)
  }

  /** Joint values score 1 for the player's part of the first best combination, so that all players choose the same one of several. */
  #scoreState(state: number, into: Float32Array): void {
    const { table, states } = this
    if (!this.#isJoint) {
      for (let action = 0; action < into.length; action++) into[action] = table.values[state * table.actions + action]
      return
    }
    const marks = (state + 1) * states.width - this.pairs.length
    into.fill(0)[this.#actionOf(table.best(state), states.observations.indexOf(1, marks) - marks)] = 1
  }

  /** Returns the observation and the sums of each row with updates, and clears its sums. */
  #takeUpdatedRows(): Float32Array {
    const { count, width, observations } = this.states
    const { sums } = this.visits
    const length = 2 * this.table.actions
    const updated: number[] = []
    for (let at = 0; at < count * length; at += 2) {
      if (sums[at] > 0 && updated.at(-1) !== Math.floor(at / length)) updated.push(Math.floor(at / length))
    }
    const rows = new Float32Array(updated.length * (width + length))
    let to = 0
    for (const state of updated) {
      for (let i = 0; i < width; i++) rows[to++] = observations[state * width + i]
      for (let i = 0; i < length; i++) rows[to++] = sums[state * length + i]
    }
    sums.fill(0, 0, count * length)
    return rows
  }

  #addRows(rows: Float32Array): void {
    const { states, visits } = this
    const length = 2 * this.table.actions
    for (let from = 0; from < rows.length; from += states.width + length) {
      const first = states.stateOf(rows, from) * length
      for (let i = 0; i < length; i++) visits.sums[first + i] += rows[from + states.width + i]
    }
  }
}

/** The largest magnitude of a value in an observation. Squared distances between such observations are exact in float32. */
const largest = 100

/** Numbers observations of small integers in the order in which they first appear. */
export class SeenStates implements StateNumbers {
  count = 0
  readonly width: number
  /** The observation of each state, `[capacity, width]`. */
  readonly observations: Int8Array
  readonly #id: string
  readonly #capacity: number
  /** A hash table with linear probing. A slot holds a state plus 1, or 0 if it is empty. */
  readonly #slots: Int32Array

  constructor(environment: EnvironmentInfo, capacity: number) {
    this.width = widthOf(environment)
    this.observations = new Int8Array(capacity * this.width)
    this.#id = environment.id
    this.#capacity = capacity
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(2 * capacity)))
  }

  /** The state of the observation that starts at `from`, or −1 if it is new. */
  find(values: Float32Array, from = 0): number {
    return this.#slots[this.#slotOf(values, from)] - 1
  }

  /** Like `find`, but adds a new observation. @throws {ConfigError} if its values are not small integers, or there are too many */
  stateOf(values: Float32Array, from = 0): number {
    const slot = this.#slotOf(values, from)
    if (this.#slots[slot] === 0) this.#slots[slot] = this.#add(values, from) + 1
    return this.#slots[slot] - 1
  }

  stateAfter(_state: number, _action: number, observation: Float32Array): number {
    return this.stateOf(observation)
  }

  #slotOf(values: Float32Array, from: number): number {
    const { width, observations } = this
    const slots = this.#slots
    let hash = 0
    for (let i = 0; i < width; i++) if (values[from + i] !== 0) hash = Math.imul(hash ^ ((i << 8) + values[from + i]), 0x9e3779b1) >>> 3
    for (let slot = (hash >>> 8) & (slots.length - 1); ; slot = (slot + 1) & (slots.length - 1)) {
      if (slots[slot] === 0) return slot
      const first = (slots[slot] - 1) * width
      let same = 0
      while (same < width && observations[first + same] === values[from + same]) same++
      if (same === width) return slot
    }
  }

  #add(values: Float32Array, from: number): number {
    const fail = (problem: string): never => {
      throw new ConfigError(`${this.#id}: ${problem} (use a system with a network, such as rl-mappo)`)
    }
    if (this.count === this.#capacity) fail(`too many different observations for a table — expected at most ${this.#capacity}`)
    for (let i = 0; i < this.width; i++) {
      const value = values[from + i]
      if (!Number.isInteger(value) || Math.abs(value) > largest)
        fail(`a table cannot store an observation — expected integers from −${largest} to ${largest}, got ${value}`)
      this.observations[this.count * this.width + i] = value
    }
    return this.count++
  }
}
