/** Measures the numbers of an environment with random actions. */
import { rng } from '../../../../base/rng.ts'
import { seesImages } from '../agent-form.ts'
import { type AnyEnvironmentSpec, widthOf } from '../environment.ts'
import { hasEnded, openEnvironments } from '../environment-batch.ts'

/** The numbers that random actions have met. */
export interface RandomPlay {
  /** The range of each value of an observation. All values of an image have one range, because convolutions share their weights. */
  readonly low: Float32Array
  readonly high: Float32Array
  readonly rewards: number[]
  /** The number of steps of each finished episode. */
  readonly lengths: number[]
  /** The largest magnitude of the sum of an episode's rewards so far. */
  largestReturn: number
}

/** The random stream of this measurement. Neither training nor evaluations use it. */
const stream = 902

/** Some values, such as a goal, change only between episodes. So the measurement first looks at this many starts. */
const starts = 30

/** The measurement takes `steps` steps. While it has seen no reward, it continues up to `sparseSteps`. */
const [steps, sparseSteps] = [2000, 20_000]

/** A slow environment gets at most this time for the starts, and again for the steps, in ms. */
const mostMs = 3000

/** If the environment fails, the result has what came before. The run then reports that failure, with its usual advice. */
export function playRandomly(spec: AnyEnvironmentSpec, seed: number): RandomPlay {
  const width = seesImages(spec) ? 1 : widthOf(spec)
  const [low, high] = [new Float32Array(width).fill(Number.POSITIVE_INFINITY), new Float32Array(width).fill(Number.NEGATIVE_INFINITY)]
  const seen: RandomPlay = { low, high, rewards: [], lengths: [], largestReturn: 0 }
  try {
    play(spec, seed, seen)
  } catch {
    // A run with replaceable actors may even survive the failure.
  }
  return seen
}

function play(spec: AnyEnvironmentSpec, seed: number, seen: RandomPlay): void {
  const { bounds, actions } = spec
  const random = rng(seed, stream)
  const batch = openEnvironments(spec, 1, random)
  const draw = (i: number): number =>
    bounds ? bounds.low[i] + random.uniform() * (bounds.high[i] - bounds.low[i]) : random.integer(actions)
  widen(seen, batch.observations)
  for (let start = 1, end = performance.now() + mostMs; start < starts && performance.now() < end; start++) {
    batch.restart(random)
    widen(seen, batch.observations)
  }
  let [length, sum, limit] = [0, 0, sparseSteps]
  for (let step = 0, end = performance.now() + mostMs; step < limit && performance.now() < end; step++) {
    const isStart = hasEnded(batch, 0)
    for (let i = 0; i < batch.actions.length; i++) batch.actions[i] = draw(i)
    batch.step()
    // The observation after the end of a task may be anything.
    if (batch.terminated[0] === 0) widen(seen, batch.observations)
    ;[length, sum] = isStart ? [0, 0] : [length + 1, sum + batch.points[0]]
    if (isStart) continue
    seen.rewards.push(...batch.rewards)
    seen.largestReturn = Math.max(seen.largestReturn, Math.abs(sum))
    if (sum !== 0) limit = steps
    if (hasEnded(batch, 0)) seen.lengths.push(length)
  }
}

function widen({ low, high }: RandomPlay, observations: Float32Array): void {
  for (let at = 0; at < observations.length; at++) {
    const i = at % low.length
    low[i] = Math.min(low[i], observations[at])
    high[i] = Math.max(high[i], observations[at])
  }
}
