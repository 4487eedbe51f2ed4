import { heldRows, kernelNames, originOf } from '../../learners/svm/kernel.ts'
import type { KernelRows } from '../../learners/svm/kernel-rows.ts'
import { goOn, joinMachines, kernelOf, machinesOf, savedOf } from '../../learners/svm/machines.ts'
import { defineRoleSystem, option } from '../define.ts'

/** Working sets that a rank solves for between two reports. */
const setsPerStep = 8

/**
 * Kernel machines by sequential minimal optimisation, of classes one for each pair.
 *
 *   large machines:  all ranks take the same steps; of every new row of K each makes its columns, and they are gathered
 *   the others:      dealt out, each rank solves for its own
 *   sum              coefficients, once
 */
export const svmSmo = defineRoleSystem({
  id: 'svm-smo',
  title: 'Kernel machines by sequential minimal optimisation',
  family: 'svm',
  module: import.meta.url,
  learns: 'kernel-machine',
  summary: 'Every rank holds all rows; pairs of classes are dealt out, and the kernel of a large pair is made by all ranks together.',
  reference: {
    authors: 'Fan, Chen, Lin',
    title: 'Working set selection using second order information for training support vector machines',
    venue: 'JMLR 6',
    year: 2005,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the dual objective ½βᵀKβ − zᵀβ + ε·Σ|β|, of all machines together',
  bytesPerStep: '4·n·(p−1)/p for each row of K of a machine of n rows that all ranks solve for; once 8·n·(classes − 1)',
  faultOutcome: 2,
  workloads: ['svm/ringnorm', 'svm/a9a'],
  deviations: [
    'Pairs of multipliers are chosen within working sets of at most 256 rows, and K is made for some rows at a time, as ThunderSVM does it.',
    'Where pairs alone are slow, as with columns of very different scale, all multipliers between their bounds are also moved together, by Newton’s method.',
  ],
  tuning:
    'Raise C when rows that were learned from are answered wrong, lower it or gamma when only new ones are. Time grows with rows × support vectors: scale the columns first.',
  rows: 'all',
  takesWeights: true,
  takesSparse: true,
  options: {
    C: option.number({ default: 1, min: 1e-12, doc: 'bound of a multiplier: how much a row on the wrong side counts' }),
    kernel: option.choice(kernelNames, { default: 'rbf', doc: 'exp(−γ|x−y|²), x·y, (γ·x·y + c)^degree or tanh(γ·x·y + c)' }),
    gamma: option.number({ default: 0, min: 0, doc: 'γ; 0 for 1 / columns' }),
    coef0: option.number({ default: 0, doc: 'c' }),
    degree: option.number({ default: 3, min: 0, doc: 'power of poly' }),
    epsilon: option.number({ default: 0.1, min: 0, doc: 'of values: how far off costs nothing' }),
    tolerance: option.number({ default: 1e-3, min: 1e-12, doc: 'how far the conditions of the optimum may be missed' }),
  },
  metric: { name: 'dual objective', better: 'lower' },
  roles: {
    *site(site) {
      const { options, rank, resumed } = site
      const kernel = { ...options, gamma: options.gamma || 1 / site.width }
      const held = heldRows(site.data)
      const origin = originOf(held)
      const machines = machinesOf(site)
      const own = machines.filter(({ isShared }) => rank === 0 || !isShared)
      if (resumed) goOn(machines, resumed)
      const left = machines.filter(({ smo }) => !smo.isOptimal)
      let rows: KernelRows | undefined
      for (let goesOn = site.firstStep < site.maxSteps; goesOn; ) {
        for (let sets = 0; sets < setsPerStep && left[0]; sets++) {
          rows ??= kernelOf(site, left[0], held, kernel, origin)
          if (yield* left[0].smo.improve(rows)) continue
          left.shift()
          rows = undefined
        }
        const told = Float64Array.of(
          left.length,
          own.reduce((sum, { smo }) => sum + smo.objective, 0),
        )
        yield* site.sum(told)
        goesOn = (yield* site.step(told[1], () => savedOf(machines))) && told[0] > 0
      }
      return { state: yield* joinMachines(site, own, held, kernel, origin) }
    },
  },
})
