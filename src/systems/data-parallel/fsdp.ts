import { shardParameters, wholeBucket } from '../../engine/sharding/shard-parameters.ts'
import { defineSystem } from '../define.ts'
import { oneModel } from './parts/metadata.ts'
import { shardedProgram } from './parts/sharded-program.ts'

/**
 * Use this system if the parameters and the optimiser state do not fit into the memory of one worker.
 *
 * A unit is a group of layers. Workers gather it for the forward pass and again for the backward pass, and free it in between. Each worker
 * receives the gradients for its shard and updates it.
 *
 *   unit u:     w ← gather wᵣ;  forward        w ← gather wᵣ;  backward;  gᵣ ← Σᵢ gᵢ
 *   worker r:   wᵣ ← opt(wᵣ, gᵣ)
 */
export const fsdp = defineSystem({
  ...oneModel,
  id: 'fsdp',
  title: 'Fully sharded data parallel',
  summary: 'Shards parameters, gradients and optimiser state. Workers gather each layer just before they use it.',
  reference: {
    authors: 'Zhao et al.',
    title: 'PyTorch FSDP: Experiences on Scaling Fully Sharded Data Parallel',
    venue: 'VLDB',
    year: 2023,
    place: 'Section 3',
    url: 'https://arxiv.org/abs/2304.11277',
  },
  rung: '1e-5',
  evaluates: 'the whole model, gathered a few layers at a time',
  splitsModel: true,
  bytesPerStep: 'up to 3n(p−1)/p',
  formulas: { maxStaleness: () => 0 },
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  deviations: [
    'On the CPU, a unit is gathered when it is needed. Only GPUs prefetch the next one.',
    'Parameters with fewer than 256 elements are not sharded. Neither are those below 4 MiB with fewer rows than there are workers.',
    'Frozen parameters are sharded only if together they have at least 4 MiB.',
  ],
  tuning: 'There is nothing to tune. If the model fits into the memory of one worker, use `bsp`, which sends less.',
  build: (context) => shardedProgram(context, shardParameters(context), wholeBucket),
})
