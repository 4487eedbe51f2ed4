import { heldRows, kernelNames, originOf } from '../../learners/svm/kernel.ts'
import type { KernelRows } from '../../learners/svm/kernel-rows.ts'
import { goOn, joinMachines, kernelOf, machinesOf, savedOf } from '../../learners/svm/machines.ts'
import { defineRoleSystem, option } from '../define.ts'

/** The number of working sets that a worker solves per step. */
const setsPerStep = 8

/**
 * Use this system for kernel SVMs on up to about 50,000 rows, like SVC and SVR in scikit-learn.
 *
 *   large SVMs:   all workers take the same steps; each computes some columns of every new row of K, and gathers the rest
 *   small SVMs:   each worker solves some of them
 *   at the end:   one all-reduce of the coefficients
 */
export const svmSmo = defineRoleSystem({
  id: 'svm-smo',
  title: 'Kernel SVMs by sequential minimal optimisation',
  family: 'svm',
  module: import.meta.url,
  learns: 'kernel-machine',
  summary:
    'Kernel SVMs, one-vs-one. Each worker trains some pairs of classes, and all workers compute the kernel of a large pair together.',
  reference: {
    authors: 'Fan, Chen, Lin',
    title: 'Working set selection using second order information for training support vector machines',
    venue: 'JMLR 6',
    year: 2005,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the dual objective ½βᵀKβ − zᵀβ + ε·Σ|β|, summed over all SVMs',
  bytesPerStep: '4·n·(p−1)/p per row of K, for a large SVM with n rows; once 8·n·(classes − 1)',
  faultOutcome: 2,
  workloads: ['svm/ringnorm', 'svm/a9a'],
  deviations: [
    'As in ThunderSVM, pairs of multipliers are chosen within working sets of at most 256 rows, and K is computed for several rows at a time.',
    'If pairwise steps converge slowly, as with badly scaled columns, Newton’s method also moves all free multipliers together.',
  ],
  tuning:
    'Scale the columns first. Raise `C` if the model underfits, and lower `C` or `gamma` if it overfits. The time grows with rows × support vectors.',
  rows: 'all',
  takesWeights: true,
  takesSparse: true,
  options: {
    C: option.number({ default: 1, min: 1e-12, doc: 'penalty for margin violations; the upper bound of each multiplier' }),
    kernel: option.choice(kernelNames, { default: 'rbf', doc: 'exp(−γ|x−y|²), x·y, (γ·x·y + c)^degree or tanh(γ·x·y + c)' }),
    gamma: option.number({ default: 0, min: 0, doc: 'γ of the kernel function; 0: 1 / columns' }),
    coef0: option.number({ default: 0, doc: 'c, constant of poly and sigmoid' }),
    degree: option.number({ default: 3, min: 0, doc: 'degree of the kernel function poly' }),
    epsilon: option.number({ default: 0.1, min: 0, doc: 'for regression: errors up to this size cost nothing' }),
    tolerance: option.number({ default: 1e-3, min: 1e-12, doc: 'tolerance for the optimality conditions' }),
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
