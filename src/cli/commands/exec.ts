import { basename, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { importUserModule } from '../../run/user-code/user-module.ts'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { pathArgument } from '../files/declared-paths.ts'
import type { AddCommand } from '../terminal/context.ts'
import { ScriptError } from '../terminal/failure.ts'

/** `tutti exec script.ts` runs the user's script, alone or as rank 0 of a job that mpirun or Slurm started. */
export const addExec: AddCommand = (program) => {
  program
    .command('exec')
    .summary('run your script, also under mpirun or Slurm')
    .description(
      'Runs a TypeScript or JavaScript file that imports tutti. Under mpirun or srun, only rank 0 runs the script. The other processes are ' +
        'the workers of its runs on the fabric "mpi".',
    )
    .addArgument(pathArgument('input', '<script>', 'a .ts or .js file'))
    .addArgument(pathArgument('unchecked', '[args...]', 'arguments for the script, in process.argv'))
    .passThroughOptions()
    .allowUnknownOption()
    .addHelpText(
      'after',
      '\nExamples:\n  tutti exec train.ts\n  mpirun -n 8 -x PATH tutti exec train.ts --epochs 3\n  srun --mpi=pmix -n 64 tutti exec train.ts',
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
      // The other processes never run the script. They execute the jobs that it launches, and load worker code only from its folder.
      if (startedByMpi()) await withResidentWorld(() => runScript(script), [new URL('.', pathToFileURL(resolve(script)))])
      else await runScript(script)
    })
}

/** Adds the file and line to errors that the script itself throws. */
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
