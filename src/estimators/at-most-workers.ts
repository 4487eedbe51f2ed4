import { workersOf } from '../run/launch/spread.ts'
import type { FitOptions } from './estimator.ts'

/**
 * Fewer workers than were asked for, where more would only wait for each other and any number learns alike. Who names a fabric or a system, or says what ranks have or
 * suffer, gets all.
 */
export function atMostWorkers(most: number, how: FitOptions): FitOptions {
  const isOpen = [how.fabric, how.system, how.partition, how.faults, how.network, how.hosts, how.threadsPerProcess].every(
    (each) => each === undefined,
  )
  return isOpen && workersOf(how) > most ? { ...how, workers: most } : how
}
