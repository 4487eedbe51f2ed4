import { bucketParameters } from '../../engine/parameters/layout.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption } from './parts/all-reduce-option.ts'
import { sumsAloneWhenCrowded, sumWhileBackward } from './parts/sum-while-backward.ts'
import { synchronous } from './parts/metadata.ts'

/**
 * Use this system instead of `bsp` if communication takes a large part of each step, for example between machines.
 *
 * Gradients are packed into buckets, in the order in which the backward pass computes them. A service thread sums each bucket while the
 * backward pass continues.
 *
 *   worker    F B₀ | B₁      | B₂      | join | update
 *   service        | Σ g₀    | Σ g₁    | Σ g₂ |
 */
export const hvd = defineSystem({
  ...synchronous,
  id: 'hvd',
  title: 'Fused, overlapped all-reduce (Horovod)',
  summary: 'Synchronous SGD that overlaps all-reduce with the backward pass, bucket by bucket.',
  reference: {
    authors: 'Sergeev, Del Balso',
    title: 'Horovod: fast and easy distributed deep learning in TensorFlow',
    venue: 'arXiv',
    year: 2018,
    url: 'https://arxiv.org/abs/1802.05799',
  },
  rung: '1e-5',
  bytesPerStep: '2n(p−1)/p in ⌈n/bucket⌉ exchanges',
  deviations: [
    'The graph fixes the order of the buckets. In the paper, workers negotiate which tensors are ready.',
    'Buckets default to 1 MiB, because the models here are small.',
    sumsAloneWhenCrowded,
  ],
  tuning: 'Raise `bucketBytes` if a step has many small all-reduces (rounds in the report). Lower it if the first all-reduce starts late.',
  options: {
    bucketBytes: option.integer({ default: 1 << 20, min: 1024, doc: 'maximum size of one fused all-reduce, in bytes' }),
    allReduce: allReduceOption,
  },
  build: (context, { bucketBytes, allReduce }) =>
    sumWhileBackward(context, bucketParameters(context.backwardOrder, context.parameterSizes, bucketBytes), allReduce),
})
