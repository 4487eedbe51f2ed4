/** The models that a forecast averages. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { featuresOf } from './features.ts'
import { type Frame, meanOver, type Past } from './past.ts'
import { smoothing } from './smoothing.ts'

/** A fitted regressor. */
export interface Learner {
  predict(rows: number[][]): ArrayLike<number> | Promise<ArrayLike<number>>
  toBytes(): Uint8Array
}

/** One of {@link methods}, or the id of an estimator with its fitted model. */
export interface Member {
  readonly name: string
  readonly learner?: Learner | undefined
}

/** Repeats the last known value at the same point of the season. Without one, it repeats the last value. */
export function seasonalNaive({ values }: Past, { seasons: [season = 1], horizon }: Frame): number[] {
  return Array.from({ length: horizon }, (_, step) => {
    let at = values.length - season + (step % season)
    while (Number.isNaN(values[at])) at -= season
    return values[at] ?? values.at(-1)
  })
}

/** The name of the method that every forecast is compared with. */
export const baseline = 'seasonal naive'

/** The methods that need only the past of one series. */
export const methods: Readonly<Record<string, typeof seasonalNaive>> = {
  [baseline]: seasonalNaive,
  'last value': (past, frame) => seasonalNaive(past, { ...frame, seasons: [] }),
  'exponential smoothing': smoothing,
}

/** Forecasts all steps after each past. A series without negative values gets no negative forecast. */
export async function forecastWith(
  { name, learner }: Member,
  pasts: readonly Past[],
  frame: Frame,
  signal?: AbortSignal,
): Promise<number[][]> {
  const paths: number[][] = []
  for (const past of pasts) {
    // Signals arrive only between turns of the event loop.
    if (signal) await setImmediate()
    throwIfAborted(signal)
    const path = learner ? await learnedPath(learner, past, frame) : methods[name](past, frame)
    const floor = floorOf(past)
    paths.push(path.map((value) => Math.max(floor, value)))
  }
  return paths
}

async function learnedPath(learner: Learner, past: Past, frame: Frame): Promise<number[]> {
  const features = featuresOf(past, frame)
  if (!features) return smoothing(past, frame)
  const predicted = await learner.predict(Array.from({ length: frame.horizon }, (_, at) => features.row(at + 1)))
  return Array.from(predicted, (value) => features.level + value * features.scale)
}

/** The lowest value that a forecast or its interval may have. */
export const floorOf = ({ values }: Past): number => (values.some((value) => value < 0) ? Number.NEGATIVE_INFINITY : 0)

/** Averages the results of {@link forecastWith} for several members. */
export function averaged(members: readonly number[][][]): number[][] {
  return members[0].map((path, at) => path.map((_, step) => meanOver(members.length, (member) => members[member][at][step])))
}
