import { outputsOf } from './parts/design.ts'
import { layOutSplits, openSplits } from './parts/dual-splits.ts'
import { mapReduce } from '../../engine/map-reduce/map-reduce.ts'
import { mapReduceJob } from '../../engine/map-reduce/job.ts'
import { DataError } from '../../base/errors.ts'
import { warn } from '../../base/warn.ts'
import { kernelNames } from '../svm/parts/kernel.ts'
import { combineLocalMachines } from '../svm/parts/local-machines.ts'
import type { MachineSite } from '../svm/parts/machine.ts'
import { machineOptions } from '../svm/parts/machine-options.ts'
import { upTo } from '../../base/up-to.ts'
import { defineRoleSystem, option } from '../define.ts'
import { dualOptions } from './parts/objective-options.ts'
import { linearSystem } from './parts/linear-system.ts'

/** The weights of one class against the rest, and the terms of its objectives that are sums over rows. */
const result = { primal: 'float64', dual: 'float64', weights: 'float64[]' } as const

const sweepOptions = {
  sweeps: option.integer({ default: 3, min: 1, doc: 'number of visits to each row in a map task' }),
  tol: option.number({ default: 1e-3, min: 0, doc: 'stop when the duality gap is below this fraction of the objective' }),
}
const kernelOptions = {
  C: machineOptions.C,
  gamma: machineOptions.gamma,
  coef0: machineOptions.coef0,
  degree: machineOptions.degree,
  tolerance: machineOptions.tolerance,
}

/**
 * Use this system for linear SVMs if many rows are support vectors, because its messages grow only with the number of columns.
 *
 *   w ← 0; each of the S splits keeps the multipliers α of its rows on one mapper
 *   repeat:  map(split, w):      improve α for the SVM of the split's rows, given w; its own change Δw counts S times
 *                                emit (class, w + S·Δw)
 *            reduce(class, …):   w ← w + Σ Δw
 *   until    the duality gap is within the tolerance
 *
 * The abstract describes iterative MapReduce with any local solver. The subproblem is our reading; it is that of CoCoA+ (Ma et al. 2015),
 * with Nesterov's momentum, which restarts whenever the dual objective gets worse.
 *
 * With a `kernel`, it learns the SVMs of `svm-smo`. The support vectors V of each pair of classes replace w:
 *
 *   repeat:  map(split, V):      train a local SVM on the split's rows and V; emit (pair, its support vectors)
 *            reduce(pair, …):    V ← the support vectors of an SVM on V and all emitted rows
 *   until    no objective falls
 */
export const svmKe = defineRoleSystem({
  ...linearSystem,
  id: 'svm-ke',
  title: 'SVMs by iterative MapReduce',
  learnsWith: ({ kernel = 'none' }) => (kernel === 'none' ? 'linear' : 'kernel-machine'),
  module: import.meta.url,
  summary:
    'Mappers improve the multipliers of their splits, and reducers add up the changes of the weights or combine the support vectors. The job repeats.',
  reference: {
    authors: 'Ke, Jin, Xie, Cao',
    title: 'A distributed SVM method based on the iterative MapReduce',
    venue: 'IEEE International Conference on Semantic Computing',
    year: 2015,
  },
  isFromAbstract: true,
  rung: 'bit',
  evaluates:
    'the dual objective per row, summed over the classes; it converges to minus the penalised mean loss. With a kernel, that of `svm-smo`',
  bytesPerStep:
    'for all workers together: K·(8(d+1)·(w + S + 1) + 24·(S + 1)), and w·(48 + 4S + 4R) + R·(12 + 8S) + 20S for the tasks, with S splits, w = p and R = min(K, p); also one scalar sum. With a kernel, about 12·(w + 1) + 4S per support vector replace the first term',
  workloads: ['linear-svm/waveform', 'linear-svm/mnist'],
  deviations: [
    'By default, the SVM is linear, as in the abstract, and the local solver is dual coordinate descent.',
    'The abstract does not say how kernel SVMs are combined. We use a cascade of two layers with feedback (Graf et al. 2004), whose work and messages grow with the support vectors.',
    'Every worker has all rows, so the mappers send row numbers instead of support vectors.',
    'The linear multipliers are stored only on their mappers, so the run returns to its last checkpoint if one is lost.',
  ],
  recovery: { fixedWorkers: 'each worker has the multipliers of its splits' },
  tuning:
    'Set `splits` to the number of workers. More splits and a smaller `l2` need more iterations. ' +
    'Raise `sweeps` if the report shows that workers wait for messages. ' +
    'The options after `kernel` need a kernel function, and then replace all others except `splits`. On one machine, `svm-smo` is faster.',
  rows: 'all',
  hasCompanion: () => true,
  epochsPerStep: ({ kernel, sweeps }) => (kernel === 'none' ? sweeps : 1),
  options: {
    ...dualOptions,
    splits: option.integer({ default: 4, min: 1, max: 4096, doc: 'number of splits, which are the map tasks' }),
    ...sweepOptions,
    kernel: option.choice(['none', ...kernelNames], { default: 'none', doc: 'kernel function of the local SVMs; none: learn weights' }),
    ...kernelOptions,
  },
  metric: { name: 'dual objective', better: 'lower' },
  layOut: (shape, allocate) => layOutSplits(shape.options.kernel === 'none' ? shape : { ...shape, rows: 0 }, allocate),
  roles: {
    *site(site) {
      const { width: d, options, blocks } = site
      const { splits, kernel } = options
      if (site.classes === 0) throw new DataError('svm-ke: the target cannot be learned — expected classes, got values')
      // Workloads set some of these options, so they are no error.
      for (const [name, spec] of Object.entries(kernel === 'none' ? kernelOptions : { ...dualOptions, ...sweepOptions }))
        if (site.rank === 0 && options[name as keyof typeof options] !== spec.default)
          warn(`svm-ke: ${name} has no effect with kernel=${kernel}`)
      if (kernel !== 'none') return { state: yield* combineLocalMachines(site as MachineSite, splits) }

      const { outputs } = outputsOf(site)
      const local = openSplits(site)
      const partitions = Math.min(outputs, Math.max(1, site.worldSize - 1))
      const ofClass = (w: Float64Array, k: number): Float64Array => w.subarray(k * (d + 1), (k + 1) * (d + 1))

      const job = mapReduceJob({
        name: 'svm-ke',
        broadcast: { iteration: 'int32', momentum: 'float64', w: 'float64[]' },
        pair: { key: 'int32', ...result },
        output: result,
        map: (split, { w, ...how }) => upTo(outputs).map((key) => ({ key, ...local.improve(split, key, ofClass(w, key), how) })),
        reduce(_, [first, ...others]) {
          const { weights } = first
          for (const other of others) for (let j = 0; j <= d; j++) weights[j] += other.weights[j]
          for (let j = 0; j <= d; j++) weights[j] /= splits
          const total = (term: 'primal' | 'dual'): number => others.reduce((sum, other) => sum + other[term], first[term])
          return { primal: total('primal'), dual: total('dual'), weights }
        },
      })

      // Only the master changes these arrays. `progress` has the last dual objective, and for how many iterations it has fallen.
      const w = new Float64Array(site.resumed?.['dual:weights'].values ?? new Float64Array(outputs * (d + 1)))
      const progress = new Float64Array(site.resumed?.['dual:progress'].values ?? [0, 0])
      const saved = () => ({
        ...local.saved(),
        'dual:weights': { shape: [w.length], values: w },
        'dual:progress': { shape: [2], values: progress },
      })
      const weight = blocks.reduce((sum, block) => sum + block.weight, 0)
      for (let iteration = site.firstStep, goesOn = iteration < site.maxSteps; goesOn; iteration++) {
        const [before, falls] = progress
        const broadcast = { iteration, momentum: falls / (falls + 3), w }
        // Each job is a `mapReduce` of its own, so that the mappers can save their multipliers in between.
        const results = yield* mapReduce(site, [job], (master) => master.run(job, { splits, partitions, broadcast, pinned: true }))
        let [primal, dual] = [0, 0]
        for (const [k, found] of results ?? []) {
          primal += found.primal + local.penaltyOf(ofClass(w, k))
          dual += found.dual + local.penaltyOf(found.weights)
          ofClass(w, k).set(found.weights)
        }
        progress.set([dual, dual < before ? falls + 1 : 0])
        const isOpen = yield* site.sumOf(Number(primal + dual > options.tol * primal))
        site.endIf(isOpen === 0)
        goesOn = yield* site.step((options.l2 * dual) / weight, saved)
      }

      const coef = w.filter((_, at) => at % (d + 1) < d)
      const intercept = w.filter((_, at) => at % (d + 1) === d)
      return { state: { coef: { shape: [outputs, d], values: coef }, intercept: { shape: [outputs], values: intercept } } }
    },
  },
})
