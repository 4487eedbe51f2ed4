import { learnedDistance } from '../claim.ts'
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
  claims: [
    {
      text: '90 % scaling efficiency for Inception V3 and ResNet-101, 68 % for VGG-16, on 128 servers with 4 GPUs each',
      source: 'project page',
      async measure({ simulate }) {
        const rows = 32
        const efficiency = async (system: string, workload: string): Promise<number> => {
          const seconds = async (workers: number): Promise<number> =>
            (await simulate({ system, workload, workers, steps: 4, options: { globalBatchSize: rows * workers } })).seconds
          return (await seconds(1)) / (await seconds(16))
        }
        const [light, heavy, plain] = [
          await efficiency('hvd', 'resnet-20/cifar10'),
          await efficiency('hvd', 'vgg-a-n/cifar10'),
          await efficiency('bsp', 'resnet-20/cifar10'),
        ]
        const percent = (share: number): string => `${(100 * share).toFixed(0)} %`
        return {
          baseline: 'one rank with the same rows a rank; bsp without overlap',
          measured: `16 ranks: ResNet-20 ${percent(light)}, VGG ${percent(heavy)}; bsp with ResNet-20 ${percent(plain)}`,
          expected: 'at least 90 % for the residual net',
          holds: light >= 0.9,
        }
      },
    },
    {
      text: 'the parameters equal those of BSP: only the time of the exchange changes',
      source: 'derived',
      async measure({ run }) {
        const trial = { workload: 'mlp/waveform', steps: 100 }
        const distance = learnedDistance(await run(trial), await run({ ...trial, system: 'bsp' }))
        return {
          baseline: 'bsp on the same rows',
          measured: `relative distance ${distance.toExponential(1)} after ${trial.steps} steps`,
          expected: 'at most 1e-6',
          holds: distance <= 1e-6,
        }
      },
    },
  ],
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
