import { defineSystem } from '../define.ts'
import { allReduceOption } from './all-reduce-option.ts'
import { sumsAloneWhenCrowded, sumWhileBackward } from './sum-while-backward.ts'

/**
 * A communication thread beside each rank: as soon as backward has the gradients of a layer, they are summed over the ranks while backward goes on with the
 * layer before. Dense layers, which have most of the weights, come first, so most of what travels is hidden.
 *
 *   rank       F  B_L | B_L₋₁ | … | B₁ | join | update
 *   beside it        | Σ g_L  | …      | Σ g₁ |
 */
export const lee = defineSystem({
  id: 'lee',
  title: 'Layers summed while backward goes on',
  family: 'data-parallel',
  summary: 'BSP whose gradients are summed layer by layer beside the backward pass.',
  reference: {
    authors: 'Lee, Jha, Agrawal, Choudhary, Liao',
    title: 'Parallel Deep Convolutional Neural Network Training by Exploiting the Overlapping of Computation and Communication',
    venue: 'HiPC',
    year: 2017,
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share',
  bytesPerStep: '2n(p−1)/p, an exchange for each layer',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'vgg-a-n/cifar10', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'The next step begins when all layers are there: sums end in the order in which they began, the first layer last, so that waiting for one layer after another would gain nothing.',
    'The link of the claim is chosen, not that of the paper, so its speed-ups do not confirm the paper’s figures.',
    sumsAloneWhenCrowded,
  ],
  tuning: 'Where layers are many and small, hvd sends fewer messages.',
  options: { allReduce: allReduceOption },
  build(context, { allReduce }) {
    const layerOf = (name: string): string => name.replace(/\.[^.]*$/, '')
    const { backwardOrder } = context
    const layers = [...new Set(backwardOrder.map(layerOf))]
    return sumWhileBackward(
      context,
      layers.map((layer) => backwardOrder.filter((name) => layerOf(name) === layer)),
      allReduce,
    )
  },
})
