import { productKernels, powerBytes } from '../../../base/kernels/products.ts'
import { lanes } from '../../../base/kernels/svm.ts'
import type { F32, F64, I32 } from '../../../base/memory/dtype.ts'
import { borrowWorkbench } from '../../../data/metrics/workbench.ts'
import type { State } from '../../../engine/roles/role.ts'
import { ComparedRows, type HeldRows, type Kernel, kernelNames, lighter } from './kernel.ts'
import { KernelBlock } from './kernel-block.ts'

/**
 * A kernel SVM, f(x) = Σ coef_i·K(x_i, x) + b. f is the predicted value, or, if it is above 0, selects the second of two classes.
 * With more classes there is one f per pair, (0, 1), (0, 2) … (1, 2) …. As in LIBSVM, the support vectors are then sorted by class, and
 * each has a coefficient for every other class.
 */
export interface KernelMachine extends Kernel {
  /** The support vectors x_i, `[vectors, width]`. */
  readonly vectors: Float32Array | Float64Array
  readonly width: number
  /** `[classes − 1, vectors]` */
  readonly coef: Float64Array
  /** b, `[pairs]` */
  readonly intercepts: Float64Array
  /** The number of support vectors of each class, if there are more than two classes. */
  readonly counts?: Int32Array
  /** The row numbers of the support vectors. */
  readonly support?: Int32Array
  /** The parameters of each pair's sigmoid, `[pairs, 2]`, if the machine has probabilities. */
  readonly sigmoids?: Float64Array
}

export function asRows(values: Float32Array | Float64Array, width: number): HeldRows {
  const rows = values.length / width
  const features = { dtype: values instanceof Float64Array ? 'float64' : 'float32', shape: [rows, width], values } as never
  return { features, rows, normalize: { scale: 1, shift: 0 } }
}

/** Prepares the support vectors for kernel evaluations. */
export const comparedVectors = (machine: KernelMachine): ComparedRows =>
  new ComparedRows(lighter(asRows(machine.vectors, machine.width)), machine)

/** The coefficients as sparse rows, `[pairs, vectors]`. Most vectors support only a few pairs of their class. */
function coefOfPairs({ coef, counts }: KernelMachine, m: number): Readonly<Record<'starts' | 'columns' | 'values', number[]>> {
  const [starts, columns, values, ends]: number[][] = [[0], [], [], [0]]
  for (const count of counts ?? [m, 0]) ends.push(ends.at(-1)! + count)
  const addClass = (c: number, place: number): void => {
    for (let i = ends[c]; i < ends[c + 1]; i++) {
      if (coef[place * m + i] === 0) continue
      columns.push(i)
      values.push(coef[place * m + i])
    }
  }
  for (const [first, second] of pairsOf(ends.length - 1)) {
    addClass(first, second - 1)
    addClass(second, first)
    starts.push(columns.length)
  }
  return { starts, columns, values }
}

interface Decider {
  readonly machine: KernelMachine
  decide(x: Float64Array): Float64Array
  close(): void
}

/** The last SVM stays prepared, because preparing it takes much longer than predicting one row. */
let last: Decider | undefined

/** Returns the decision function, which maps rows `[n, width]` to f for every pair of classes, `[n, pairs]`. */
export function deciderOf(machine: KernelMachine): (x: Float64Array) => Float64Array {
  return (x) => {
    if (last?.machine !== machine) {
      last?.close()
      last = undefined
    }
    last ??= openDecider(machine)
    return last.decide(x)
  }
}

function openDecider(machine: KernelMachine): Decider {
  const known = comparedVectors(machine)
  const [m, pairs] = [known.held.rows, machine.intercepts.length]
  const all = new Int32Array(m).map((_, i) => i)
  const { starts, columns, values } = coefOfPairs(machine, m)
  const largest = values.reduce((most, each) => Math.max(most, Math.abs(each)), 0)
  // Rows are compared relative to an origin, which changes the intercepts.
  const moved = machine.intercepts.slice()
  for (let pair = 0, at = 0; pair < pairs; pair++)
    for (; at < starts[pair + 1]; at++) moved[pair] += values[at] * known.atOrigin[columns[at]]
  const { memory, close } = borrowWorkbench((allocate) => ({
    block: new KernelBlock(known, all, known.isExact(all, largest), allocate),
    starts: allocate('int32', starts.length, 'starts'),
    columns: allocate('int32', columns.length, 'vectors of coefficients'),
    values: allocate('float64', values.length, 'coefficients'),
    offsets: allocate('float64', lanes, 'offsets').fill(0),
    sums: allocate('float64', pairs * lanes, 'decisions'),
    scratch: allocate('uint8', powerBytes(m, lanes), 'scratch'),
  }))
  const { block, offsets, sums, scratch, ...sparse } = memory
  block.fill()
  sparse.starts.set(starts)
  sparse.columns.set(columns)
  sparse.values.set(values)
  const { multiply } = productKernels({ features: sparse.values, sparse, width: m, scale: 1 })
  const decide = (x: Float64Array): Float64Array => {
    const given = asRows(x, machine.width)
    const answers = new Float64Array(given.rows * pairs)
    for (let first = 0, at = 0; first < given.rows; first += lanes) {
      const some = Array.from({ length: Math.min(lanes, given.rows - first) }, (_, lane) => first + lane)
      block.compare(given, some)
      multiply(0, pairs, offsets, { weights: block.values, offsets }, sums, scratch)
      for (let lane = 0; lane < some.length; lane++)
        for (let pair = 0; pair < pairs; pair++) answers[at++] = moved[pair] + sums[pair * lanes + lane]
    }
    return answers
  }
  return { machine, decide, close }
}

/** All pairs of classes: (0, 1), (0, 2) … (1, 2) … */
export function pairsOf(classes: number): readonly (readonly [number, number])[] {
  return Array.from({ length: classes }, (_, i) => Array.from({ length: classes - i - 1 }, (_, k) => [i, i + 1 + k] as const)).flat()
}

/** Combines the decisions of all pairs into `[rows, classes]`: either the votes, or the sums of the decision values. */
export function sayOf(ofPairs: Float64Array, classes: number, what: 'votes' | 'sums'): Float64Array {
  const said = new Float64Array((2 * ofPairs.length) / (classes - 1))
  const isVote = what === 'votes'
  for (let at = 0, end = classes; at < ofPairs.length; end += classes) {
    for (let first = end - classes; first < end; first++) {
      for (let second = first + 1; second < end; second++, at++) {
        const value = isVote ? Number(ofPairs[at] > 0) : ofPairs[at]
        said[second] += value
        said[first] += isVote ? 1 - value : -value
      }
    }
  }
  return said
}

/** Converts an SVM to learned arrays. */
export function machineState(machine: KernelMachine): State {
  const { vectors, width, coef, intercepts, counts, support, sigmoids, kernel, gamma, coef0, degree } = machine
  const m = vectors.length / width
  return {
    vectors: { shape: [m, width], values: vectors as F32 },
    coef: { shape: [coef.length / Math.max(1, m), m], values: coef as F64 },
    intercept: { shape: [intercepts.length], values: intercepts as F64 },
    kernel: { shape: [4], values: Float64Array.of(kernelNames.indexOf(kernel), gamma, coef0, degree) },
    ...(counts && { counts: { shape: [counts.length], values: counts as I32 } }),
    ...(support && { support: { shape: [m], values: support as I32 } }),
    ...(sigmoids && { sigmoids: { shape: [intercepts.length, 2], values: sigmoids as F64 } }),
  }
}

/** Reads an SVM from the learned state of a run. */
export function machineFrom(state: State): KernelMachine {
  const { vectors, coef, intercept, kernel, counts, support, sigmoids } = state
  const [name = 0, gamma = 0, coef0 = 0, degree = 0] = kernel.values as Float64Array
  return {
    vectors: vectors.values as Float32Array,
    width: vectors.shape[1],
    coef: coef.values as Float64Array,
    intercepts: intercept.values as Float64Array,
    ...{ kernel: kernelNames[name], gamma, coef0, degree },
    ...(counts && { counts: counts.values as Int32Array }),
    ...(support && { support: support.values as Int32Array }),
    ...(sigmoids && { sigmoids: sigmoids.values as Float64Array }),
  }
}
