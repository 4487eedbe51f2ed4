import { type Kind, kinds, requireOptions, required } from '../../base/option-checks.ts'
import { elementCount } from '../graph/graph.ts'
import { dense, dropout, embedding, flatten, mean, relu, reshape } from '../layers/index.ts'
import { model, type Model } from '../model.ts'
import { init } from '../parameter.ts'
import { type NodeOptions, nodeOptions } from './gcn.ts'

/** Options of {@link sampledGcn}. */
export interface SampledGcnOptions extends NodeOptions {
  /** Number of neighbours that are sampled per node at each hop. The model has one layer per hop. */
  readonly fanOut: readonly number[]
  /** Size of the hidden layers (default: 64). */
  readonly hidden?: number
  /** Dropout rate for the hidden layers (default: 0.5). */
  readonly dropout?: number
}

/** Input of {@link sampledGcn}: `tree`, the ids of the sampled nodes. Along each dimension, the first entry is the node itself. */
export type TreeInputs = { readonly tree: { readonly shape: readonly number[]; readonly dtype: 'int32' } }

const counts: Kind = {
  expected: 'the number of neighbours to sample at each hop, such as [10, 10]',
  fits: (value) => Array.isArray(value) && value.length > 0 && value.every((each) => kinds.count.fits(each)),
}

/**
 * Graph convolutional network on randomly sampled neighbourhoods. Each layer computes relu(W·mean + b) over a node and its sampled
 * neighbours, and the last one omits the ReLU. The output is the logits of the root nodes, `[batch, classes]`. The node features are the
 * table `nodes.weight`. Set its values and freeze it; otherwise it is initialised randomly and learned.
 *
 * @example
 * ```ts
 * const papers = await data.load('cora-drawn')
 * const [nodes, features] = papers.table!.shape
 * const network = nn.sampledGcn({ nodes, features, classes: 7, fanOut: [10, 10] })
 * const model = new TrainedModel(network, { 'nodes.weight': papers.table!.values }).freeze('nodes.weight')
 * ```
 * @see Hamilton, Ying, Leskovec, Inductive representation learning on large graphs, NeurIPS 2017, section 3.3, GCN aggregator
 */
export function sampledGcn(options: SampledGcnOptions): Model<TreeInputs> {
  requireOptions('sampledGcn', options, { ...nodeOptions, fanOut: required(counts), hidden: kinds.count, dropout: kinds.notNegative })
  const { nodes, features, classes, fanOut, hidden = 64, dropout: rate = 0.5 } = options
  const shape = fanOut.map((count) => count + 1)
  return model('sampled-gcn', { tree: { shape, dtype: 'int32' } }, ({ tree }) => {
    let h = embedding(tree, nodes, features, { name: 'nodes' })
    for (let left = shape.length; left > 0; left--) {
      const [own, isLast] = [`c${shape.length - left + 1}`, left === 1]
      const near = mean(h, [left], { name: `${own}.mean` })
      const units = isLast ? classes : hidden
      const others = shape.slice(0, left - 1)
      const rows = reshape(near, [elementCount(others), near.shape.at(-1) as number])
      const product = dense(rows, units, { name: own, init: init.glorotUniform() })
      h = isLast ? flatten(product) : reshape(relu(product), [...others, units])
      if (!isLast && rate > 0) h = dropout(h, rate, { name: `${own}.dropout` })
    }
    return h
  })
}
