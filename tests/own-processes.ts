import { shareWorlds } from '../dist/fabric/mpi/resting-worlds.js'

/** Until it is disposed, each run starts and ends its own MPI processes. Use it in tests that kill or count them, or measure their memory. */
export function useOwnProcesses(): Disposable {
  shareWorlds(false)
  return { [Symbol.dispose]: () => shareWorlds(true) }
}
