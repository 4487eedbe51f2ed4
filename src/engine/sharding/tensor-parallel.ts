/**
 * Tensor parallelism: the layers of a model are split over ranks. The step is cut into subgraphs, between which the ranks sum or gather
 * their results.
 */
import { ConfigError } from '../../base/errors.ts'
import type { AllReduceAlgorithm } from '../../fabric/communicator.ts'
import { GraphBuilder, type Value } from '../../nn/graph/builder.ts'
import { dependents } from '../../nn/graph/grad.ts'
import { gradientPrefix, type Node, parameterPrefix, type Shape, type TensorType, valueTypes } from '../../nn/graph/graph.ts'
import { atExchanges, type Exchange } from '../../nn/graph/transforms/exchanges.ts'
import { joinParts } from '../../nn/graph/transforms/join-parts.ts'
import { planSplit, type SplitPlan } from '../../nn/graph/transforms/split-layers.ts'
import { Model } from '../../nn/model.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import { applyUpdate, type BuildContext, ownAllReduce, trainingProgram } from '../program/parts.ts'
import { type Instruction, on, type Program } from '../program/program.ts'
import { upTo } from '../../base/up-to.ts'

/** A step that several ranks compute together, and the declarations that its Program needs. */
export interface SharedStep extends Pick<Program, 'pieces' | 'splits' | 'groups' | 'buckets'> {
  readonly step: readonly Instruction[]
  /** The bucket whose gradients cover only a rank's own rows and still need an all-reduce, if there is one. */
  readonly ownRowsBucket?: number
}

/** How a model is split. */
export interface SplitOptions {
  /** The number of consecutive ranks that share one replica (default: all ranks). */
  readonly ranks?: number
  /**
   * `by channels` splits convolutions like dense layers. `by rows` splits only dense layers, and the layers before them are data-parallel.
   */
  readonly convolutions?: 'by channels' | 'by rows'
  /** `by columns` splits only the tables and the layers that read them, and the later layers are data-parallel (default: `whole`). */
  readonly tables?: 'whole' | 'by columns'
  /** `sums` all-reduces after every second layer (default). `parts` gathers the input of each layer that needs all of it. */
  readonly exchange?: 'sums' | 'parts'
}

/** Splits every suitable pair of layers over the ranks. @throws {ConfigError} if there is none */
export function splitLayers(
  context: BuildContext,
  { ranks = context.worldSize, convolutions = 'by channels', tables = 'whole', exchange = 'sums' }: SplitOptions = {},
): SharedStep {
  const { model, loss = 'cross-entropy', worldSize, reproducible, backwardOrder } = context
  const [over, algorithm] = ['layer', ownAllReduce(reproducible)]
  const whole = model as Model
  const byRows = convolutions === 'by rows'
  const byColumns = tables === 'by columns'
  const plan = planSplit(whole.graph, ranks, {
    kinds: byRows ? ['matmul'] : ['matmul', 'conv'],
    gathers: exchange === 'parts',
    begins: byColumns ? 'tables' : 'products',
  })
  if (plan.layers.size === 0) {
    if (byColumns)
      throw new ConfigError(
        `layers: ${whole.name} has no table that workers can share — expected an embedding whose columns are a multiple of ${ranks} (pad it with zeros), followed by a dense layer (find another system with: tutti plan)`,
      )
    throw new ConfigError(
      `layers: ${whole.name} has no two ${byRows ? 'dense ' : ''}layers in a row that workers can share — expected ${byRows ? 'such' : 'dense layers or convolutions'}, the first with a multiple of ${ranks} units`,
    )
  }
  const part = partOf(whole, plan, ranks, { byRows, sums: byColumns ? 'scatterRows' : 'sumOfRanks' })
  const { graphs, exchanges, onOwnRows } = atExchanges(trainingGraph(part, loss))
  const run = (n: number): Instruction[] => {
    const piece = { do: 'run', piece: `piece ${n}` } as const
    return onOwnRows.has(n) ? upTo(worldSize).map((rank) => on(rank, { ...piece, part: rank % ranks, of: ranks })) : [piece]
  }
  const ofOwnRows = [...onOwnRows].flatMap((n) => graphs[n]?.outputs.map(({ name }) => name) ?? [])
  const isOfOwnRows = (name: string): boolean => ofOwnRows.includes(gradientPrefix + name)
  return {
    pieces: Object.fromEntries(graphs.map((piece, n) => [`piece ${n}`, piece])),
    splits: Object.fromEntries([...plan.parameters].map(([name, dim]) => [name.replace(parameterPrefix, ''), { dim, over }])),
    groups: { [over]: neighbours(worldSize, ranks) },
    // The loss is summed with the last bucket, so that bucket is data-parallel exactly if the loss is.
    ...(byRows
      ? { buckets: [backwardOrder.filter(isOfOwnRows), backwardOrder.filter((name) => !isOfOwnRows(name))], ownRowsBucket: 0 }
      : {}),
    ...(byColumns
      ? { buckets: [backwardOrder.filter((name) => !isOfOwnRows(name)), backwardOrder.filter(isOfOwnRows)], ownRowsBucket: 1 }
      : {}),
    step: graphs.flatMap((_, n): Instruction[] => [
      ...run(n),
      ...(exchanges[n] ?? []).map((exchange) => amongRanks(exchange, over, algorithm)),
    ]),
  }
}

/** Splits the world into groups of `ranks` consecutive ranks. */
export function neighbours(worldSize: number, ranks: number): number[][] {
  return upTo(worldSize / ranks).map((group) => upTo(ranks).map((rank) => group * ranks + rank))
}

/** The instruction for an exchange between two subgraphs within a group. */
export function amongRanks(exchange: Exchange, over: string, algorithm: AllReduceAlgorithm): Instruction {
  return exchange.do === 'allReduce' ? { ...exchange, over, algorithm } : { ...exchange, over }
}

/** A Program in which all ranks read the same rows and split the layers. */
export function sharedLayersProgram(context: BuildContext, options?: SplitOptions): Program {
  const { step, ownRowsBucket: bucket, ...spread } = splitLayers(context, options)
  const algorithm = ownAllReduce(context.reproducible)
  return trainingProgram(
    context,
    { evaluates: 'replica', learns: 'serial', ...spread },
    { do: 'batch', part: 0, of: 1 },
    ...step,
    ...(bucket === undefined ? [] : [{ do: 'allReduce', buffer: 'gradients', bucket, algorithm } as const]),
    { do: 'agree', by: 'exchange' },
    ...applyUpdate(),
  )
}

/** The model of one rank: the same graph on shards of the parameters, with nodes for the exchanges. */
function partOf(
  { name, inputs, graph, parameters }: Model,
  { layers, values, parameters: cut }: SplitPlan,
  ranks: number,
  { byRows, sums }: { readonly byRows: boolean; readonly sums: 'sumOfRanks' | 'scatterRows' },
): Model {
  const part = (shape: Shape, dim: number | undefined): Shape => shape.map((extent, d) => (d === dim ? (extent as number) / ranks : extent))
  const builder = new GraphBuilder()
  const made = new Map<string, Value>()
  for (const input of graph.inputs) made.set(input.name, builder.input(input.name, part(input.shape, cut.get(input.name)), input.dtype))
  /** An input of several layers is one shared value, so that its gradients need only one all-reduce. */
  const shared = new Map<string, Value>()
  const sourceOf = new Map(
    graph.nodes.flatMap(({ id, op, inputs: [x], shape }) => (op === 'reshape' ? [[id, `${x} ${shape.join()}`]] : [])),
  )
  const types = valueTypes(graph)
  const roots = parameters.flatMap((spec) => (spec.update === 'nothing' ? [] : parameterPrefix + spec.name))
  const trained = dependents(graph.nodes, new Set(roots))
  const attrsOf = (node: Node): object => {
    if (node.op === 'reshape' || node.op === 'broadcastTo') return { shape: part(node.attrs.shape, values.get(node.id)) }
    return node.op === 'conv' && values.has(node.id) ? { ...node.attrs, groups: node.attrs.groups / ranks } : node.attrs
  }
  const before = graph.nodes.slice(0, byRows ? graph.nodes.findIndex(({ id }) => layers.has(id)) : 0)
  // If no trainable layer comes before the split ones, every rank simply reads all rows.
  const learns = before.some(({ inputs }) => inputs.some((id) => id.startsWith(parameterPrefix)))
  const ofOwnRows = new Set(learns ? before.map(({ id }) => id) : [])
  const isOwnProduct = ({ id, op, layer }: Node, sum: Node): boolean =>
    learns && op === 'matmul' && id === sum.inputs[0] && layer === sum.layer
  for (const node of graph.nodes) {
    const operands = node.inputs.map((id) => made.get(id) as Value)
    const [x, weight, bias] = operands as [Value, Value, Value?]
    const add = (op: typeof node.op, of: readonly Value[], attrs: object = {}): Value => builder.add(op, of, attrs as never, node.layer)
    const role = layers.get(node.id)
    if (role === 'outputs') {
      const [id] = node.inputs as [string]
      const source = sourceOf.get(id) ?? id
      const own =
        shared.get(source) ??
        (values.has(id)
          ? joinParts(builder, x, 1, ranks, (types.get(id) as TensorType).shape)
          : add(ofOwnRows.has(id) ? 'gatherRows' : 'sharedByRanks', [x]))
      shared.set(source, own)
      made.set(node.id, add(node.op, [own, ...operands.slice(1)], node.attrs))
    } else if (role === 'inputs') {
      const sum = add(sums, [add(node.op, [x, weight], node.attrs)])
      // The bias belongs to the sum, not to each of its parts.
      const aligned =
        bias && node.shape.length > 2 ? add('reshape', [bias], { shape: [...bias.shape, ...node.shape.slice(2).map(() => 1)] }) : bias
      made.set(node.id, aligned === undefined ? sum : add('add', [sum, aligned]))
    } else if (node.op === 'add' && !ofOwnRows.has(node.id) && before.some((each) => isOwnProduct(each, node))) {
      // The first split layer is an adapter, whose frozen product ran on own rows. The gradient of a gather is summed over the ranks, so
      // each rank contributes its share of the gathered rows.
      const share = add('scale', [add('gatherRows', [x])], { factor: 1 / ranks })
      made.set(node.id, add('add', [add('sumOfRanks', [share]), weight]))
    } else {
      // Each rank has only a term of the gradient of a whole operand, such as a gain that all heads share. A collective cannot write an
      // output, so the sum passes through a reshape.
      const isShared = (id: string): boolean => values.has(node.id) && trained.has(id) && !values.has(id) && !cut.has(id)
      const share = (value: Value): Value => add('sharedByRanks', [add('reshape', [value], { shape: value.shape })])
      const read = operands.map((value, at) => (isShared(node.inputs[at]!) ? share(value) : value))
      made.set(node.id, add(node.op, read, attrsOf(node)))
    }
  }
  for (const output of graph.outputs) builder.output(output.name, made.get(output.value) as Value)
  const own = parameters.map((spec) => ({ ...spec, shape: part(spec.shape, cut.get(parameterPrefix + spec.name)) as number[] }))
  return new Model({ name, inputs, graph: builder.build(), parameters: own })
}
