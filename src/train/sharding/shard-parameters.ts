import { edgePrefix, type Graph, gradientPrefix, parameterPrefix } from '../../graph/graph.ts'
import { cut } from '../../graph/transforms/cut.ts'
import { extentOf } from './parameter-shard.ts'
import type { BuildContext } from '../program/parts.ts'
import type { Instruction } from '../program/program.ts'
import type { SharedStep } from './tensor-parallel.ts'
import { unitStarts } from './unit-starts.ts'
import { upTo } from '../../up-to.ts'

/** Parameters with fewer elements stay whole on every rank: their parts would cost more than they spare. */
const leastElements = 256

/** Who has parts: all ranks. */
const owners = 'owners'

/** What is not dealt out, and the loss. */
export const wholeBucket = 1

/** A parameter that is dealt out: ranks have equal parts of its first dim, the last what is left. */
interface Sharded {
  readonly name: string
  readonly size: number
  readonly lengths: readonly number[]
}

/**
 * Deals every large parameter out over all ranks, with its gradient and its state of the optimiser. The step is cut into units of neighbouring layers; the parameters of a
 * unit are gathered for its way forward and again for its way back, all into the same places, so that a rank never has more than one unit whole.
 *
 *   unit u:   w ← gather wᵣ;   forward
 *             w ← gather wᵣ;   backward;   gᵣ ← Σ g over the ranks
 */
export function shardParameters({ graph: given, model, worldSize, backwardOrder }: BuildContext): SharedStep {
  const graph = given as Graph
  const sharded = new Map<string, Sharded>()
  for (const { name, shape, update = 'optimizer' } of model!.parameters) {
    const [rows = 1, ...others] = shape
    const width = others.reduce((product, extent) => product * extent, 1)
    if (update !== 'optimizer' || rows * width < leastElements || rows < worldSize) continue
    const lengths = Array.from({ length: worldSize }, (_, rank) => width * extentOf(rows, { part: rank, of: worldSize }))
    sharded.set(name, { name, size: rows * width, lengths })
  }
  const { segments } = cut(graph, unitStarts(graph, new Map([...sharded].map(([name, { size }]) => [name, size]))))
  const units = segments.map((segment) => withWholeParameters(segment.graph, sharded))
  return {
    pieces: Object.fromEntries(units.map(({ piece }, n) => [`unit ${n}`, piece])),
    buckets: [[...sharded.keys()], backwardOrder.filter((name) => !sharded.has(name))],
    groups: { [owners]: [upTo(worldSize)] },
    splits: Object.fromEntries([...sharded.keys()].map((name) => [name, { dim: 0, over: owners }])),
    step: units.flatMap(({ read, learned }, n): Instruction[] => [
      // The last unit goes back at once: what it read is still there.
      ...(isSame(read, units[n - 1]?.read) ? [] : read).map(
        ({ name: parameter, lengths }, i) =>
          ({ do: 'allGather', from: 'parameters', parameter, into: weightAt(i), lengths, over: owners }) as const,
      ),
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

/** Places that units share, each as large as the largest parameter that comes there. */
const weightAt = (i: number): string => `${edgePrefix}weight ${i}`
const errorAt = (i: number): string => `${edgePrefix}gradient ${i}`

/** A piece that reads dealt parameters, and writes their gradients, in the places that units share: the largest first. */
function withWholeParameters(graph: Graph, sharded: ReadonlyMap<string, Sharded>) {
  const among = (prefix: string, values: readonly { readonly name: string }[]): Sharded[] =>
    values
      .flatMap(({ name }) => (name.startsWith(prefix) ? (sharded.get(name.slice(prefix.length)) ?? []) : []))
      .sort((a, b) => b.size - a.size)
  const read = among(parameterPrefix, graph.inputs)
  const learned = among(gradientPrefix, graph.outputs)
  const places = new Map([
    ...read.map(({ name }, i) => [parameterPrefix + name, weightAt(i)] as const),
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
  return { piece, read, learned }
}
