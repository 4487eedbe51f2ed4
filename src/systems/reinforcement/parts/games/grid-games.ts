/** Games for a team of two on a grid. The actions are 0: stay, 1: up, 2: down, 3: left and 4: right. */
import type { Figure, GameSpec } from '../environment.ts'
import { Simulation } from '../environments/simulation.ts'
import { markPlayers, playerColors } from './players.ts'

/** An episode is truncated after this many steps. */
const timeLimit = 50

/** The change of the row and of the column for each action. Action 5 loads the food of `games/forage`. */
const [down, right] = [
  [0, -1, 1, 0, 0, 0],
  [0, 0, 0, -1, 1, 0],
]
const load = 5

/** The free cells of a map, numbered row by row. `#` is a wall. */
class Grid {
  readonly rows: readonly number[]
  readonly columns: readonly number[]
  /** The cell that each action leads to from each cell. A move into a wall or off the map stays in place. */
  readonly #targets: readonly number[]
  readonly #map: readonly string[]

  constructor(map: readonly string[]) {
    const free = map.flatMap((line, row) => line.split('').flatMap((mark, column) => (mark === '#' ? [] : [{ row, column }])))
    this.#map = map
    this.rows = free.map(({ row }) => row)
    this.columns = free.map(({ column }) => column)
    this.#targets = free.flatMap(({ row, column }, cell) =>
      down.map((_, action) => {
        const target = free.findIndex((other) => other.row === row + down[action] && other.column === column + right[action])
        return target < 0 ? cell : target
      }),
    )
  }

  /** Moves both players at once. Both stay if they would meet in one cell, or pass through each other. @param blocked - A cell that is occupied */
  move(cells: Float64Array, actions: Float32Array, blocked = -1): void {
    let first = this.#targets[cells[0] * down.length + actions[0]]
    let second = this.#targets[cells[1] * down.length + actions[1]]
    if (first === blocked) first = cells[0]
    if (second === blocked) second = cells[1]
    if (first === second || (first === cells[1] && second === cells[0])) return
    cells[0] = first
    cells[1] = second
  }

  /** Draws the floor, the marked cells and the players. */
  draw(cells: Float64Array, marks: readonly { readonly cell: number; readonly color: string }[]): Figure[] {
    const size = 1 / this.#map[0].length
    const top = (1 - size * this.#map.length) / 2
    const centre = (cell: number) => ({ x: (this.columns[cell] + 0.5) * size, y: top + (this.rows[cell] + 0.5) * size })
    const square = (cell: number, color: string, side: number): Figure => {
      const { x, y } = centre(cell)
      return { kind: 'rect', x: x - side / 2, y: y - side / 2, width: side, height: side, color }
    }
    return [
      ...this.rows.map((_, cell) => square(cell, '#d9dce3', 0.94 * size)),
      ...marks.map(({ cell, color }) => square(cell, color, 0.35 * size)),
      ...playerColors.map((color, player): Figure => ({ kind: 'circle', ...centre(cells[player]), radius: 0.35 * size, color })),
    ]
  }
}

const corridor = new Grid(['..###..', '.......', '..###..'])
const corridorCells = corridor.rows.length
/** The two ends of the middle row. */
const [leftEnd, rightEnd] = [4, 10]
/** A player sees the other if they are at most this many rows and columns apart. */
const view = 2

/** The state is the cell of each player. */
class Swap extends Simulation<Float32Array> {
  protected start(): void {
    this.state[0] = leftEnd
    this.state[1] = rightEnd
  }

  protected advance(actions: Float32Array): number {
    const cells = this.state
    corridor.move(cells, actions)
    this.terminated = cells[0] === rightEnd && cells[1] === leftEnd
    return -1
  }

  draw(): readonly Figure[] {
    const goals = [rightEnd, leftEnd].map((cell, player) => ({ cell, color: playerColors[player] }))
    return corridor.draw(this.state, goals)
  }

  protected observe(into: Float32Array): void {
    const cells = this.state
    // The map has three rows, so only the columns can be too far apart.
    const isNear = Math.abs(corridor.columns[cells[0]] - corridor.columns[cells[1]]) <= view
    markPlayers(into, 2)
    for (let player = 0, at = 0; player < 2; player++, at += into.length / 2) {
      into[at + cells[player]] = 1
      if (isNear) into[at + corridorCells + cells[1 - player]] = 1
    }
  }
}

/**
 * Two players start at the ends of a narrow corridor, and must swap places. Each step costs 1, and the shortest solution has 11 steps.
 * A player observes its own cell, and the other's cell if it is near.
 */
export const swap: GameSpec = {
  id: 'games/swap',
  title: 'two players swap places through a corridor, so one must wait',
  players: 2,
  observation: [2 * corridorCells + 2],
  actions: 5,
  solvedAt: -13,
  make: (random) => new Swap(random, { numbers: 2, timeLimit }),
}

const side = 5
const field = new Grid(Array.from({ length: side }, () => '.'.repeat(side)))
const fieldCells = side * side
const food = 2

/** The state is the cell of each player, and the cell of the food. */
class Forage extends Simulation<Float32Array> {
  protected start(): void {
    const { state: cells, random } = this
    cells[food] = (1 + random.integer(side - 2)) * side + 1 + random.integer(side - 2)
    do {
      cells[0] = random.integer(fieldCells)
      cells[1] = random.integer(fieldCells)
    } while (cells[0] === cells[1] || cells[0] === cells[food] || cells[1] === cells[food])
  }

  protected advance(actions: Float32Array): number {
    field.move(this.state, actions, this.state[food])
    this.terminated = actions[0] === load && actions[1] === load && this.#isAtFood(0) && this.#isAtFood(1)
    return this.terminated ? 1 : 0
  }

  draw(): readonly Figure[] {
    return field.draw(this.state, [{ cell: this.state[food], color: this.terminated ? '#d9dce3' : '#3ca951' }])
  }

  #isAtFood(player: number): boolean {
    const { rows, columns } = field
    const cell = this.state[player]
    return Math.abs(rows[cell] - rows[this.state[food]]) + Math.abs(columns[cell] - columns[this.state[food]]) === 1
  }

  protected observe(into: Float32Array): void {
    markPlayers(into, 2)
    for (let player = 0, at = 0; player < 2; player++, at += into.length / 2) {
      into[at + this.state[player]] = 1
      into[at + fieldCells + this.state[1 - player]] = 1
      into[at + 2 * fieldCells + this.state[food]] = 1
    }
  }
}

/**
 * Two players earn 1 if both stand next to the food and load it in the same step (after the level-based foraging of Albrecht and
 * Ramamoorthy 2013). A player observes its own cell, the other's cell and the cell of the food.
 */
export const forage: GameSpec = {
  id: 'games/forage',
  title: 'two players walk to the food, and must load it together',
  players: 2,
  observation: [3 * fieldCells + 2],
  actions: 6,
  solvedAt: 0.95,
  make: (random) => new Forage(random, { numbers: 3, timeLimit }),
}
