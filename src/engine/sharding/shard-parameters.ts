import { edgePrefix, elementCount, gradientPrefix, type Graph, parameterPrefix } from '../../nn/graph/graph.ts'
import { cut } from '../../nn/graph/transforms/cut.ts'
import { extentOf } from './parameter-shard.ts'
import type { BuildContext } from '../program/parts.ts'
import type { Instruction } from '../program/program.ts'
import type { SharedStep } from './tensor-parallel.ts'
import { unitStarts } from './unit-starts.ts'
import { upTo } from '../../base/up-to.ts'
import { rederiveWeights } from './rederive-weights.ts'

/** Smaller parameters stay whole on every rank, because sharding them would cost more than it saves. */
const leastElements = 256

/** Frozen parameters are sharded if together they have this many elements (4 MiB). So is one with fewer rows than there are ranks. */
const manyElements = 2 ** 20

/** The name of the grouping that contains all ranks. */
const owners = 'owners'

/** The bucket of the parameters that are not sharded, and of the loss. */
export const wholeBucket = 1

/** A parameter that is sharded along its first dimension. The last rank's part may be smaller. */
interface Sharded {
  readonly name: string
  readonly size: number
  readonly lengths: readonly number[]
}

/** A subgraph, and the sharded parameters that it reads and whose gradients it writes. */
interface Unit {
  readonly piece: Graph
  readonly read: readonly Sharded[]
  readonly learned: readonly Sharded[]
  /** The set of buffers that has its parameters. */
  readonly set: number
  /** The unit before it has read the same parameters, as the last forward pass does for the first backward pass. */
  readonly isThere: boolean
}

/**
 * Shards every large parameter over all ranks, with its gradient and its optimiser state. The step is cut into units of neighbouring
 * layers. A unit's parameters are gathered for its forward pass and again for its backward pass. All units share the same buffers, so a
 * rank never holds more than one whole unit. On GPUs, two sets of buffers take turns, so that the next unit arrives meanwhile.
 *
 *   unit u:   w ← gather wᵣ;   forward
 *             w ← gather wᵣ;   backward;   gᵣ ← Σ g over the ranks
 */
export function shardParameters({ graph: given, model, worldSize, backwardOrder, exchangesBeside }: BuildContext): SharedStep {
  const graph = given as Graph
  const sharded = new Map<string, Sharded>()
  const frozen = model!.parameters.filter(({ update }) => update === 'nothing')
  const shardsFrozen = frozen.reduce((sum, { shape }) => sum + elementCount(shape), 0) >= manyElements
  for (const { name, shape, update = 'optimizer' } of model!.parameters) {
    const [rows = 1, ...others] = shape
    const width = elementCount(others)
    if (update === 'statistic' || (update === 'nothing' && !shardsFrozen)) continue
    if (rows * width < (rows < worldSize ? manyElements : leastElements)) continue
    const lengths = Array.from({ length: worldSize }, (_, rank) => width * extentOf(rows, { part: rank, of: worldSize }))
    sharded.set(name, { name, size: rows * width, lengths })
  }
  const { segments } = cut(graph, unitStarts(graph, new Map([...sharded].map(([name, { size }]) => [name, size]))))
  const graphs = segments.map((segment) => segment.graph)
  const units: Unit[] = []
  for (const each of rederiveWeights(graph, graphs, manyElements)) {
    // Frozen layers before the first trained one have no backward pass.
    if (each.outputs.length > 0) units.push(withWholeParameters(each, sharded, units.at(-1), exchangesBeside ? 2 : 1))
  }
  const gather = (unit: Unit | undefined): Instruction[] =>
    (unit?.isThere === false ? unit.read : []).map(({ name: parameter, lengths }, i) => {
      return { do: 'allGather', from: 'parameters', parameter, into: weightAt(i, unit!.set), lengths, over: owners }
    })
  return {
    pieces: Object.fromEntries(units.map(({ piece }, n) => [`unit ${n}`, piece])),
    buckets: [
      [...sharded.keys()].filter((name) => !frozen.some((spec) => spec.name === name)),
      backwardOrder.filter((name) => !sharded.has(name)),
    ],
    groups: { [owners]: [upTo(worldSize)] },
    splits: Object.fromEntries([...sharded.keys()].map((name) => [name, { dim: 0, over: owners }])),
    step: units.flatMap(({ learned }, n): Instruction[] => [
      ...(n === 0 || !exchangesBeside ? gather(units[n]) : []),
      ...(exchangesBeside ? gather(units[n + 1]) : []),
      { do: 'run', piece: `unit ${n}` },
      ...learned.map(
        ({ name: parameter, lengths }, i) =>
          ({ do: 'reduceScatter', from: errorAt(i), into: 'gradients', parameter, lengths, over: owners }) as const,
      ),
    ]),
  }
}

const isSame = (read: readonly Sharded[], before: readonly Sharded[] = []): boolean =>
  read.length === before.length && read.every((each, i) => each === before[i])

/** The buffers that units share. Each is as large as the largest parameter that uses it. */
const weightAt = (i: number, set: number): string => `${edgePrefix}${set === 0 ? '' : 'other '}weight ${i}`
const errorAt = (i: number): string => `${edgePrefix}gradient ${i}`

/**
 * Rewrites a subgraph to read sharded parameters from the shared buffers, and to write their gradients there. The largest parameter gets
 * the first buffer.
 */
function withWholeParameters(graph: Graph, sharded: ReadonlyMap<string, Sharded>, before: Unit | undefined, numSets: number): Unit {
  const among = (prefix: string, values: readonly { readonly name: string }[]): Sharded[] =>
    values
      .flatMap(({ name }) => (name.startsWith(prefix) ? (sharded.get(name.slice(prefix.length)) ?? []) : []))
      .sort((a, b) => b.size - a.size)
  const read = among(parameterPrefix, graph.inputs)
  const learned = among(gradientPrefix, graph.outputs)
  const isThere = isSame(read, before?.read)
  const set = before === undefined ? 0 : (before.set + (isThere ? 0 : 1)) % numSets
  const places = new Map([
    ...read.map(({ name }, i) => [parameterPrefix + name, weightAt(i, set)] as const),
    ...learned.map(({ name }, i) => [gradientPrefix + name, errorAt(i)] as const),
  ])
  const placed = (name: string): string => places.get(name) ?? name
  const piece: Graph = {
    ...graph,
    inputs: graph.inputs.map((input) => ({ ...input, name: placed(input.name) })),
    nodes: graph.nodes.map((node) => ({ ...node, inputs: node.inputs.map(placed) })),
    outputs: graph.outputs.map((output) => ({ ...output, name: placed(output.name), value: placed(output.value) })),
    ...(graph.layouts && { layouts: Object.fromEntries(Object.entries(graph.layouts).map(([id, layout]) => [placed(id), layout])) }),
  }
  return { piece, read, learned, set, isThere }
}
