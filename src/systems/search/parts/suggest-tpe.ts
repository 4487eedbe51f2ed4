/**
 * The tree-structured Parzen estimator. It models the density l of the best candidates and the density g of all others, and suggests a
 * candidate with a high ratio l / g.
 * @see Bergstra, Bardenet, Bengio, Kégl, Algorithms for hyper-parameter optimization, NIPS 2011, section 4
 */
import type { Rng } from '../../../base/rng.ts'
import { normalBelow, normalDensity } from './normal.ts'
import { type Axis, axesOf, byLoss, type Candidate, candidateAt, type Observed, pointOf, type Space, snapped } from './space.ts'
import { suggestRandom } from './suggest-random.ts'

/** Options of {@link suggestTpe}. */
export interface TpeOptions {
  /** Suggestions are random until this many candidates are observed or pending (default: 10). */
  readonly startup?: number
  /** The fraction of the observed candidates that form l (default: 0.1). */
  readonly gamma?: number
}

const maxGood = 25
/** The number of draws from l, of which the best is suggested. */
const draws = 24

/**
 * Suggests the next candidate. The same arguments give the same result.
 * @param pending - Candidates without a loss yet. They count as bad ones, so that parallel workers try different regions.
 */
export function suggestTpe(
  space: Space,
  observed: readonly Observed[],
  pending: readonly Candidate[],
  rng: Rng,
  { startup = 10, gamma = 0.1 }: TpeOptions = {},
): Candidate {
  const scored = observed.filter(({ loss }) => Number.isFinite(loss)).length
  if (scored === 0 || observed.length + pending.length < startup) return suggestRandom(space, rng)
  const axes = axesOf(space)
  const points = [...byLoss(observed).map(({ options }) => options), ...pending].map((options) => pointOf(axes, options))
  const numGood = Math.min(Math.max(1, Math.ceil(gamma * scored)), maxGood)
  const l = parzen(axes, points.slice(0, numGood), points.length)
  const g = parzen(axes, points.slice(numGood), points.length)
  const tried = new Set(points.map(String))
  const drawn = Array.from({ length: draws }, () => {
    const point = snapped(axes, l.draw(rng))
    return { point, loss: tried.has(String(point)) ? Number.POSITIVE_INFINITY : Math.log(g.density(point) / l.density(point)) }
  })
  const [best] = byLoss(drawn)
  return Number.isFinite(best.loss) ? candidateAt(axes, best.point) : suggestRandom(space, rng)
}

interface Density<Point> {
  density(point: Point): number
  draw(rng: Rng): Point
}

/** A mixture with one component at each point and a wide one as the prior. Each component is a product over the axes. */
function parzen(axes: readonly Axis[], points: readonly (readonly number[])[], numAll: number): Density<number[]> {
  const byAxis = axes.map(({ choices }, at) => {
    const centres = [...points.map((point) => point[at]), Number.NaN]
    return choices > 0 ? centres.map((centre) => aroundChoice(centre, choices, centres.length)) : aroundNumbers(centres, numAll)
  })
  const components = points.length + 1
  return {
    density(point) {
      let sum = 0
      for (let k = 0; k < components; k++) sum += byAxis.reduce((product, kernels, at) => product * kernels[k].density(point[at]), 1)
      return sum / components
    },
    draw(rng) {
      const k = rng.integer(components)
      return byAxis.map((kernels) => kernels[k].draw(rng))
    },
  }
}

/** Prefers one choice, more strongly in a mixture of many components. The centre NaN gives the prior. */
function aroundChoice(centre: number, choices: number, components: number): Density<number> {
  const uniform = Number.isNaN(centre) ? 1 : choices / (choices + components)
  return {
    density: (choice) => uniform / choices + (choice === centre ? 1 - uniform : 0),
    draw: (rng) => (rng.uniform() < uniform ? rng.integer(choices) : centre),
  }
}

/** One normal distribution on 0 to 1 for each centre, as wide as the distance to its farther neighbour. The centre NaN gives the prior. */
function aroundNumbers(centres: readonly number[], numAll: number): Density<number>[] {
  const sorted = centres.filter((centre) => !Number.isNaN(centre)).sort((a, b) => a - b)
  const narrowest = 1.5 / Math.min(100, numAll + 1)
  return centres.map((centre) => {
    if (Number.isNaN(centre)) return truncatedNormal(0.5, 1)
    const at = sorted.indexOf(centre)
    return truncatedNormal(centre, Math.max(narrowest, centre - (sorted[at - 1] ?? centre), (sorted[at + 1] ?? centre) - centre))
  })
}

function truncatedNormal(mean: number, deviation: number): Density<number> {
  const mass = deviation * (normalBelow((1 - mean) / deviation) - normalBelow(-mean / deviation))
  return {
    density: (x) => normalDensity((x - mean) / deviation) / mass,
    draw(rng) {
      for (;;) {
        const x = mean + deviation * rng.normal()
        if (x >= 0 && x <= 1) return x
      }
    },
  }
}
