import { letIdleThreadsSleep } from '../../nn/runtime/onednn/library.ts'
import { startThreadsAhead } from '../../fabric/launchers/resting-threads.ts'
import { hasOrtLibrary, sendNoTelemetry } from '../../nn/runtime/ort-library.ts'
import type { SpreadOptions } from '../options/spec.ts'
import { givenWorkers, type Spread } from './spread.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { fabricOf } from '../../fabric/host-choice.ts'

/** Starts the threads of a run before its options are checked. Planning and loading the rows then hide their start. */
export function threadsAhead(options: SpreadOptions | undefined): AsyncDisposable | undefined {
  const [fabric, memory] = [fabricOf(options ?? {}), options?.memory]
  const workers = givenWorkers(options ?? {}) ?? 1
  // The memory plan would count the threads twice: as workers, and as a part of this process.
  if (fabric !== 'threads' || memory !== undefined || !Number.isInteger(workers)) return undefined
  // Change the environment first, because that is not safe while a starting thread reads it.
  sendNoTelemetry()
  letIdleThreadsSleep()
  return startThreadsAhead(workers)
}

/**
 * Sets up ONNX Runtime on a free core while the threads still load the package. This takes 20 ms, once per process. If it fails, the
 * workers try again and report the error.
 */
export function backendAhead({ fabric, workers }: Spread): void {
  if (fabric === 'threads' && workers < availableCores()) hasOrtLibrary()
}
