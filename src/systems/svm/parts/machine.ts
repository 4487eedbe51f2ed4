/** One kernel SVM during training: its solver and its kernel matrix. */
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { ComparedRows, heldRows, type Kernel } from './kernel.ts'
import { KernelRows } from './kernel-rows.ts'
import { Smo } from './smo.ts'
import type { SvmRows } from './svm-rows.ts'

/** The kernel function, the bound of the multipliers, the ε of a regression, and the stopping tolerance. A γ of 0 means 1 / columns. */
export interface MachineOptions extends Kernel, Readonly<Record<string, unknown>> {
  readonly C: number
  readonly epsilon?: number
  readonly tolerance: number
}

export type MachineSite = Site<unknown, MachineOptions>

/** The SVM for one pair of classes, or for a regression. */
export interface Machine extends SvmRows {
  readonly smo: Smo
  /** Whether all workers solve it together. */
  readonly isShared: boolean
}

/** The rows that SVMs select from, and the kernel function that compares them. */
export function kernelSpaceOf({ data, options }: MachineSite): ComparedRows {
  return new ComparedRows(heldRows(data), { ...options, gamma: options.gamma || 1 / data.width })
}

/** An SVM whose multipliers are 0. */
export function startMachine({ data: { targets, weight }, options }: MachineSite, svm: SvmRows, isShared = false): Machine {
  const { rows, positive } = svm
  const isRegression = positive === undefined
  const target = new Float64Array(rows.length)
  const low = target.slice()
  const high = target.slice()
  for (let t = 0; t < rows.length; t++) {
    const bound = weight ? options.C * weight[rows[t]] : options.C
    target[t] = isRegression ? targets[rows[t]] : targets[rows[t]] === positive ? 1 : -1
    if (isRegression || target[t] < 0) low[t] = -bound
    if (isRegression || target[t] > 0) high[t] = bound
  }
  const smo = new Smo({ target, epsilon: isRegression ? (options.epsilon ?? 0) : 0, low, high }, options.tolerance)
  return { ...svm, smo, isShared }
}

/** Trains an SVM to its optimum, on this worker alone. @param start - Feasible multipliers (default: 0) */
export function solveAlone(site: MachineSite, svm: SvmRows, space: ComparedRows, start?: F64): Machine {
  const machine = startMachine(site, svm)
  if (machine.smo.isOptimal && !start?.some((coef) => coef !== 0)) return machine
  const kernel = kernelOf(site, machine, space)
  // Only the kernel matrix of a shared SVM waits for other workers, so each task ends in its first call.
  if (start) machine.smo.start(start, kernel).next()
  while (machine.smo.improve(kernel).next().value);
  kernel.close()
  return machine
}

/** Returns a function that gives the intercept of an SVM for the true kernel function, which is not centred at the origin. */
export function interceptsIn({ atOrigin }: ComparedRows): (machine: Machine) => number {
  if (atOrigin.every((value) => value === 0)) return ({ smo }) => smo.intercept
  return ({ rows, smo }) => rows.reduce((sum, row, at) => sum - smo.coef[at] * atOrigin[row], smo.intercept)
}

/** The kernel matrix of an SVM. */
export function kernelOf(site: MachineSite, { rows, isShared, smo }: Machine, space: ComparedRows): KernelRows {
  return new KernelRows(space, rows, { largest: smo.largest, team: isShared ? site : undefined })
}
