import { type DualMachine, dualKernels } from '../../kernels/dual-rows.ts'
import { copyFloats, rowsInPlace } from '../../learners/float-rows.ts'
import { countedRows, dualObjective, joinMachines, layOutDual, openMachines, savedMachines } from '../../learners/linear/dual-machines.ts'
import { Segment } from '../../memory/segment.ts'
import { word } from '../../rng.ts'
import { defineRoleSystem, option } from '../define.ts'

/** Most visits of a step, for each row: one that is left out goes to the others. */
const visitsPerStep = 20

/** Slopes that are left alone, as a share of the largest of the last sweep. */
const shareOfLargest = 0.1

/** Stream of the orders in which rows are visited. */
const orderStream = 32

/**
 * Linear support vector machines by their dual, min ½|w|² + Σ ½bᵢαᵢ² − αᵢ with w = Σ αᵢyᵢxᵢ and 0 ≤ αᵢ ≤ uᵢ: one multiplier after the other. Each class against
 * all others is a machine of its own, and ranks share these out.
 *
 *   step:  rows ← all, in an order by chance
 *          repeat:  for each of the rows:  g = yᵢ·w·xᵢ − 1 + bᵢαᵢ
 *                     leave it out,               where αᵢ is pressed against its bound by more than the largest |g| before
 *                     αᵢ ← αᵢ − g / (|xᵢ|² + bᵢ)  within its bounds; w follows
 *          until    no |g| is above the tolerance
 *   end:   a step whose first sweep, over all rows, finds none
 */
export const linDual = defineRoleSystem({
  id: 'lin-dual',
  title: 'Linear support vector machines row by row, classes shared out over ranks',
  family: 'linear',
  module: import.meta.url,
  learns: 'linear',
  summary: 'Each class against all others is learned on one rank, which visits again and again those rows that decide.',
  reference: {
    authors: 'Hsieh, Chang, Lin, Keerthi, Sundararajan',
    title: 'A dual coordinate descent method for large-scale linear SVM',
    venue: 'ICML',
    year: 2008,
    place: 'algorithm 3',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the dual objective for each row, of all classes together: it falls to minus the mean loss with its penalty',
  bytesPerStep: '32(p−1)/p; once 8·(d+1)·K·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: [
    'Multipliers go up to 1.6 times as far as to where the dual is least (Mangasarian, Musicant 1999), and small slopes wait until the large ones are gone.',
    'Two classes are one machine, which one rank learns; the others wait.',
  ],
  tuning:
    'Raise l2 when rows that were held out are answered worse than the others. For rows that are long for their penalty lin-newton-cg is quicker.',
  takesWeights: true,
  takesSparse: true,
  rows: 'all',
  epochsPerStep: () => visitsPerStep,
  options: {
    loss: option.choice(['squaredHinge', 'hinge'], {
      default: 'squaredHinge',
      doc: 'of rows on the wrong side of their margin: how far they are off, or its square',
    }),
    l2: option.number({ default: 1, min: 1e-12, doc: 'λ₂ of the squared weights, beside the sum of the losses' }),
    fitIntercept: option.boolean({ default: true, doc: 'whether to fit an intercept' }),
    interceptL2: option.number({ default: 1, min: 1e-12, doc: 'λ₂ of the intercept' }),
    tol: option.number({ default: 1e-4, min: 0, doc: 'stop when no slope of the dual is larger; at the start they are 1' }),
  },
  metric: { name: 'dual objective', better: 'lower' },
  layOut: layOutDual,
  roles: {
    *site(site) {
      const { data, blocks, seed, memory, options } = site
      const { copied } = memory
      const kernels = dualKernels(Segment.of(copied) as Segment)
      const inPlace = rowsInPlace(data)
      if (!inPlace) copyFloats(data.features, data.scale, data.shift, copied)
      const rows = inPlace ?? { values: copied, width: data.width }
      const counted = countedRows(site)

      /** One step. @returns whether it changes nothing any more */
      function learn(machine: DualMachine, orders: number): boolean {
        const { order, largest } = machine
        order.set(counted)
        let [most, least] = [Number.POSITIVE_INFINITY, options.tol]
        for (let count = counted.length, visits = 0, sweeps = 0; visits < visitsPerStep * counted.length; sweeps++) {
          visits += count
          count = kernels.sweep(rows, machine, count, { most, least, seed: orders + sweeps })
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
        goesOn = (yield* site.step(told[1], () => savedMachines(memory))) && told[0] > 0
      }
      return { state: yield* joinMachines(site, machines) }
    },
  },
})
