import { warn } from '../base/warn.ts'
import { type AutoOptions, choosesWorkers, fastestWorkers, mayBeFewer, mostWorkers } from '../run/launch/auto-workers.ts'
import { workersFor, workersOf } from '../run/launch/spread.ts'
import type { FitOptions } from './estimator.ts'
import { choosesOnHosts } from '../fabric/host-choice.ts'

/**
 * Limits the workers to the number of parts of a fit, because further ones would have no work. A number is not limited if the caller sets a
 * fabric, a system, a partition, faults, a network, hosts or threads per process. A number that is only an upper limit becomes `auto`.
 * @param why - The warning for a user who asks for more
 */
export function atMostWorkers(most: number, how: FitOptions & AutoOptions, why?: string): FitOptions & AutoOptions {
  const isOpen = [how.fabric, how.system, how.partition, how.faults, how.network, how.hosts, how.hostsFrom, how.threadsPerProcess].every(
    (each) => each === undefined,
  )
  const isChosen = how.workers === 'auto' || choosesOnHosts(how) || (isOpen && workersOf(how) === how[mostWorkers])
  if (isChosen) return { ...how, workers: 'auto', [mostWorkers]: Math.min(most, how[mostWorkers] ?? most) }
  if (why && workersOf(how) > most) warn(why)
  return isOpen && workersOf(how) > 1 ? { ...how, workers: Math.min(most, workersOf(how)), [mayBeFewer]: true } : how
}

/** The options for one of several fits that run at the same time. */
export const withShare = (workers: number, how: FitOptions): FitOptions =>
  how.workers === 'auto' && !choosesOnHosts(how) ? atMostWorkers(workers, how) : { ...how, ...workersFor(how, workers) }

/** The workers for independent fits of any model. `auto` assumes the cost of a small forest. */
export function workersForFits(how: FitOptions, fits: number, rows: number): number {
  return choosesWorkers(how) ? fastestWorkers(how, { seconds: fits * (0.01 + 1e-4 * rows) }) : workersOf(how)
}
