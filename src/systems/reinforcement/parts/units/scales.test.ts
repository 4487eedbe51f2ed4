import { expect, it } from 'vitest'
import { rng } from '../../../../base/rng.ts'
import type { AnyEnvironmentSpec } from '../environment.ts'
import { observationScale, rewardScale } from './choose-scales.ts'
import { playRandomly } from './random-play.ts'
import { scaledEnvironment } from './scales.ts'

/** An episode has `steps` steps, and each earns `base` plus the action. */
function paid(base: number, steps: () => number): AnyEnvironmentSpec {
  const make = () => ({
    ...{ terminated: false, truncated: false, left: 0 },
    reset() {
      ;[this.left, this.terminated] = [steps(), false]
    },
    step(action: unknown) {
      this.terminated = --this.left === 0
      return base + Number(action)
    },
  })
  return { id: 'paid', observation: [1], actions: 2, make }
}

it.each([2, 4, 7])('changes the return of an episode of %i steps by the same amount as that of any other', (steps) => {
  const own = paid(100, () => steps)
  const batch = scaledEnvironment(own, { rewards: { centre: 96, unit: 2, steps: 4 } }).open(1, rng(1))
  let [learned, reported] = [0, 0]
  for (let step = 0; step < 2 * (steps + 1); step++) {
    batch.step()
    ;[learned, reported] = [learned + batch.rewards[0], reported + batch.points[0]]
  }
  expect([learned / 2, reported / 2]).toEqual([(100 * steps - 4 * 96) / 2, 100 * steps])
})

it('keeps a constant in the rewards if the length of the episodes varies', () => {
  const random = rng(1)
  const [fixed, varying] = [paid(1000, () => 4), paid(1000, () => 1 + random.integer(5))]
  expect(rewardScale(fixed, playRandomly(fixed, 1))).toEqual({ centre: expect.closeTo(1000.5, 1), unit: 0.5, steps: 4 })
  expect(rewardScale(varying, playRandomly(varying, 1))).toEqual({ centre: 0, unit: 1024, steps: 0 })
})

it('divides the bytes of an image by 255, and scales other values one by one', () => {
  const scaleOf = (observation: number[], low: number[], high: number[]) =>
    observationScale(
      { id: 'seen', observation, actions: 2 },
      { low: Float32Array.from(low), high: Float32Array.from(high), rewards: [], lengths: [], largestReturn: 0 },
    )
  expect(scaleOf([1, 8, 8], [0], [200])).toEqual({ centre: [0], unit: [255] })
  expect(scaleOf([4], [0, 290, 0, 1000], [1, 300, 2 ** -9, 1000])).toEqual({
    centre: [0, 295, 2 ** -10, 1000],
    unit: [1, 4, 2 ** -10, 1024],
  })
})
