import type { KeptForCall } from './kept-for-call.ts'
import { SplitStore } from './split-store.ts'

/** The place of a worker on its host, which decides its GPU. */
export interface DevicePlace {
  /** The number of the worker on its host. Worker k uses GPU k modulo their number. */
  readonly worker: number
  /** The numbers of all workers in its process. Without them, the process may use every GPU. */
  readonly ofProcess?: readonly number[] | undefined
}

/** The state that a thread has as a task worker. */
export const thisWorker = {
  /** −1 on the driver. */
  id: -1,
  /** Only set on MPI. */
  place: undefined as DevicePlace | undefined,
  store: new SplitStore(),
  /** Undefined on the driver. */
  kept: undefined as KeptForCall | undefined,
  /** The resources that the thread releases when it stops being a task worker. Undefined on the driver. */
  atEnd: undefined as AsyncDisposableStack | undefined,
  /** Sends a question to the driver. Undefined on the driver. */
  ask: undefined as ((question: unknown) => Promise<unknown>) | undefined,
}

/** The driver uses the GPU of worker 0. */
export const placeOfThisWorker = (): DevicePlace => thisWorker.place ?? { worker: Math.max(0, thisWorker.id) }
