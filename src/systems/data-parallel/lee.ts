import { groupBy } from '../../base/group-by.ts'
import { defineSystem } from '../define.ts'
import { allReduceOption } from './parts/all-reduce-option.ts'
import { sumsAloneWhenCrowded, sumWhileBackward } from './parts/sum-while-backward.ts'
import { synchronous } from './parts/metadata.ts'

/**
 * Use this system for networks with a few large layers, such as VGG, if communication takes a large part of each step.
 *
 * A service thread sums the gradients of a layer as soon as the backward pass has computed them. The dense layers have most of the weights
 * and come first, so computation hides most of the communication.
 *
 *   worker    F  B_L | B_L₋₁ | … | B₁ | join | update
 *   service          | Σ g_L  | …      | Σ g₁ |
 */
export const lee = defineSystem({
  ...synchronous,
  id: 'lee',
  title: 'Layer-wise overlapped all-reduce',
  summary: 'Synchronous SGD that overlaps all-reduce with the backward pass, layer by layer.',
  reference: {
    authors: 'Lee, Jha, Agrawal, Choudhary, Liao',
    title: 'Parallel Deep Convolutional Neural Network Training by Exploiting the Overlapping of Computation and Communication',
    venue: 'HiPC',
    year: 2017,
  },
  isFromAbstract: true,
  rung: '1e-5',
  bytesPerStep: '2n(p−1)/p, with one all-reduce per layer',
  workloads: ['lenet-5/mnist', 'vgg-a-n/cifar10', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'The next step starts when all layers are summed. The sum of the first layer finishes last, so waiting for each layer separately would gain nothing.',
    'The claim is measured on a link that differs from that of the paper, so its speed-ups do not confirm the figures of the paper.',
    sumsAloneWhenCrowded,
  ],
  tuning: 'If the model has many small layers, use `hvd`, which sends fewer messages.',
  options: { allReduce: allReduceOption },
  build(context, { allReduce }) {
    const layerOf = (name: string): string => name.replace(/\.[^.]*$/, '')
    return sumWhileBackward(context, groupBy(context.backwardOrder, layerOf), allReduce)
  },
})
