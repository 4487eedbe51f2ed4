import { basename, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { importUserModule } from '../../user-code/user-module.ts'
import { ConfigError, TuttiError } from '../../errors.ts'
import type { AddCommand } from '../terminal/context.ts'
import { ScriptError } from '../terminal/failure.ts'

/** `tutti exec script.ts`: a script of the user's, alone or as rank 0 of a job that mpirun or Slurm started. */
export const addExec: AddCommand = (program) => {
  program
    .command('exec')
    .summary('run a script of yours, also under mpirun or Slurm')
    .description(
      'Runs a TypeScript or JavaScript file that imports tutti. Under mpirun or srun, rank 0 runs the script and all other ranks serve what ' +
        'it trains, fits or compares with fabric "mpi"; the script runs once.',
    )
    .argument('<script>', 'a .ts or .js file')
    .argument('[args...]', 'what the script finds in process.argv')
    .passThroughOptions()
    .allowUnknownOption()
    .addHelpText(
      'after',
      '\nExamples:\n  tutti exec train.ts\n  mpirun -n 8 tutti exec train.ts --epochs 3\n  srun --mpi=pmix -n 64 tutti exec train.ts',
    )
    .action(async (script: string, args: string[]) => {
      process.argv = [process.argv[0]!, script, ...args]
      const { startedByMpi, unconnectedTasks, withResidentWorld } = await import('../../fabric/mpi/resident.ts')
      const tasks = unconnectedTasks()
      if (tasks > 1) {
        throw new ConfigError(
          `exec: srun has not connected its ${tasks} tasks, so each would run the whole script — expected srun --mpi=pmix (or mpirun in its place; to run a script once for each task, start it with node)`,
        )
      }
      // The other processes never see the script: they serve what it launches, and load rank modules from its folder only.
      if (startedByMpi()) await withResidentWorld(() => runScript(script), [new URL('.', pathToFileURL(resolve(script)))])
      else await runScript(script)
    })
}

/** What the script itself throws is said with its place in the user's file. */
async function runScript(script: string): Promise<void> {
  process.setSourceMapsEnabled(true)
  try {
    await importUserModule(script)
  } catch (error) {
    if (!(error instanceof Error) || error instanceof TuttiError || error.name === 'AbortError') throw error
    const line = new RegExp(`${basename(script).replaceAll('.', '\\.')}:(\\d+)`).exec(error.stack ?? '')?.[1]
    throw new ScriptError(`${script}${line === undefined ? '' : `:${line}`}: ${error.message}`, { cause: error })
  }
}
