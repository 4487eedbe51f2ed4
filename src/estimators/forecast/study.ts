/** The work on one series in one fold. */
import type { ItemTask } from '../../data/splits/task.ts'
import { adjust, effectsOf } from './adjust.ts'
import { lookAhead, type Outlook } from './outlook.ts'
import { type Frame, pastOf, pastUntil, type Series } from './past.ts'

/** A series with the time of a fold's cutoff, and the positions after which its windows start. */
export interface Task {
  readonly series: Series
  readonly cutoff: number
  readonly origins: readonly number[]
}

/** The adjusted values up to the cutoff, from which the regressors learn, and the outlook of each window. */
export interface Study {
  readonly values: Float64Array
  readonly outlooks: readonly Outlook[]
}

/** Like the regressors, the effects are learned once for a fold. */
export function study({ series, cutoff, origins }: Task, frame: Frame): Study {
  const [before, pasts] = [pastUntil(series, cutoff), origins.map((origin) => pastOf(series, origin))]
  const learned = before.values.length > 0 ? before : (pasts[0] ?? before)
  const effects = effectsOf(learned, frame, (pasts.at(-1) ?? before).values.length + frame.horizon)
  return { values: adjust(before, effects).values, outlooks: pasts.map((past) => lookAhead(past, effects, frame)) }
}

export const studySeries: ItemTask<Frame, readonly Task[], Study[]> = {
  module: import.meta.url,
  name: 'studySeries',
  start: (frame) => (tasks) => tasks.map((task) => study(task, frame)),
}
