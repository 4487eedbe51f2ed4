import { applyUpdate, ownAllReduce, sumGradients, trainingProgram } from '../../train/program/parts.ts'
import { shardParameters, wholeBucket } from '../../train/sharding/shard-parameters.ts'
import { defineSystem } from '../define.ts'

/**
 * Fully sharded data parallelism: every rank keeps a p-th of the parameters, of their gradients and of the state of the optimiser. The layers of a unit are gathered
 * when they are needed, forward and backward, and let go of again; gradients go to the owners of their parts, which update them.
 *
 *   unit u:   w ← gather wᵣ;  forward        w ← gather wᵣ;  backward;  gᵣ ← Σᵢ gᵢ
 *   rank r:   wᵣ ← opt(wᵣ, gᵣ)
 */
export const fsdp = defineSystem({
  id: 'fsdp',
  title: 'Fully sharded data parallel',
  family: 'data-parallel',
  summary: 'Every rank keeps a part of all parameters, gradients and optimiser states, and gathers layers while it needs them.',
  reference: {
    authors: 'Zhao et al.',
    title: 'PyTorch FSDP: Experiences on Scaling Fully Sharded Data Parallel',
    venue: 'VLDB',
    year: 2023,
    place: 'Section 3',
    url: 'https://arxiv.org/abs/2304.11277',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep: 'up to 3n(p−1)/p',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  deviations: [
    'A unit is gathered when it is its turn, not while the one before it computes.',
    'Parameters of less than 256 elements, or with fewer rows than there are ranks, are whole on every rank.',
  ],
  tuning: 'For models whose parameters and states do not fit a rank; where they do, bsp sends less.',
  build(context) {
    const { step, ...spread } = shardParameters(context)
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', ...spread },
      { do: 'batch' },
      ...step,
      ...sumGradients(ownAllReduce(context.reproducible), wholeBucket),
      ...applyUpdate(),
    )
  },
})
