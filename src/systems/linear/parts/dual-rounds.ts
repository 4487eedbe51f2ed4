/** CoCoA+ (Ma et al. 2015) for `lin-dual`. The rows of each worker are one split of `dual-splits.ts`, and an all-reduce ends each round. */
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { outputsOf } from './design.ts'
import { withOwnRows } from './divided-rows.ts'
import type { DualOptions } from './dual-machines.ts'
import { layOutSplits, openSplits } from './dual-splits.ts'

type Options = DualOptions & { readonly tol: number }

/** A round visits each row once for its loss, and this many times to improve its multiplier. */
const sweeps = 3

const asOneSplit = (options: Options) => ({ ...options, splits: 1, sweeps })

export function layOutRounds(shape: RoleShape<Options>, allocate: Allocate) {
  return layOutSplits({ ...shape, rows: shape.ownRows, options: asOneSplit(shape.options) }, allocate)
}

/** Trains until the duality gap is at most `tol` times the objective. @param visits - The number of visits to each row in a step */
export function* learnInRounds(site: Site<ReturnType<typeof layOutRounds>, Options>, visits: number): Task<State> {
  const { width: d, worldSize, options, blocks, resumed } = site
  const { outputs } = outputsOf(site)
  const local = openSplits(withOwnRows({ ...site, options: asOneSplit(options) }), worldSize)
  const w = new Float64Array(resumed?.['dual:weights'].values ?? new Float64Array(outputs * (d + 1)))
  /** The last dual objective, and for how many rounds it has fallen. */
  const progress = new Float64Array(resumed?.['dual:progress'].values ?? [0, 0])
  /** The proposed weights, followed by the primal and the dual terms of the rows. */
  const sums = new Float64Array(w.length + 2)
  const ofClasses = Array.from({ length: outputs }, (_, k) => w.subarray(k * (d + 1), (k + 1) * (d + 1)))
  const penalty = (): number => ofClasses.reduce((sum, weights) => sum + local.penaltyOf(weights), 0)

  /** @returns whether the SVMs have converged */
  function* round(iteration: number): Task<boolean> {
    const [before, falls] = progress
    sums.fill(0, w.length)
    for (const [k, weights] of ofClasses.entries()) {
      const found = local.improve(0, k, weights, { iteration, momentum: falls / (falls + 3) })
      sums.set(found.weights, k * (d + 1))
      sums[w.length] += found.primal
      sums[w.length + 1] += found.dual
    }
    yield* site.sum(sums)
    const primal = sums[w.length] + penalty()
    for (let j = 0; j < w.length; j++) w[j] = sums[j] / worldSize
    const dual = sums[w.length + 1] + penalty()
    progress[0] = dual
    progress[1] = dual < before ? falls + 1 : 0
    return primal + dual <= options.tol * primal
  }

  const saved = (): State => ({
    ...local.saved(),
    'dual:weights': { shape: [w.length], values: w },
    'dual:progress': { shape: [2], values: progress },
  })
  const rounds = visits / (sweeps + 1)
  const weight = blocks.reduce((sum, block) => sum + block.weight, 0)
  for (let step = site.firstStep, goesOn = step < site.maxSteps; goesOn; step++) {
    let hasConverged = false
    for (let at = 0; at < rounds && !hasConverged; at++) hasConverged = yield* round(step * rounds + at)
    site.endIf(hasConverged)
    goesOn = yield* site.step((options.l2 * progress[0]) / weight, saved)
  }
  return {
    coef: { shape: [outputs, d], values: w.filter((_, at) => at % (d + 1) < d) },
    intercept: { shape: [outputs], values: w.filter((_, at) => at % (d + 1) === d) },
  }
}
