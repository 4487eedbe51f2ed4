/** Converts between the units of an environment and the numbers near 1 that networks learn from. */
import type { F32 } from '../../../../base/memory/dtype.ts'
import type { AnyEnvironmentSpec } from '../environment.ts'
import { type BatchedSpec, type EnvironmentBatch, hasEnded, openEnvironments } from '../environment-batch.ts'

/** An agent works with `(value − centre) / unit`. The arrays have one number for each value, or a single one for all values. */
export interface Scale {
  readonly centre: readonly number[]
  readonly unit: readonly number[]
}

/** An agent learns from `(reward − centre) / unit`. */
export interface RewardScale {
  readonly centre: number
  readonly unit: number
  /**
   * With a `centre`, the usual length of an episode. A task that ends at another step gets the difference in its last reward. So all
   * returns change by the same amount, and an early end is as good or as bad as before.
   */
  readonly steps: number
}

/** The scales of a run. A part is absent if its numbers are used as they are. */
export interface Scales {
  readonly observations?: Scale
  readonly actions?: Scale
  readonly rewards?: RewardScale
}

/** The environment as an agent sees it. Its `points` keep their units, so all reported returns do. */
export function scaledEnvironment(spec: AnyEnvironmentSpec, scales: Scales): BatchedSpec {
  return { ...spec, open: (count, random) => scaledBatch(openEnvironments(spec, count, random), scales) }
}

function scaledBatch(own: EnvironmentBatch, scales: Scales): EnvironmentBatch {
  const { count, points, terminated, truncated } = own
  const arrayOf = (name: keyof Scales): F32 => (scales[name] ? new Float32Array(own[name].length) : own[name])
  const [observations, actions, rewards] = [arrayOf('observations'), arrayOf('actions'), arrayOf('rewards')]
  /** The number of steps in the episode of each row. It is 0 in the step that only starts an episode. */
  const taken = new Int32Array(count)

  function observe(): void {
    if (scales.observations === undefined) return
    const { centre, unit } = scales.observations
    for (let at = 0; at < observations.length;)
      for (let i = 0; i < unit.length; i++, at++) observations[at] = (own.observations[at] - centre[i]) / unit[i]
  }

  function act({ centre, unit }: Scale): void {
    for (let at = 0; at < actions.length;) for (let i = 0; i < unit.length; i++, at++) own.actions[at] = centre[i] + unit[i] * actions[at]
  }

  function reward({ centre, unit, steps }: RewardScale): void {
    for (let e = 0; e < count; e++) {
      const shares = taken[e] === 0 ? 0 : 1 + terminated[e] * (steps - taken[e])
      rewards[e] = (own.rewards[e] - shares * centre) / unit
    }
  }

  observe()
  return {
    ...{ count, observations, actions, rewards, points, terminated, truncated },
    step() {
      for (let e = 0; e < count; e++) taken[e] = hasEnded(own, e) ? 0 : taken[e] + 1
      if (scales.actions) act(scales.actions)
      own.step()
      observe()
      if (scales.rewards) reward(scales.rewards)
    },
    restart(random) {
      own.restart(random)
      for (const array of [taken, rewards]) array.fill(0)
      observe()
    },
  }
}
