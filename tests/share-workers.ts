/** Runs before the files of tests/, so that all runs of a test process share their threads and processes. See also own-processes.ts. */
import { shareWorlds } from '../dist/fabric/mpi/resting-worlds.js'

// Workers are reused only with the same environment, and Vitest changes this variable for each file.
delete process.env['VITEST_WORKER_ID']
shareWorlds(true)
