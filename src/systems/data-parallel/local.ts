import { optim } from '../../nn/optim.ts'
import { learnedDistance } from '../claim.ts'
import { applyUpdate, averageParameters, computeGradients, trainingProgram } from '../../train/program/parts.ts'
import { every } from '../../train/program/program.ts'
import { defineSystem, option } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './all-reduce-option.ts'

/**
 * Local SGD: every rank takes τ steps alone from the common parameters, then the ranks average.
 *
 *   repeat:  w_i ← τ optimiser steps from w;   w ← Σ_i (b_i/B)·w_i
 */
export const local = defineSystem({
  id: 'local',
  title: 'Local SGD',
  family: 'data-parallel',
  summary: 'Ranks train alone for τ steps, then average their parameters: τ times fewer exchanges than BSP.',
  reference: {
    authors: 'Stich',
    title: 'Local SGD Converges Fast and Communicates Little',
    venue: 'ICLR',
    year: 2019,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1805.09767',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: 'τ steps',
  evaluates: 'the average of the replicas',
  bytesPerStep: '2n(p−1)/(p·τ)',
  formulas: { bytesPerStep: ({ n, p, options }) => (2 * n * (p - 1)) / p / (options['localSteps'] as number) },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  claims: [
    {
      text: 'bytes a step fall as 1/τ',
      source: 'derived',
      async measure({ run }) {
        const bytes = async (localSteps: number): Promise<number> => {
          const { traffic } = await run({ fabric: 'virtual', steps: 240, systemOptions: { localSteps } })
          return traffic.links.filter(({ phase }) => phase === 'parameters').reduce((sum, link) => sum + link.bytes, 0)
        }
        const ratio = (await bytes(2)) / (await bytes(8))
        return {
          baseline: 'τ = 2',
          measured: `τ = 8 sends 1/${ratio.toFixed(2)} of the bytes`,
          expected: 'a quarter, but for the average at the end of a run',
          holds: ratio > 3.7 && ratio <= 4,
        }
      },
    },
    {
      text: 'with τ = 1 and plain SGD the result is that of BSP',
      source: 'derived',
      async measure({ run }) {
        const trial = { fabric: 'virtual', workers: 3, steps: 100, options: { optimizer: optim.sgd({ learningRate: 0.05 }) } } as const
        const distance = learnedDistance(await run({ ...trial, systemOptions: { localSteps: 1 } }), await run({ ...trial, system: 'bsp' }))
        return {
          baseline: 'bsp on the same rows',
          measured: `relative distance ${distance.toExponential(1)} after ${trial.steps} steps`,
          expected: 'at most 1e-5',
          holds: distance <= 1e-5,
        }
      },
    },
  ],
  deviations: ['Momentum stays with each rank (it is neither averaged nor reset).'],
  tuning: 'Raise localSteps while accuracy at the same number of epochs holds; lower it for rows that are not spread alike over the ranks.',
  options: { localSteps: option.integer({ default: 8, min: 1, doc: 'τ, steps between two averagings' }), allReduce: allReduceOption },
  build(context, { localSteps, allReduce }) {
    const average = averageParameters(chooseAllReduce(allReduce, context.reproducible))
    return trainingProgram(
      context,
      { evaluates: 'average', replicasDiffer: true, divisor: 'local', finish: average },
      ...computeGradients(),
      ...applyUpdate(),
      every(localSteps, ...average),
    )
  },
})
