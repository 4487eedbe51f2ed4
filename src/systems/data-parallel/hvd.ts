import { bucketParameters } from '../../train/parameters/layout.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption } from './all-reduce-option.ts'
import { sumsAloneWhenCrowded, sumWhileBackward } from './sum-while-backward.ts'

/**
 * Horovod-style fused and overlapped all-reduce: gradients are packed into buckets in the order in which backward finishes them, and a bucket is summed by
 * the service thread beside the rank while backward goes on. The order is static (it is in the graph), so nothing is negotiated.
 *
 *   rank      F B₀ | B₁      | B₂      | join | update
 *   service        | Σ g₀    | Σ g₁    | Σ g₂ |
 */
export const hvd = defineSystem({
  id: 'hvd',
  title: 'Fused, overlapped all-reduce (Horovod)',
  family: 'data-parallel',
  summary: 'BSP whose all-reduce runs bucket by bucket beside the backward pass.',
  reference: {
    authors: 'Sergeev, Del Balso',
    title: 'Horovod: fast and easy distributed deep learning in TensorFlow',
    venue: 'arXiv',
    year: 2018,
    url: 'https://arxiv.org/abs/1802.05799',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the replica, which all ranks share',
  bytesPerStep: '2n(p−1)/p in ⌈n/bucket⌉ exchanges',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'The order of the buckets is static; the paper’s ranks negotiate which tensors are ready.',
    'Buckets default to 1 MiB: the models here are small.',
    sumsAloneWhenCrowded,
  ],
  tuning: 'Raise bucketBytes when a step has many small exchanges (rounds in the report); lower it when the first exchange starts late.',
  options: {
    bucketBytes: option.integer({ default: 1 << 20, min: 1024, doc: 'most bytes of one fused exchange' }),
    allReduce: allReduceOption,
  },
  build: (context, { bucketBytes, allReduce }) =>
    sumWhileBackward(context, bucketParameters(context.backwardOrder, context.parameterSizes, bucketBytes), allReduce),
})
