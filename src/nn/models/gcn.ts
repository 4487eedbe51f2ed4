import { kinds, requireOptions, required } from '../../base/option-checks.ts'
import { dense, dropout, parameter, relu, rows } from '../layers/index.ts'
import { type Edges, edgeList, neighbours } from '../layers/neighbours.ts'
import { model, type Model } from '../model.ts'
import { init } from '../parameter.ts'
import type { Tensor } from '../trace.ts'

/** The numbers of nodes, features and classes of a graph network. */
export interface NodeOptions {
  readonly nodes: number
  /** Number of features per node. */
  readonly features: number
  readonly classes: number
}

/** The checks for {@link NodeOptions}. */
export const nodeOptions = { nodes: required(kinds.count), features: required(kinds.count), classes: required(kinds.count) }

/** The graph on which a network operates. */
export interface GraphOptions extends NodeOptions {
  /** Pairs of connected nodes, with each edge listed once. */
  readonly edges: Edges
}

/** Options of {@link gcn}. */
export interface GcnOptions extends GraphOptions {
  /** Size of the hidden layer (default: 16). */
  readonly hidden?: number
  /** Dropout rate for the features and the hidden layer (default: 0.5). */
  readonly dropout?: number
}

/** Input of a model that reads a whole graph: `nodes`, `[batch, nodes, features]`. */
export type GraphInputs = { readonly nodes: readonly number[] }

/**
 * Two-layer graph convolutional network without biases: Â·relu(Â·X·W₁)·W₂ with Â = D̃^(−½)·(A + 1)·D̃^(−½). One sample is the whole graph,
 * and the output is the logits of every node, `[batch*nodes, classes]`. It has 23,040 parameters on Cora. As in the paper, weight decay
 * applies only to the first layer.
 * @see Kipf, Welling, Semi-supervised classification with graph convolutional networks, ICLR 2017
 */
export function gcn(options: GcnOptions): Model<GraphInputs> {
  requireOptions('gcn', options, { ...nodeOptions, hidden: kinds.count, edges: required(edgeList), dropout: kinds.notNegative })
  const { edges, nodes, features, classes, hidden = 16, dropout: rate = 0.5 } = options
  const glorot = { init: init.glorotUniform() }
  return model('gcn', { nodes: [nodes, features] }, ({ nodes: x }) => {
    const masked = (value: Tensor, name: string): Tensor => (rate === 0 ? value : dropout(value, rate, { name }))
    let h = dense(masked(x, 'features.dropout'), hidden, { name: 'c1', bias: false, ...glorot })
    h = relu(neighbours(h, edges, { name: 'n1' }))
    const weight = parameter(h, 'c2.weight', [classes, hidden], { ...glorot, decay: false })
    h = dense(masked(h, 'hidden.dropout'), classes, { name: 'c2', bias: false, weight })
    return rows(neighbours(h, edges, { name: 'n2' }))
  })
}
