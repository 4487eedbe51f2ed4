import { sharedLayersProgram } from '../../train/sharding/tensor-parallel.ts'
import { defineSystem } from '../define.ts'

/**
 * AlexNet on two processors: each has half of the channels of every layer, and they meet only where a layer reads all of them. Where the model has its
 * channels in groups, a rank's groups need nothing of the others.
 *
 *   rank 0:  conv1 ─ conv2 ─┬─ conv3 ─ conv4 ─ conv5 ─┬─ fc6 ─┬─ fc7 ─┬─ Σ fc8
 *   rank 1:  conv1 ─ conv2 ─┴─ conv3 ─ conv4 ─ conv5 ─┴─ fc6 ─┴─ fc7 ─┘
 */
export const alex2 = defineSystem({
  id: 'alex2',
  title: 'Channels in halves that meet at some layers (AlexNet)',
  family: 'model-parallel',
  summary: 'Each rank has its share of the channels of every layer; ranks exchange them only before layers that read all.',
  reference: {
    authors: 'Krizhevsky, Sutskever, Hinton',
    title: 'ImageNet Classification with Deep Convolutional Neural Networks',
    venue: 'NIPS',
    year: 2012,
    place: 'Section 3.2',
    url: 'https://papers.nips.cc/paper/4824-imagenet-classification-with-deep-convolutional-neural-networks',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep: 'a(p−1)/p forward and a(p−1)/p back before each layer that reads all channels, a bytes there',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['alexnet-n/cifar10', 'vgg-a-n/cifar10', 'lenet-5/mnist', 'mlp/waveform'],
  networks: 'networks with dense layers or convolutions in a row',
  deviations: [
    'Which layers are in groups is up to the model (alexnet-n is as published): the system only places them.',
    'The last layer is dealt out by its inputs: ranks sum scores instead of exchanging what it reads.',
    'Any number of ranks that divides the groups, not two alone.',
  ],
  tuning: 'Give the model as many groups as there are ranks (nn.conv2d has `groups`) where “communicate” is long in the report.',
  build: (context) => sharedLayersProgram(context, { exchange: 'parts' }),
})
