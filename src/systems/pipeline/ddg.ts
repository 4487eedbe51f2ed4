import { stagesOf } from '../../engine/sharding/stages.ts'
import { defineSystem, option } from '../define.ts'
import { pipelined, pipelineProgram, stashing } from './parts/pipeline-program.ts'

/**
 * Use this system to keep all stages of a pipeline busy, if your model tolerates stale gradients.
 *
 * Stage k learns from gradients that are D = K − 1 − k batches old. They are computed with the weights of their forward pass.
 *
 *   stage k, step t:   F(t);   B(t − D);   wₖ ← wₖ − η g(batch t − D; wₖ of t − D)
 */
export const ddg = defineSystem({
  ...pipelined,
  id: 'ddg',
  title: 'Decoupled parallel backpropagation',
  summary: 'All stages run their backward passes at the same time, each for an older batch.',
  reference: {
    authors: 'Huo, Gu, Yang, Huang',
    title: 'Decoupled Parallel Backpropagation with Convergence Guarantee',
    venue: 'ICML',
    year: 2018,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1804.10574',
  },
  maxStaleness: 'K − 1 − k updates at stage k of 0 … K − 1',
  deviations: [
    'A stage starts the next forward pass as soon as it can. In the paper, a batch passes through all stages before the backward passes start.',
    'The pipeline is drained for every evaluation.',
  ],
  tuning: 'If several stages learn worse than one, lower the learning rate or the momentum.',
  options: {
    weights: option.choice(['stash', 'latest'], {
      default: 'stash',
      doc: 'weights for the backward pass; stash: those of the forward pass, as in the proof of the paper; latest: as in the code of its authors',
    }),
  },
  build(context, { weights }) {
    const K = context.worldSize
    return pipelineProgram(context, stagesOf(context, K), K, { inFlight: (k) => K - k, ...(weights === 'stash' && stashing) })
  },
})
