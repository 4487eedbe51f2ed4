import { DataError, midRun } from '../../../base/errors.ts'
import type { Rng } from '../../../base/rng.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { enterUserCall, leaveUserCall } from '../../../base/user-call.ts'
import { type AnyEnvironmentSpec, type Environment, type Figure, infoOf } from './environment.ts'
import { notFinite } from './not-finite.ts'

type AnyEnvironment = Environment<number | Float32Array>

/** A user's environment whose results are checked, and whose calls must return within the timeout of a run. */
export function guarded(spec: AnyEnvironmentSpec): AnyEnvironmentSpec {
  // An environment with its own batches checks them itself.
  return 'open' in spec ? spec : { ...spec, ...infoOf(spec), make: (random) => new GuardedEnvironment(spec, random) }
}

class GuardedEnvironment implements AnyEnvironment {
  declare readonly draw?: () => readonly Figure[]
  readonly #id: string
  readonly #own: AnyEnvironment

  constructor(spec: AnyEnvironmentSpec, random: Rng) {
    this.#id = spec.id
    enterUserCall()
    try {
      this.#own = this.#returned('make', spec.make(random))
    } finally {
      leaveUserCall()
    }
    if (this.#own.draw) this.draw = this.#own.draw.bind(this.#own)
  }

  get terminated(): boolean {
    return this.#own.terminated
  }

  get truncated(): boolean {
    return this.#own.truncated
  }

  get state(): Float64Array {
    return this.#own.state as Float64Array
  }

  get rewards(): Float32Array {
    return this.#own.rewards as Float32Array
  }

  reset(into: Float32Array): void {
    enterUserCall()
    try {
      this.#returned('reset', this.#own.reset(into))
    } finally {
      leaveUserCall()
    }
    this.#check(into, false)
  }

  step(action: number | Float32Array, into: Float32Array): number {
    let reward: number
    enterUserCall()
    try {
      reward = this.#returned('step', this.#own.step(action, into))
    } finally {
      leaveUserCall()
    }
    this.#check(into, this.#own.terminated)
    // The players of a game may have their own rewards instead.
    if (!Number.isFinite(Number(reward)) && this.rewards === undefined) throw notFinite(this.#id, 'a reward', reward)
    return reward
  }

  #returned<T>(call: string, result: T): T {
    if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== 'function') return result
    // An unhandled rejection would end the thread with another error.
    Promise.resolve(result).catch(() => undefined)
    const fix = `remove async from ${call}; to load something first, use await at the top of the file`
    throw new DataError(faultText(`${this.#id}: ${call} is asynchronous`, 'its result at once', 'a promise', fix), midRun)
  }

  /** @param isUnused - Learners multiply the value of the last state of a task by 0, which does not remove a NaN */
  #check(observation: Float32Array, isUnused: boolean): void {
    for (let i = 0; i < observation.length; i++) {
      if (Number.isFinite(observation[i])) continue
      if (!isUnused) throw notFinite(this.#id, 'an observation', `${observation[i]} as value ${i}`)
      observation[i] = 0
    }
  }
}
