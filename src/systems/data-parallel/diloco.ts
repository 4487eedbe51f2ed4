import { applyUpdate, combine, computeGradients, trainingProgram } from '../../train/program/parts.ts'
import { every } from '../../train/program/program.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './all-reduce-option.ts'

/**
 * DiLoCo: ranks train alone for many steps; how far they have come on average is the gradient of an outer step with Nesterov's momentum.
 *
 *   every H steps:   Δ = θ − Σᵢ (bᵢ/B)·θᵢ;   v ← μ·v + Δ;   θ ← θ − γ(Δ + μ·v);   θᵢ ← θ
 *   every step:      θᵢ ← optimiser(θᵢ, gᵢ)
 */
export const diloco = defineSystem({
  id: 'diloco',
  title: 'DiLoCo',
  family: 'data-parallel',
  summary: 'Ranks train alone for many steps; an outer optimiser with momentum follows their mean way.',
  reference: {
    authors: 'Douillard et al.',
    title: 'DiLoCo: Distributed Low-Communication Training of Language Models',
    venue: 'arXiv',
    year: 2023,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/2311.08105',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: 'H steps',
  evaluates: 'the average of the replicas',
  bytesPerStep: '2n(p−1)/(p·H)',
  formulas: { bytesPerStep: ({ n, p, options }) => (2 * n * (p - 1)) / p / (options['innerSteps'] as number) },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [],
  tuning:
    'Raise innerSteps while accuracy at the same number of epochs holds. With outerRate 1 and outerMomentum 0 it is local: take less momentum where the score swings.',
  options: {
    innerSteps: option.integer({ default: 50, min: 1, doc: 'H, steps between two exchanges' }),
    outerRate: option.number({ default: 0.7, min: 0, doc: 'γ, rate of the outer steps' }),
    outerMomentum: option.number({ default: 0.9, min: 0, max: 0.999, doc: 'μ, their momentum' }),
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
      // With momentum a running variance would come to lie below 0.
      { ...combine('velocity', [0, 'velocity']), only: 'statistics' },
      combine('common', [1, 'common'], [-rate, 'way'], [-rate * momentum, 'velocity']),
      combine('parameters', [1, 'common']),
    ] as const
    return trainingProgram(
      context,
      {
        evaluates: 'average',
        arrays: { common: { starts: 'parameters' }, velocity: {}, way: {} },
        replicasDiffer: true,
        divisor: 'local',
        // What ranks have learned since the last outer step counts as it is.
        finish: [...meet, combine('common', [1, 'common'], [-1, 'way']), combine('parameters', [1, 'common'])],
      },
      ...computeGradients(),
      ...applyUpdate(),
      every(innerSteps, ...outer),
    )
  },
})
