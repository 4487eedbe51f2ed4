import { shareWorlds } from '../dist/fabric/mpi/resting-worlds.js'

/**
 * Until it is disposed, each run on MPI and each case of a comparison has its own processes, and a user's file gets new threads.
 * Use it in tests that kill or count them, measure their memory, or need fresh variables in the file of a system or an environment.
 */
export function useOwnProcesses(): Disposable {
  shareWorlds(false)
  return { [Symbol.dispose]: () => shareWorlds(true) }
}
