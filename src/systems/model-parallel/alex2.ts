import { sharedLayersProgram } from '../../engine/sharding/tensor-parallel.ts'
import { defineSystem } from '../define.ts'
import { splitModel } from './parts/split-model.ts'

/**
 * Use this system for convolutional networks with grouped channels, such as the original AlexNet.
 *
 * A worker computes its groups of channels without data from other workers.
 *
 *   rank 0:  conv1 ─ conv2 ─┬─ conv3 ─ conv4 ─ conv5 ─┬─ fc6 ─┬─ fc7 ─┬─ Σ fc8
 *   rank 1:  conv1 ─ conv2 ─┴─ conv3 ─ conv4 ─ conv5 ─┴─ fc6 ─┴─ fc7 ─┘
 */
export const alex2 = defineSystem({
  ...splitModel,
  id: 'alex2',
  title: 'Channel parallelism (AlexNet)',
  summary: 'Splits the channels of each layer. Workers communicate only before layers that read all channels.',
  reference: {
    authors: 'Krizhevsky, Sutskever, Hinton',
    title: 'ImageNet Classification with Deep Convolutional Neural Networks',
    venue: 'NIPS',
    year: 2012,
    place: 'Section 3.2',
    url: 'https://papers.nips.cc/paper/4824-imagenet-classification-with-deep-convolutional-neural-networks',
  },
  rung: '1e-5',
  bytesPerStep: 'a(p−1)/p forward and again backward, for each layer that reads all channels, where a is the size of its input',
  workloads: ['alexnet-n/cifar10', 'vgg-a-n/cifar10', 'lenet-5/mnist', 'mlp/waveform'],
  networks: 'networks with consecutive dense or convolutional layers',
  deviations: [
    'The model defines which layers have groups, and the system only places them. The workload `alexnet-n/cifar10` has the groups of the paper.',
    'The last layer is split by its inputs, so workers sum its outputs instead of exchanging its inputs.',
    'The number of workers can be any divisor of the number of groups, not only two.',
  ],
  tuning:
    'If “communicate” is long in the report, give the model as many groups as there are workers, with the option `groups` of `nn.conv2d`.',
  build: (context) => sharedLayersProgram(context, { exchange: 'parts' }),
})
