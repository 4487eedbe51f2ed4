import { workersOf } from '../run/launch/spread.ts'
import type { FitOptions } from './estimator.ts'

/**
 * Limits the number of workers, for fits where more workers would only wait and the result does not depend on their number. The limit is
 * not applied if the caller sets a fabric, a system, a partition, faults, a network, hosts or threads per process.
 */
export function atMostWorkers(most: number, how: FitOptions): FitOptions {
  const isOpen = [how.fabric, how.system, how.partition, how.faults, how.network, how.hosts, how.threadsPerProcess].every(
    (each) => each === undefined,
  )
  return isOpen && workersOf(how) > most ? { ...how, workers: most } : how
}
