/**
 * Bayesian optimisation. It models the loss with a Gaussian process, and suggests the candidate with the highest expected improvement.
 * @see Snoek, Larochelle, Adams, Practical Bayesian optimization of machine learning algorithms, NIPS 2012
 */
import type { Rng } from '../../../base/rng.ts'
import { mean } from '../../../base/statistics.ts'
import { fitScales, type Posterior, posterior } from './gaussian-process.ts'
import { normalBelow, normalDensity } from './normal.ts'
import { type Axis, axesOf, byLoss, type Candidate, candidateAt, type Observed, pointOf, type Space, snapped } from './space.ts'
import { randomPoint, suggestRandom } from './suggest-random.ts'

/** The time grows with the cube of the points, so a longer history is thinned out. */
const maxPoints = 100
/** The number of random points at which the search for the highest expected improvement starts. */
const draws = 500
const climbs = 4
const stepsPerClimb = 60

/**
 * Suggests the next candidate. The same arguments give the same result.
 * @param pending - Candidates without a loss yet. They count with their predicted loss, so that parallel workers try different regions.
 * @param startup - Suggestions are random until this many candidates are observed or pending
 */
export function suggestGp(space: Space, observed: readonly Observed[], pending: readonly Candidate[], rng: Rng, startup = 10): Candidate {
  const sorted = byLoss(observed)
  const known = thinned(sorted)
  const values = standardised(known.map(({ loss }) => loss))
  if (values === undefined || observed.length + pending.length < startup) return suggestRandom(space, rng)
  const axes = axesOf(space)
  const centred = (point: readonly number[]): number[] => point.map((coordinate) => (Number.isNaN(coordinate) ? 0.5 : coordinate))
  const points = known.map(({ options }) => centred(pointOf(axes, options)))
  const scales = fitScales(axes, points, values)
  let predict = posterior(axes, points, values, scales)
  if (pending.length > 0) {
    const believed = pending.map((options) => centred(pointOf(axes, options)))
    values.push(...believed.map((point) => predict(point).mean))
    predict = posterior(axes, [...points, ...believed], values, scales)
  }

  const lowest = Math.min(...values)
  const tried = new Set([...sorted.map(({ options }) => options), ...pending].map((options) => String(pointOf(axes, options))))
  const rated = (near: readonly number[]) => {
    const point = snapped(axes, near)
    return { point, loss: tried.has(String(point)) ? 1 : -expectedImprovement(predict(centred(point)), lowest) }
  }
  const drawn = byLoss(Array.from({ length: draws }, () => rated(randomPoint(axes, rng))))
  const starts = [rated(pointOf(axes, known[0].options).map((own, at) => (Number.isNaN(own) ? drawn[0].point[at] : own))), ...drawn]
  const tops = starts.slice(0, climbs).map((start) => {
    let top = start
    for (let step = 0; step < stepsPerClimb; step++) {
      const next = rated(neighbour(axes, top.point, 0.2 * 0.02 ** (step / stepsPerClimb), rng))
      if (next.loss < top.loss) top = next
    }
    return top
  })
  return candidateAt(axes, centred(byLoss(tops)[0].point))
}

/** E[max(0, lowest − loss)] for a normal loss. */
function expectedImprovement({ mean, deviation }: ReturnType<Posterior>, lowest: number): number {
  const z = (lowest - mean) / deviation
  // Far below the mean, the two terms cancel, so their asymptotic form is used.
  return deviation * (z < -5 ? normalDensity(z) / (z * z + 3) : z * normalBelow(z) + normalDensity(z))
}

/** Keeps the best candidates, and evenly spaced ones of the others. */
function thinned(sorted: readonly Observed[]): readonly Observed[] {
  if (sorted.length <= maxPoints) return sorted
  const half = maxPoints / 2
  return Array.from(
    { length: maxPoints },
    (_, at) => sorted[at < half ? at : half + Math.floor(((at - half) * (sorted.length - half)) / half)],
  )
}

/** Scales losses to mean 0 and variance 1. A failure counts as the worst loss. @returns undefined if the losses do not differ */
function standardised(losses: readonly number[]): number[] | undefined {
  const worst = Math.max(...losses.filter(Number.isFinite))
  const values = losses.map((loss) => (Number.isFinite(loss) ? loss : worst))
  if (values.every((value) => value === worst)) return undefined
  const centre = mean(values)
  const deviation = Math.sqrt(mean(values.map((value) => (value - centre) ** 2)))
  return values.map((value) => (value - centre) / deviation)
}

function neighbour(axes: readonly Axis[], point: readonly number[], radius: number, rng: Rng): number[] {
  return axes.map(({ choices }, at) => {
    if (choices > 0) return rng.uniform() < 0.5 / axes.length ? rng.integer(choices) : point[at]
    return Math.min(1, Math.max(0, point[at] + radius * rng.normal()))
  })
}
