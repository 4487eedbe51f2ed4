import { shareWorlds } from '../dist/fabric/mpi/resting-worlds.js'

/**
 * Until it is disposed, each run on MPI and each case of a comparison has its own processes, and a user's system gets new threads.
 * Use it in tests that kill or count them, measure their memory, or need fresh variables in the file of a system.
 */
export function useOwnProcesses(): Disposable {
  shareWorlds(false)
  return { [Symbol.dispose]: () => shareWorlds(true) }
}
