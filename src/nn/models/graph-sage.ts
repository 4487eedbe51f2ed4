import { kinds, requireOptions, required } from '../../base/option-checks.ts'
import { add, dense, dropout, relu, rows } from '../layers/index.ts'
import { edgeList, neighbours } from '../layers/neighbours.ts'
import { model, type Model } from '../model.ts'
import { init } from '../parameter.ts'
import type { Tensor } from '../trace.ts'
import { type GraphInputs, type GraphOptions, nodeOptions } from './gcn.ts'

/** Options of {@link graphSage}. */
export interface GraphSageOptions extends GraphOptions {
  /** Sizes of the hidden layers (default: [64]). */
  readonly hidden?: readonly number[]
  /** Dropout rate for the input of every layer (default: 0.5). */
  readonly dropout?: number
}

/**
 * GraphSAGE with the mean aggregator. Each layer computes relu(W·[h ; mean of the neighbours' h] + b), and the last one omits the ReLU. One
 * sample is the whole graph, and the output is the logits of every node, `[batch*nodes, classes]`.
 * Unlike the paper, it uses all neighbours instead of a sample, and does not normalise hidden vectors to length 1. The two halves of W
 * (`<layer>.self`, `<layer>.mean`) are applied separately, so that the mean is computed on the layer's outputs instead of its inputs.
 * @see Hamilton, Ying, Leskovec, Inductive representation learning on large graphs, NeurIPS 2017, algorithm 1
 */
export function graphSage(options: GraphSageOptions): Model<GraphInputs> {
  requireOptions('graphSage', options, { ...nodeOptions, edges: required(edgeList), hidden: kinds.array, dropout: kinds.notNegative })
  const { edges, nodes, features, classes, hidden = [64], dropout: rate = 0.5 } = options
  const glorot = { init: init.glorotUniform() }
  return model('graph-sage', { nodes: [nodes, features] }, ({ nodes: x }) => {
    const layer = (input: Tensor, units: number, name: string): Tensor => {
      const read = rate === 0 ? input : dropout(input, rate, { name: `${name}.dropout` })
      const own = dense(read, units, { name: `${name}.self`, ...glorot })
      const others = dense(read, units, { name: `${name}.mean`, bias: false, ...glorot })
      return add(own, neighbours(others, edges, { name: `${name}.neighbours`, weights: 'mean' }), { name })
    }
    const last = hidden.reduce((h, units, i) => relu(layer(h, units, `s${i + 1}`)), x)
    return rows(layer(last, classes, 'out'))
  })
}
