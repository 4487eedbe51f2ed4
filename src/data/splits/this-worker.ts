import { SplitStore } from './split-store.ts'

/** The state that a thread has as a task worker. */
export const thisWorker = {
  id: 0,
  store: new SplitStore(),
  /** Sends a question to the driver. Undefined on the driver. */
  ask: undefined as ((question: unknown) => Promise<unknown>) | undefined,
}
