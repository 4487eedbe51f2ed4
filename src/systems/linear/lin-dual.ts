import { type DualMachine, dualKernels } from '../../base/kernels/dual-rows.ts'
import { convertedRows } from '../../base/kernels/stored-rows.ts'
import { rowsInPlace } from '../shared/float-rows.ts'
import { countedRows, dualObjective, joinMachines, layOutDual, openMachines, savedMachines } from './parts/dual-machines.ts'
import { DataError } from '../../base/errors.ts'
import { Segment } from '../../base/memory/segment.ts'
import { word } from '../../base/rng.ts'
import { defineRoleSystem, option } from '../define.ts'
import { dualOptions } from './parts/objective-options.ts'
import { layOutRounds, learnInRounds } from './parts/dual-rounds.ts'
import { classesOrRows, dividesRows, parallel, warnOfIdleWorkers } from './parts/divided-rows.ts'
import { linearSystem } from './parts/linear-system.ts'

/** The budget of a step, in visits per row. Rows that are skipped leave their visits to the others. */
const visitsPerStep = 20

/** Gradients below this fraction of the largest gradient of the last sweep are skipped. */
const shareOfLargest = 0.1

/** A row is dropped if it is pushed outwards by this fraction of the largest gradient. With the hinge loss, dropped rows return more often. */
const shrinking = { squaredHinge: 0.5, hinge: 1 }

/** The random stream for the order of the rows. */
const orderStream = 32

/**
 * Use this system for linear SVMs on sparse rows or with many classes, like LinearSVC in scikit-learn.
 *
 * It minimises the dual ½|w|² + Σ ½bᵢαᵢ² − αᵢ, with w = Σ αᵢyᵢxᵢ and 0 ≤ αᵢ ≤ uᵢ, one multiplier at a time.
 *
 *   step:  rows ← all rows, in random order
 *          repeat:  for each of the rows:  g = yᵢ·w·xᵢ − 1 + bᵢαᵢ
 *                     drop the row                if αᵢ is at a bound, and g pushes outwards by a share of the last max |g|
 *                     αᵢ ← αᵢ − g / (|xᵢ|² + bᵢ)  clipped to its bounds; update w
 *          until    no |g| exceeds the tolerance
 *   stop when the first sweep of a step, which covers all rows, is within the tolerance
 *
 * With `parallel=rows`, each worker improves its rows’ multipliers, and the changes of w are added five times per step. This is
 * CoCoA+ (Ma et al. 2015) with momentum. It stops when the duality gap is at most `tol` times the objective.
 */
export const linDual = defineRoleSystem({
  ...linearSystem,
  id: 'lin-dual',
  title: 'Linear SVMs by dual coordinate descent',
  module: import.meta.url,
  summary: 'Linear SVMs by dual coordinate descent, one-vs-rest. Each worker trains some of the classes, or some of the rows.',
  reference: {
    authors: 'Hsieh, Chang, Lin, Keerthi, Sundararajan',
    title: 'A dual coordinate descent method for large-scale linear SVM',
    venue: 'ICML',
    year: 2008,
    place: 'algorithm 3',
  },
  rung: 'bit',
  evaluates: 'the dual objective per row, summed over the classes; it converges to minus the penalised mean loss',
  bytesPerStep: '32(p−1)/p; once 8·(d+1)·K·2(p−1)/p. With `parallel=rows`, 5·8·((d+1)·K + 2)·2(p−1)/p',
  solvesDual: true,
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'Steps are over-relaxed by a factor of up to 1.6 (Mangasarian, Musicant 1999), and large gradients are treated before small ones.',
    'Two classes need only one SVM, so one worker trains and the others wait, unless `parallel` is `rows`.',
  ],
  recovery: { fixedWorkers: 'each worker has the multipliers of its classes or rows' },
  tuning:
    'Raise `l2` if the model overfits. If the rows have large norms relative to `l2`, `lin-newton-cg` is faster. `parallel=rows` divides the memory and uses all workers, but may need twenty times as many steps.',
  ...classesOrRows,
  epochsPerStep: () => visitsPerStep,
  options: {
    ...dualOptions,
    tol: option.number({
      default: 1e-4,
      min: 0,
      doc: 'stop when no gradient of the dual exceeds this; the gradients start at 1; with parallel=rows, it limits the relative duality gap',
    }),
    parallel,
  },
  metric: { name: 'dual objective', better: 'lower' },
  layOut: (shape, allocate) =>
    dividesRows(shape) ? { ofRows: layOutRounds(shape, allocate) } : { ofClasses: layOutDual(shape, allocate) },
  roles: {
    *site(given) {
      if (given.classes === 0) throw new DataError('lin-dual: the target cannot be learned — expected classes, got values')
      const { ofRows, ofClasses } = given.memory
      if (ofRows) return { state: yield* learnInRounds({ ...given, memory: ofRows }, visitsPerStep) }
      const site = { ...given, memory: ofClasses! }
      warnOfIdleWorkers('lin-dual', site, 'use lin-newton-cg for speed, or set the system option parallel=rows to divide the memory')
      const { data, blocks, seed, memory, options } = site
      const kernels = dualKernels(Segment.of(memory.weights) as Segment)
      const rows = rowsInPlace(data) ?? convertedRows(data, memory.conversion)
      const counted = countedRows(site)

      /** Takes one step. @returns whether the SVM has converged */
      function learn(machine: DualMachine, orders: number): boolean {
        const { order, largest } = machine
        order.set(counted)
        let [most, least] = [Number.POSITIVE_INFINITY, options.tol]
        for (let count = counted.length, visits = 0, sweeps = 0; visits < visitsPerStep * counted.length; sweeps++) {
          visits += count
          count = kernels.sweep(rows, machine, count, { most: shrinking[options.loss] * most, least, seed: orders + sweeps })
          most = largest[0]
          if (most <= options.tol) return sweeps === 0
          least = shareOfLargest * most
        }
        return false
      }

      const machines = openMachines(site)
      const weight = blocks.reduce((sum, block) => sum + block.weight, 0)
      let left = machines
      for (let step = site.firstStep, goesOn = step < site.maxSteps; goesOn; step++) {
        left = left.filter((machine) => !learn(machine, word(seed, orderStream, step, machine.output)))
        const objective = machines.reduce((sum, machine) => sum + dualObjective(machine), 0)
        const told = Float64Array.of(left.length, (options.l2 * objective) / weight)
        yield* site.sum(told)
        site.endIf(told[0] === 0)
        goesOn = yield* site.step(told[1], () => savedMachines(memory))
      }
      return { state: yield* joinMachines(site, machines) }
    },
  },
})
