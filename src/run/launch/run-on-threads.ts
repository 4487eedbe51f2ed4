import { throwIfAborted } from '../../base/abort.ts'
import { errorFromJSON } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { launch } from '../../fabric/launchers/index.ts'

/** Runs a rank module on threads of this machine, without a record, and returns each rank's result. Later runs reuse the threads. */
export async function runOnThreads<Result>(module: URL, job: object, workers: number, signal?: AbortSignal): Promise<Result[]> {
  // One worker may get much more work than the others.
  const how = { fabric: 'threads', keepThreads: true, timeoutMs: 3_600_000 } as const
  const { results, error } = await launch<object, Result>({ ...how, module, job, workers, ...present({ signal }) })
  throwIfAborted(signal)
  if (error) throw errorFromJSON(error)
  return results as Result[]
}
