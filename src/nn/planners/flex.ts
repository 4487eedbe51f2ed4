import { rng as rngOf } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { NetworkLayer } from './network.ts'
import type { Cut, Machines, Planner } from './plan.ts'
import { largestGraph, type Task, TaskGraph } from './task-graph.ts'

/**
 * Splits a layer into `rows` × `units` equal parts, one per worker. The parts are assigned to consecutive ranks, starting at `first`, in
 * row-major order.
 */
export interface Configuration {
  readonly rows: number
  readonly units: number
  readonly first: number
}

const randomStarts = 3
/** The minimum number of steps of a search. */
const leastSteps = 400
/** The maximum number of tasks that a search simulates, which takes about half a second. */
const mostTasks = 3e5
/** β of the search. A change that adds a thirtieth of the best known time is accepted with probability 1/e. */
const sharpness = 30

/**
 * FlexFlow gives every layer its own configuration: how its rows and units are split, and which workers compute the parts. These are the
 * sample, parameter and operator dimensions of the paper's SOAP space; the attributes of a sample are not split. The time of a strategy is
 * simulated with a task graph. A Markov chain searches for the best strategy. It changes one layer at a time, and accepts the change with
 * probability
 *
 *   min(1, exp(β (cost(S) − cost(S*))))
 *
 * One chain starts from data parallelism, one from a single worker, and the others from random strategies. A chain ends when its best
 * strategy has not changed for half of its steps, or after `mostTasks` simulated tasks. With dozens of workers, the second limit comes much
 * sooner. The seed is fixed, so the result is deterministic.
 *
 * @see Jia, Zaharia, Aiken, Beyond data and model parallelism for deep neural networks, MLSys 2019
 */
export const flex: Planner = (layers, machines) => {
  const { workers } = machines
  const rng = rngOf(1)
  const choices = configurationsOf(workers)
  const any = (): Configuration => choices[rng.integer(choices.length)]
  const rowsOnly = layers.map(() => ({ rows: workers, units: 1, first: 0 }))

  const search = (start: readonly Configuration[]) => {
    const startCost = stepOf(layers, machines, start).run()
    let now = { strategy: start, cost: startCost }
    let best = now
    for (let step = 1, foundAt = 0, tasks = 0; step < Math.max(leastSteps, 2 * foundAt) && tasks < mostTasks; step++) {
      const strategy = now.strategy.with(rng.integer(layers.length), any())
      const graph = stepOf(layers, machines, strategy)
      const cost = graph.run()
      tasks += graph.size
      if (rng.uniform() < Math.exp((sharpness * (now.cost - cost)) / best.cost)) now = { strategy, cost }
      if (cost < best.cost) {
        best = { strategy, cost }
        foundAt = step
      }
    }
    return { ...best, startCost }
  }
  const starts = [rowsOnly, layers.map(() => ({ rows: 1, units: 1, first: 0 })), ...upTo(randomStarts).map(() => layers.map(any))]
  const chains = starts.map(search)
  const { strategy, cost } = chains.reduce((best, found) => (found.cost < best.cost ? found : best))
  return {
    layers: strategy.map(({ rows, units, first }, l) => ({
      layer: layers[l].name,
      ranks: upTo(rows * units).map((n) => first + n),
      cuts: [cut('rows', rows), cut('units', units)].filter(({ parts }) => parts > 1),
    })),
    cost,
    rowsOnlyCost: chains[0].startCost,
    unit: 'seconds',
  }
}

const cut = (along: Cut['along'], parts: number): Cut => ({ along, parts })

/**
 * All configurations of a layer. The number of parts divides the number of workers, and the parts are on consecutive ranks. Several layers
 * may use the same ranks.
 */
export function configurationsOf(workers: number): Configuration[] {
  const divisors = upTo(workers + 1).filter((parts) => workers % parts === 0)
  return divisors.flatMap((parts) =>
    divisors
      .filter((rows) => parts % rows === 0)
      .flatMap((rows) => upTo(workers / parts).map((block) => ({ rows, units: parts / rows, first: block * parts }))),
  )
}

/**
 * Builds the tasks of a training step: the forward and backward pass of every part, a message wherever a part needs data from another
 * worker, and a ring all-reduce for the gradients of parts with the same weights.
 */
export function stepOf(layers: readonly NetworkLayer[], machines: Required<Machines>, strategy: readonly Configuration[]): TaskGraph {
  const { workers, operationsPerS, bandwidthBytesPerS, latencyMs } = machines
  const graph = new TaskGraph()
  const send = (from: number, to: number, bytes: number, messages: number, after: readonly Task[]): Task =>
    graph.add(workers * (from + 1) + to, (messages * latencyMs) / 1000 + bytes / bandwidthBytesPerS, after)

  const there = upTo(layers.length)
  let [before, done]: [number, Task[]] = [0, []]
  for (const [place, l] of [...there, ...there.toReversed()].entries()) {
    const { forward, backward, weightBytes } = layers[l]
    const [own, from, earlier] = [strategy[l], strategy[before], done]
    const isForward = place < layers.length
    const bytes = between(layers, before, l) / strategy[Math.min(before, l)].units
    done = upTo(own.rows * own.units).map((part) => {
      const rank = own.first + part
      const row = Math.floor(part / own.units)
      const needed: Task[] = []
      // To compare the row ranges of both layers with integers, the batch is divided into own.rows · from.rows units.
      const [start, end] = [row * from.rows, (row + 1) * from.rows]
      for (let n = Math.floor(start / own.rows) * from.units; n < earlier.length && graph.size <= largestGraph; n++) {
        const first = Math.floor(n / from.units) * own.rows
        if (first >= end) break
        const share = (Math.min(end, first + own.rows) - Math.max(start, first)) / (own.rows * from.rows)
        const task = earlier[n]
        needed.push(task.device === rank ? task : send(task.device, rank, bytes * share, 1, [task]))
      }
      return graph.add(rank, (isForward ? forward : backward) / (own.rows * own.units) / operationsPerS, needed)
    })
    before = l
    if (isForward || own.rows === 1) continue
    for (const unit of upTo(own.units)) {
      const ring = upTo(own.rows).map((row) => done[row * own.units + unit])
      // All messages wait for this empty task, because a dependency for each pair would take quadratic time.
      const ready = [graph.add(-1, 0, ring)]
      const rounds = 2 * (own.rows - 1)
      for (const [n, { device }] of ring.entries())
        send(device, ring[(n + 1) % own.rows].device, (rounds * weightBytes) / own.units / own.rows, rounds, ready)
    }
  }
  return graph
}

/**
 * The bytes between two computations: the input of the later layer, or the scores, because the loss needs complete rows of them. The
 * gradients have the same size.
 */
function between(layers: readonly NetworkLayer[], one: number, other: number): number {
  const later = layers[Math.max(one, other)]
  return one === other ? later.outputBytes : later.inputBytes
}
