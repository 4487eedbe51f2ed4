import { upTo } from '../../base/up-to.ts'
import type { ComparedRows } from './parts/kernel.ts'
import type { KernelRows } from './parts/kernel-rows.ts'
import { kernelOf, kernelSpaceOf, type MachineSite, solveAlone, startMachine } from './parts/machine.ts'
import { Machines } from './parts/machines.ts'
import { blocksOf, placesOf, someOf, type SvmRows, svmRowsOf } from './parts/svm-rows.ts'
import type { State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { machineOptions, machineSystem } from './parts/machine-options.ts'

/** The number of blocks that a worker solves per step. */
const blocksPerStep = 8

/**
 * Use this system for kernel SVMs if a pair of classes has tens of thousands of rows, of which few are support vectors. It is not exact.
 * With a few thousand rows per pair, it is no faster than `svm-smo`.
 *
 *   parallel stage:     replace K by a block diagonal matrix, so that each block of rows is a separate SVM
 *                       each worker solves some blocks, and marks their support vectors
 *                       one all-reduce of the marks
 *   sequential stage:   solve the SVM on the marked rows only, as `svm-smo` does
 *
 * With `shareKernel`, a block has rows of all classes. Its kernel matrix is computed once, for the SVMs of each class against the rest.
 *
 * The two stages follow the abstract. How the blocks are formed is our reading.
 */
export const svmDks = defineRoleSystem({
  ...machineSystem,
  id: 'svm-dks',
  title: 'Kernel SVMs with a block diagonal first stage',
  module: import.meta.url,
  summary: 'Workers train SVMs on blocks of rows, and drop the rows that are not support vectors. The final SVM learns from the rest.',
  reference: {
    authors: 'Dong, Krzyżak, Suen',
    title: 'Fast SVM training algorithm with decomposition on very large data sets',
    venue: 'IEEE Transactions on Pattern Analysis and Machine Intelligence 27(4)',
    year: 2005,
  },
  isFromAbstract: true,
  rung: 'bit',
  evaluates: 'the dual objective, summed over all SVMs; in the first stage, that of the blocks of a step',
  bytesPerStep: '8·2(p−1)/p in the first stage; once n·(classes − 1)/8·2(p−1)/p for the marks; then as `svm-smo` on the marked rows',
  recovery: { fixedWorkers: 'each worker has the multipliers of its part of the problem' },
  workloads: ['svm/waveform', 'svm/mnist'],
  deviations: [
    'Several classes are trained one-vs-one, like `SVC`, and by default each pair has its own blocks. The paper trains one-vs-rest.',
    'With `shareKernel`, the first stage is one-vs-rest. A pair then keeps those of its rows that support the SVM of either class. Two classes and regressions have only one SVM, so they have nothing to share.',
    'A block without support vectors, such as one that lacks a class, keeps all its rows.',
    'The workers also share the second stage.',
  ],
  tuning:
    'Raise `blockRows` if the second stage takes most of the time. Lower it if the first stage does. ' +
    'If most rows are support vectors, few are dropped, and `svm-smo` is faster. ' +
    '`shareKernel` computes fewer kernel values in the first stage, but keeps more rows. On 10,000 digits, it is nearer to the optimum, but slower.',
  rows: 'all',
  takesWeights: true,
  takesSparse: true,
  options: {
    ...machineOptions,
    blockRows: option.integer({ default: 1000, min: 2, doc: 'number of rows in a block of the first stage' }),
    shareKernel: option.boolean({ default: false, doc: 'all classes share the blocks and their kernel matrices' }),
  },
  roles: {
    *site(site) {
      const { options, rank, worldSize, resumed } = site
      const space = kernelSpaceOf(site)
      const svms = svmRowsOf(site)
      const shares = options.shareKernel && svms.length > 1
      const blocks = (shares ? [allClassesOf(site)] : svms).flatMap((svm) =>
        blocksOf(site, svm, Math.max(1, Math.ceil(svm.rows.length / options.blockRows))),
      )
      const own = blocks.filter((_, at) => at % worldSize === rank)
      const blockSteps = Math.ceil(blocks.length / (worldSize * blocksPerStep))
      /** One bit for each row of each SVM. Workers set different bits, so a sum joins them. */
      const marks = new Int32Array(resumed?.['dks:marks'].values ?? new Int32Array(Math.ceil(placesOf(site) / 32)))
      const saved: State = { 'dks:marks': { shape: [marks.length], values: marks } }
      const mark: Mark = (place) => (marks[place >> 5] |= 1 << (place & 31))

      let goesOn = site.firstStep < site.maxSteps
      for (let step = site.firstStep; goesOn && step < blockSteps; step++) {
        let objective = 0
        for (const block of own.slice(step * blocksPerStep, (step + 1) * blocksPerStep))
          objective += shares ? yield* markForAllClasses(site, block, space, mark) : markSupport(site, block, space, mark)
        goesOn = yield* site.step(yield* site.sumOf(objective), saved)
      }
      const marked = marks.slice()
      yield* site.sum(marked)

      const isMarked = (place: number): boolean => (marked[place >> 5] & (1 << (place & 31))) !== 0
      const kept = svms.map((svm) => someOf(svm, (at) => isMarked(svm.places[at])))
      const planned = kept.map((svm) => ({ size: svm.rows.length, list: () => svm }))
      const machines = new Machines(site, planned, space, site.firstStep > blockSteps ? resumed : undefined)
      while (goesOn) {
        const { objective, isSolved } = yield* machines.improve()
        site.endIf(isSolved)
        goesOn = yield* site.step(objective, () => ({ ...saved, ...machines.saved() }))
      }
      const keptRows = { shape: [kept.length], values: Int32Array.from(kept, ({ rows }) => rows.length) }
      return { state: { ...(yield* machines.join()), keptRows } }
    },
  },
})

/** Keeps the row with this place in the table of all coefficients for the second stage. */
type Mark = (place: number) => void

/** Solves a block of one SVM. @returns its dual objective */
function markSupport(site: MachineSite, block: SvmRows, space: ComparedRows, mark: Mark): number {
  const { smo, places } = solveAlone(site, block, space)
  const hasSupport = smo.coef.some((coef) => coef !== 0)
  for (const [at, place] of places.entries()) if (smo.coef[at] !== 0 || !hasSupport) mark(place)
  return smo.objective
}

/** The SVM of the first class against the rest, which has all rows with a weight. */
function allClassesOf({ data, rows: count }: MachineSite): SvmRows {
  const rows = Int32Array.from(upTo(count)).filter((row) => data.weight?.[row] !== 0)
  return { number: 0, rows, places: rows, positive: 0 }
}

/** Solves a block for each class against the rest, with one kernel matrix. @returns the sum of the dual objectives */
function* markForAllClasses(site: MachineSite, block: SvmRows, space: ComparedRows, mark: Mark): Task<number> {
  const classes = upTo(site.classes)
  let kernel: KernelRows | undefined
  let objective = 0
  for (const positive of block.rows.length > 0 ? classes : []) {
    const machine = startMachine(site, { ...block, positive })
    const { smo } = machine
    kernel ??= kernelOf(site, machine, space)
    while (yield* smo.improve(kernel));
    objective += smo.objective
    const hasSupport = smo.coef.some((coef) => coef !== 0)
    for (const row of block.rows.filter((_, at) => smo.coef[at] !== 0 || !hasSupport)) {
      // A row has one place for each other class.
      const own = site.data.targets[row]
      for (const other of own === positive ? classes : [positive]) if (other !== own) mark((other - Number(other > own)) * site.rows + row)
    }
  }
  kernel?.close()
  return objective
}
