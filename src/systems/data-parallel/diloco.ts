import { applyUpdate, combine, computeGradients } from '../../engine/program/parts.ts'
import { every } from '../../engine/program/program.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './parts/all-reduce-option.ts'
import { localProgram, ownReplicas } from './parts/local-program.ts'

/**
 * Use this system if the links between workers are so slow that you can synchronise only rarely, for example between data centres.
 *
 *   every H steps:   Δ = θ − Σᵢ (bᵢ/B)·θᵢ;   v ← μ·v + Δ;   θ ← θ − γ(Δ + μ·v);   θᵢ ← θ
 *   every step:      θᵢ ← optimiser(θᵢ, gᵢ)
 */
export const diloco = defineSystem({
  ...ownReplicas,
  id: 'diloco',
  title: 'DiLoCo',
  summary: 'Workers train separately for H steps. An outer optimiser with momentum applies their average change.',
  reference: {
    authors: 'Douillard et al.',
    title: 'DiLoCo: Distributed Low-Communication Training of Language Models',
    venue: 'arXiv',
    year: 2023,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/2311.08105',
  },
  reveals: 'sums',
  maxStaleness: 'H steps',
  bytesPerStep: '2n(p−1)/(p·H)',
  formulas: { bytesPerStep: ({ n, p, options }) => (2 * n * (p - 1)) / p / (options['innerSteps'] as number) },
  recovery: { state: 'survivors' },
  deviations: [
    'The default `outerMomentum` is 0.5. The paper has 0.9, but its inner optimiser is AdamW. With 0.5, 0.7 and 0.9, one epoch of LeNet-5 on two workers reached 97.0, 97.0 and 96.4 % on seed 100.',
  ],
  tuning:
    'Raise `innerSteps` as long as accuracy after the same number of epochs does not fall. Lower `outerMomentum` if the score oscillates. With `outerRate` 1 and `outerMomentum` 0, the system equals `local`.',
  options: {
    innerSteps: option.integer({ default: 50, min: 1, doc: 'H, steps between two synchronisations' }),
    outerRate: option.number({ default: 0.7, min: 0, doc: 'γ, learning rate of the outer optimiser' }),
    outerMomentum: option.number({
      default: 0.5,
      min: 0,
      max: 0.999,
      doc: 'μ, Nesterov momentum of the outer optimiser',
    }),
    allReduce: allReduceOption,
  },
  build(context, { innerSteps, outerRate: rate, outerMomentum: momentum, allReduce }) {
    const meet = [
      combine('way', [{ share: 1 }, 'common'], [{ share: -1 }, 'parameters']),
      { do: 'allReduce', buffer: 'way', algorithm: chooseAllReduce(allReduce, context.reproducible) },
      { do: 'agree', by: 'tail' },
    ] as const
    const outer = [
      ...meet,
      combine('velocity', [momentum, 'velocity'], [1, 'way']),
      // Running statistics get no momentum, because it could make a variance negative.
      { ...combine('velocity', [0, 'velocity']), only: 'statistics' },
      combine('common', [1, 'common'], [-rate, 'way'], [-rate * momentum, 'velocity']),
      combine('parameters', [1, 'common']),
    ] as const
    return localProgram(
      context,
      {
        arrays: { common: { starts: 'parameters' }, velocity: {}, way: {} },
        // The change since the last outer step is applied directly, without momentum.
        finish: [...meet, combine('common', [1, 'common'], [-1, 'way']), combine('parameters', [1, 'common'])],
      },
      ...computeGradients(),
      ...applyUpdate(),
      every(innerSteps, ...outer),
    )
  },
})
