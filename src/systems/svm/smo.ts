import { kernelSpaceOf } from './parts/machine.ts'
import { Machines } from './parts/machines.ts'
import { planSvms } from './parts/svm-rows.ts'
import { defineRoleSystem } from '../define.ts'
import { machineOptions, machineSystem } from './parts/machine-options.ts'

/**
 * Use this system for kernel SVMs on up to about 50,000 rows, like SVC and SVR in scikit-learn.
 *
 *   large SVMs:   all workers take the same steps; each computes and stores some columns of K, and updates their errors
 *   small SVMs:   each worker solves some of them
 *   at the end:   one all-reduce of the coefficients
 */
export const svmSmo = defineRoleSystem({
  ...machineSystem,
  id: 'svm-smo',
  title: 'Kernel SVMs by sequential minimal optimisation',
  module: import.meta.url,
  summary:
    'Kernel SVMs, one-vs-one. Each worker trains some pairs of classes, and all workers compute the kernel of a large pair together.',
  reference: {
    authors: 'Fan, Chen, Lin',
    title: 'Working set selection using second order information for training support vector machines',
    venue: 'JMLR 6',
    year: 2005,
  },
  rung: 'bit',
  evaluates: 'the dual objective ½βᵀKβ − zᵀβ + ε·Σ|β|, summed over all SVMs',
  bytesPerStep: 'at most (8·n + 65536)·2(p−1)/p per working set, for a large SVM with n rows; once 8·n·(classes − 1)',
  recovery: { fixedWorkers: 'each worker has the multipliers of its part of the problem' },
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
  options: machineOptions,
  roles: {
    *site(site) {
      const machines = new Machines(site, planSvms(site), kernelSpaceOf(site), site.resumed)
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        const { objective, isSolved } = yield* machines.improve()
        site.endIf(isSolved)
        goesOn = yield* site.step(objective, () => machines.saved())
      }
      return { state: yield* machines.join() }
    },
  },
})
