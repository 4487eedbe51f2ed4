import { kernelNames } from './kernel.ts'
import { option } from '../../define.ts'

/** The options that define a kernel SVM. */
export const machineOptions = {
  C: option.number({ default: 1, min: 1e-12, doc: 'penalty for margin violations; the upper bound of each multiplier' }),
  kernel: option.choice(kernelNames, { default: 'rbf', doc: 'exp(−γ|x−y|²), x·y, (γ·x·y + c)^degree or tanh(γ·x·y + c)' }),
  gamma: option.number({ default: 0, min: 0, doc: 'γ of the kernel function; 0: 1 / columns' }),
  coef0: option.number({ default: 0, doc: 'c, constant of poly and sigmoid' }),
  degree: option.number({ default: 3, min: 0, doc: 'degree of the kernel function poly' }),
  epsilon: option.number({ default: 0.1, min: 0, doc: 'for regression: errors up to this size cost nothing' }),
  tolerance: option.number({ default: 1e-3, min: 1e-12, doc: 'tolerance for the optimality conditions' }),
} as const

/** The fields that the systems for kernel SVMs have in common. */
export const machineSystem = {
  family: 'svm',
  learns: 'kernel-machine',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  faultOutcome: 2,
  metric: { name: 'dual objective', better: 'lower' },
} as const
