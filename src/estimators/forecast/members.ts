/** The models that a forecast averages. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { featuresOf } from './features.ts'
import { type Method, type Outlook, outlookOf, withinBounds } from './outlook.ts'
import { type Frame, meanOver, type Past } from './past.ts'

/** A fitted regressor. */
export interface Learner {
  predict(rows: number[][]): ArrayLike<number> | Promise<ArrayLike<number>>
  toBytes(): Uint8Array
}

/** The name of a {@link Method}, or the id of an estimator with its fitted model. */
export interface Member {
  readonly name: string
  readonly learner?: Learner | undefined
}

/** The name of the method that every forecast is compared with. */
export const baseline = 'seasonal naive'

/** A regressor predicts about this many rows in one call. */
const batchRows = 2000

/** Forecasts all steps after each past, with the effects of known columns and special days, and within the bounds. */
export async function forecastWith(
  { name, learner }: Member,
  pasts: readonly Past[],
  frame: Frame,
  signal?: AbortSignal,
): Promise<number[][]> {
  const paths: number[][] = []
  const size = Math.ceil(batchRows / frame.horizon)
  for (let first = 0; first < pasts.length; first += size) {
    // Signals arrive only between turns of the event loop.
    if (signal) await setImmediate()
    throwIfAborted(signal)
    const batch = pasts.slice(first, first + size)
    const outlooks = batch.map((past) => outlookOf(past, frame))
    const plain = learner ? await learnedPaths(learner, batch, frame) : outlooks.map((outlook) => outlook.paths[name as Method])
    paths.push(...plain.map((path, at) => withEffects(path, outlooks[at])))
  }
  return paths
}

async function learnedPaths(learner: Learner, pasts: readonly Past[], frame: Frame): Promise<number[][]> {
  const all = pasts.map((past) => featuresOf({ ...past, values: outlookOf(past, frame).values }, frame))
  const rows = all.flatMap((features) => (features ? Array.from({ length: frame.horizon }, (_, at) => features.row(at + 1)) : []))
  const predicted = rows.length > 0 ? await learner.predict(rows) : []
  let row = 0
  return all.map((features, at) => {
    const { paths, trust } = outlookOf(pasts[at], frame)
    const smoothed = paths['exponential smoothing']
    if (!features) return smoothed
    return trust.map((share, step) => share * (features.level + predicted[row++] * features.scale) + (1 - share) * smoothed[step])
  })
}

/** The last value replaces a forecast that has overflowed. */
function withEffects(path: readonly number[], outlook: Outlook): number[] {
  return path.map((value, step) => {
    const forecast = value * outlook.factors[step] + outlook.shifts[step]
    return withinBounds(Number.isFinite(forecast) ? forecast : outlook.flat[step], outlook)
  })
}

/** Averages the results of {@link forecastWith} for several members. */
export function averaged(members: readonly number[][][]): number[][] {
  return members[0].map((path, at) => path.map((_, step) => meanOver(members.length, (member) => members[member][at][step])))
}
