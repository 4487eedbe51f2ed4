/** Decides which numbers of an environment need a scale. Numbers that networks learn well as they are get none. */
import { mean } from '../../../../base/statistics.ts'
import { seesImages } from '../agent-form.ts'
import type { EnvironmentInfo } from '../environment.ts'
import type { RandomPlay } from './random-play.ts'
import type { RewardScale, Scale } from './scales.ts'

/** Observations and rewards up to this magnitude are not too large. */
const largest = 4

/** A power of two adds no rounding error, and rarely depends on the seed. */
const powerOfTwo = (value: number): number => 2 ** Math.round(Math.log2(value))

/** Stretches −1 to 1 to the bounds. A Gaussian that starts with σ = 1 already explores bounds from ±1 to ±2. */
export function actionScale({ bounds }: EnvironmentInfo): Scale | undefined {
  if (bounds === undefined) return undefined
  const { low, high } = bounds
  if (high.every((most, i) => most === -low[i] && most >= 1 && most <= 2)) return undefined
  return { centre: high.map((most, i) => (most + low[i]) / 2), unit: high.map((most, i) => (most - low[i]) / 2) }
}

/** Moves each value that is large, or varies very little, to about −1 to 1. */
export function observationScale(environment: EnvironmentInfo, { low, high }: RandomPlay): Scale | undefined {
  if (!(low[0] <= high[0])) return undefined
  // A replay buffer stores bytes that are divided by 255 in one byte each.
  if (seesImages(environment) && low[0] >= 0 && high[0] > 64 && high[0] <= 255 && high[0] > 2 * low[0]) return { centre: [0], unit: [255] }
  const scales = Array.from(low, (least, i) => {
    const [centre, radius] = [Math.fround((high[i] + least) / 2), (high[i] - least) / 2]
    if (Math.max(-least, high[i]) <= largest && (radius === 0 || radius >= 1 / 8)) return { centre: 0, unit: 1 }
    return { centre, unit: powerOfTwo(radius || Math.abs(centre)) }
  })
  if (scales.every(({ centre, unit }) => centre === 0 && unit === 1)) return undefined
  return { centre: scales.map(({ centre }) => centre), unit: scales.map(({ unit }) => unit) }
}

/** The mean of the rewards in standard deviations, without its sign. It is 0 if all rewards are equal. */
export function rewardOffset({ rewards }: RandomPlay): number {
  const average = mean(rewards)
  return rewards.some((reward) => reward !== rewards[0]) ? Math.abs(average) / rootMeanSquare(rewards, average) : 0
}

/** Gives the rewards a size of about 1. It removes a large constant only if all episodes have one length, because it is then no incentive. */
export function rewardScale({ solvedAt = 0 }: EnvironmentInfo, play: RandomPlay): RewardScale | undefined {
  const { rewards, lengths, largestReturn } = play
  const earned = rewards.filter((reward) => reward !== 0)
  if (earned.length === 0) return undefined
  const centre = mean(rewards)
  if (Math.abs(centre) > largest && rewardOffset(play) > 10 && lengths.length > 1 && lengths.every((steps) => steps === lengths[0]))
    return { centre, unit: powerOfTwo(rootMeanSquare(rewards, centre)), steps: lengths[0] }
  const size = powerOfTwo(rootMeanSquare(earned, 0))
  if (size > largest) return { centre: 0, unit: size, steps: 0 }
  // Small costs per step often come with a goal that random actions do not reach. So the returns must be small, too.
  const unit = powerOfTwo(Math.max(size, largestReturn / 16, Math.abs(solvedAt) / 512))
  return unit < 1 / 16 ? { centre: 0, unit, steps: 0 } : undefined
}

function rootMeanSquare(values: readonly number[], centre: number): number {
  return Math.sqrt(mean(values.map((value) => (value - centre) ** 2)))
}
