import { movable } from '../../base/memory/movable.ts'
import { upTo } from '../../base/up-to.ts'
import { drawnOrder } from '../../data/rows/order.ts'
import type { Site } from '../../engine/roles/role.ts'
import { readVectors, splitSpaces } from './parts/split-spaces.ts'
import { interceptsIn, solveAlone } from './parts/machine.ts'
import { learnedMachines } from './parts/machines.ts'
import { blocksOf, placesOf, someOf, svmRowsOf } from './parts/svm-rows.ts'
import { mapReduce, type MapReduceMaster } from '../../engine/map-reduce/map-reduce.ts'
import { mapReduceJob } from '../../engine/map-reduce/job.ts'
import { backups } from '../shared/backups-option.ts'
import { defineRoleSystem, option } from '../define.ts'
import { machineOptions, machineSystem } from './parts/machine-options.ts'

/** One SVM. `places` are the positions of its coefficients in the table of all SVMs, and `unfinished` is 1 if it did not converge. */
const solution = { intercept: 'float64', objective: 'float64', unfinished: 'int32', places: 'int32[]', coef: 'float64[]' } as const

/**
 * Use this system for a quick approximation of a kernel SVM on many rows. It needs one MapReduce job, and continues if a worker is lost.
 *
 *   map(split):           for each pair of classes, train an SVM on the split's rows by SMO
 *                         emit (pair, its multipliers α and its intercept b)
 *   reduce(pair, SVMs):   join the α of all splits, and average the b
 *
 * So the decision function is the mean of those of the splits. The jobs follow the abstract, and the reducer is our reading.
 */
export const svmMrsmo = defineRoleSystem({
  ...machineSystem,
  id: 'svm-mrsmo',
  title: 'MRSMO: kernel SVMs by MapReduce',
  module: import.meta.url,
  summary: 'Mappers train SVMs on splits of the rows. Reducers join their support vectors into one model.',
  reference: {
    authors: 'Alham, Li, Liu, Hammoud',
    title: 'A MapReduce-based distributed SVM algorithm for automatic image annotation',
    venue: 'Computers & Mathematics with Applications 62(7)',
    year: 2011,
  },
  isFromAbstract: true,
  rung: 'bit',
  evaluates: 'the dual objective, summed over the SVMs of all splits',
  bytesPerStep:
    'once, for all workers together: 24 per coefficient, 32·(S + 1) per pair of classes, and w·(48 + 12S + 4w) + 20S for the tasks, with S splits and w = p',
  lacks: ['maxIter'],
  faultOutcome: 3,
  workloads: ['svm/waveform', 'svm/mnist'],
  deviations: [
    'Without `sameSplits`, each pair of classes draws its own random splits, with the same mix of classes. A split that lacks a class does not count for the pairs of that class.',
    'The reducer divides the multipliers by the number of splits, so that the scores keep their scale and regression works too.',
    'The run has one step, so its only checkpoint is the finished model.',
    'Every worker reads all labels. The mappers send row numbers, and the master reads the support vectors itself.',
  ],
  tuning:
    'Set `splits` to at least the number of workers. ' +
    'More splits train faster, but the model is less accurate and has more support vectors. With many classes, set `sameSplits` to save memory.',
  rows: 'splits',
  mayLose: true,
  hasCompanion: () => true,
  takesWeights: true,
  takesSparse: true,
  options: {
    ...machineOptions,
    splits: option.integer({ default: 4, min: 1, max: 4096, doc: 'number of splits, which are the map tasks' }),
    sameSplits: option.boolean({ default: false, doc: 'all pairs of classes use the same splits, so a mapper reads fewer rows' }),
    backups,
  },
  roles: {
    *site(site) {
      const { rows } = site
      const { splits, sameSplits } = site.options
      const labelled = { ...site, data: site.readSplit({ start: 0, end: rows }, 'targets') }
      const splitOf = sameSplits && splitOfRows(labelled, splits)
      const svms = svmRowsOf(labelled).map((svm) =>
        splitOf ? upTo(splits).map((split) => someOf(svm, (at) => splitOf[svm.rows[at]] === split)) : blocksOf(labelled, svm, splits),
      )
      const spaceOf = splitSpaces(site)

      const job = mapReduceJob({
        name: 'svm-mrsmo',
        pair: { key: 'int32', ...solution },
        output: solution,
        *map(split) {
          const blocks = svms.map((svm) => svm[split])
          const own = spaceOf(blocks)
          const interceptOf = interceptsIn(own.space)
          for (const [key, block] of blocks.entries()) {
            const machine = solveAlone(own.site, { ...block, rows: block.rows.map((row) => own.positions[row]) }, own.space)
            const { coef, objective, isUnfinished, problem } = machine.smo
            const canLearn = problem.low.some((bound) => bound < 0) && problem.high.some((bound) => bound > 0)
            // The first split has every class that has rows.
            if (split > 0 && !canLearn) continue
            const support = { places: machine.places.filter((_, at) => coef[at] !== 0), coef: coef.filter((each) => each !== 0) }
            yield { key, intercept: interceptOf(machine), objective, unfinished: Number(isUnfinished), ...support }
          }
        },
        reduce: (_, parts) => ({
          intercept: parts.reduce((sum, part) => sum + part.intercept, 0) / parts.length,
          objective: parts.reduce((sum, part) => sum + part.objective, 0),
          unfinished: Number(parts.some((part) => part.unfinished)),
          places: Int32Array.from(parts.flatMap((part) => [...part.places])),
          coef: Float64Array.from(parts.flatMap((part) => [...part.coef])).map((coef) => coef / parts.length),
        }),
      })

      return yield* mapReduce(site, [job], lead, { backups: site.options.backups })

      function* lead(master: MapReduceMaster) {
        if (site.resumed) return { state: site.resumed }
        const joined = [...(yield* master.run(job, { splits })).values()]
        const coef = new Float64Array(placesOf(site))
        for (const svm of joined) for (const [at, place] of svm.places.entries()) coef[place] = svm.coef[at]
        const intercepts = Float64Array.from(joined, (svm) => svm.intercept)
        const solutions = { coef, intercepts, unfinished: joined.filter((svm) => svm.unfinished).length }
        const state = learnedMachines(labelled, spaceOf([]).space, solutions, (support, into) => readVectors(site, support, into))
        const objective = joined.reduce((sum, svm) => sum + svm.objective, 0)
        site.report(1, objective)
        site.endIf(true)
        yield* site.save(state)
        for (const { values } of Object.values(state)) movable.add(values.buffer)
        return { state }
      }
    },
  },
})

/** Draws a split for each row, so that all splits have the same mix of classes. */
function splitOfRows({ data: { targets, weight }, rows, classes, seed }: Site, splits: number): Int32Array {
  const [splitOf, assigned] = [new Int32Array(rows), new Int32Array(classes + 1)]
  for (const row of drawnOrder(seed, 0, 0, rows)) if (weight?.[row] !== 0) splitOf[row] = assigned[classes && targets[row]]++ % splits
  return splitOf
}
