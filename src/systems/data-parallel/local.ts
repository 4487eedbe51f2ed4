import { applyUpdate, averageParameters, computeGradients } from '../../engine/program/parts.ts'
import { every } from '../../engine/program/program.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './parts/all-reduce-option.ts'
import { localProgram, ownReplicas } from './parts/local-program.ts'

/**
 * Use this system if `bsp` spends too much time on communication, and the rows of all workers have the same distribution.
 *
 *   repeat:  w_i ← τ optimiser steps from w;   w ← Σ_i (b_i/B)·w_i
 */
export const local = defineSystem({
  ...ownReplicas,
  id: 'local',
  title: 'Local SGD',
  summary: 'Workers train separately for τ steps, then average their parameters. They communicate τ times less often than with bsp.',
  reference: {
    authors: 'Stich',
    title: 'Local SGD Converges Fast and Communicates Little',
    venue: 'ICLR',
    year: 2019,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1805.09767',
  },
  reveals: 'sums',
  maxStaleness: 'τ steps',
  bytesPerStep: '2n(p−1)/(p·τ)',
  formulas: { bytesPerStep: ({ n, p, options }) => (2 * n * (p - 1)) / p / (options['localSteps'] as number) },
  recovery: { state: 'survivors' },
  deviations: ['Each worker keeps its own momentum, which is neither averaged nor reset.'],
  tuning:
    'Raise `localSteps` as long as accuracy after the same number of epochs does not fall. Lower it if the rows of the workers have different distributions.',
  options: { localSteps: option.integer({ default: 8, min: 1, doc: 'τ, steps between two averages' }), allReduce: allReduceOption },
  build(context, { localSteps, allReduce }) {
    const average = averageParameters(chooseAllReduce(allReduce, context.reproducible))
    return localProgram(context, { finish: average }, ...computeGradients(), ...applyUpdate(), every(localSteps, ...average))
  },
})
