/**
 * Spatial parallelism: each rank holds a slab of every image. The step is cut into subgraphs, between which neighbours exchange the borders
 * of their slabs.
 */
import { ConfigError } from '../../base/errors.ts'
import { GraphBuilder } from '../../nn/graph/builder.ts'
import type { Graph, GraphInput } from '../../nn/graph/graph.ts'
import { atExchanges } from '../../nn/graph/transforms/exchanges.ts'
import { withSlabStatistics } from '../../nn/graph/transforms/slab-statistics.ts'
import { onSlabs, slabDim, slabInput } from '../../nn/graph/transforms/slabs.ts'
import type { Model } from '../../nn/model.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import { upTo } from '../../base/up-to.ts'
import { type BuildContext, ownAllReduce } from '../program/parts.ts'
import { type Instruction, on } from '../program/program.ts'
import { amongRanks, neighbours, type SharedStep } from './tensor-parallel.ts'

/**
 * The step for groups of `ranks` consecutive ranks that share their images. Each rank's loss and gradients are its part of a sum over all
 * ranks.
 * @throws {ConfigError} if the model has no convolution that can be split in this way
 */
export function splitImages({ model, loss = 'cross-entropy', worldSize, reproducible }: BuildContext, ranks: number): SharedStep {
  const { name, graph, parameters, inputs } = model as Model
  const image = graph.inputs.find((input) => input.name === Object.keys(inputs)[0]) as GraphInput
  const extent = image.shape.length > 3 ? Number(image.shape[slabDim]) : 0
  const slabs = extent > 0 && extent % ranks === 0 ? onSlabs(graph, image.name, ranks) : undefined
  if (!slabs?.convolutions)
    throw new ConfigError(
      `slabs: ${name} has no convolution that ${ranks} workers can share in space — expected images with a multiple of ${ranks} rows (planes, in 3-D), and padding that keeps this size or divides it by the stride`,
    )
  const training = trainingGraph({ name, graph: slabs.graph, parameters }, loss)
  const { graphs, exchanges } = atExchanges(withSlabStatistics(sharedLoss(training, ranks), slabs.parts, ranks))
  const over = 'image'
  const pieces = Object.fromEntries(graphs.map((piece, n) => [`piece ${n}`, piece]))
  const cuts = Object.fromEntries(upTo(ranks).map((part) => [`slab ${part}`, slabOf(image, part, ranks)]))
  const groups = neighbours(worldSize, ranks)
  return {
    pieces: { ...cuts, ...pieces },
    splits: Object.fromEntries([...slabs.masks].map(([mask, dim]) => [mask, { dim, over }])),
    groups: { [over]: groups },
    step: [
      ...upTo(ranks).map((part) =>
        on(
          groups.map((group) => group[part] as number),
          { do: 'run', piece: `slab ${part}` },
        ),
      ),
      ...graphs.flatMap((_, n): Instruction[] => [
        { do: 'run', piece: `piece ${n}` },
        ...(exchanges[n] ?? []).map((exchange, k, all) => ({
          ...amongRanks(exchange, over, ownAllReduce(reproducible)),
          ...(exchange.do === 'shift' && all[k + 1]?.do === 'shift' && { withNext: true }),
        })),
      ]),
    ],
  }
}

/** A rank's slab of the images of a batch. */
function slabOf({ name, shape, dtype }: GraphInput, part: number, ranks: number): Graph {
  const builder = new GraphBuilder()
  const planes = (shape[slabDim] as number) / ranks
  const slab = { dim: slabDim, start: part * planes, end: (part + 1) * planes }
  builder.output(slabInput, builder.add('slice', [builder.input(name, shape, dtype)], slab))
  return builder.build()
}

/** All ranks that share an image compute the same loss. So each divides it, and thereby its gradients, by their number. */
function sharedLoss(graph: Graph, ranks: number): Graph {
  const id = `#${1 + Math.max(...graph.nodes.map((node) => Number(node.id.slice(1))))}`
  const divisor = { id, op: 'scale', inputs: ['divisor'], attrs: { factor: ranks }, shape: [], dtype: 'float32' } as const
  const nodes = graph.nodes.map((node) => ({ ...node, inputs: node.inputs.map((each) => (each === 'divisor' ? id : each)) }))
  return { ...graph, nodes: [divisor, ...nodes] }
}
