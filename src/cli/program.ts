/**
 * The whole command line as one function: arguments in, exit code out. Commands import what they need when they run, so that `--help`
 * and `--version` load nothing native.
 */
import { Command } from 'commander'
import { guardPaths } from './files/command-paths.ts'
import { addBench } from './commands/bench.ts'
import { addClaims } from './commands/claims/claims.ts'
import { addCompare } from './commands/compare/compare.ts'
import { addData } from './commands/data.ts'
import { addDoctor } from './commands/doctor/doctor.ts'
import { addEnvironment } from './commands/environment/environment.ts'
import { addEvaluate } from './commands/evaluate/evaluate.ts'
import { addExec } from './commands/exec.ts'
import { addExplain } from './commands/explain/explain.ts'
import { addExport } from './commands/export.ts'
import { addFit } from './commands/fit/fit.ts'
import { addGroup } from './commands/group/group.ts'
import { addImport } from './commands/import.ts'
import { addLabel } from './commands/label/label.ts'
import { addPlan } from './commands/plan/plan.ts'
import { addPlay } from './commands/play.ts'
import { addPredict } from './commands/predict/predict.ts'
import { addRules } from './commands/rules/rules.ts'
import { addRun } from './commands/run/run.ts'
import { addSite } from './commands/site/site.ts'
import { addStream } from './commands/stream/stream.ts'
import { addSuite } from './commands/suite/suite.ts'
import { addSystems } from './commands/systems.ts'
import { addWorkloads } from './commands/workloads.ts'
import type { AddCommand, CommandContext } from './terminal/context.ts'
import { TuttiError } from '../base/errors.ts'
import { debugText, exitCodeOf, exitCodes, failureJson, failureLine } from './terminal/failure.ts'
import { watchInterrupts } from './terminal/interrupts.ts'
import { joinParts } from './options/join-parts.ts'
import { Output, type TextSink } from './terminal/output.ts'
import { packageVersion } from '../base/files/versions.ts'

const commands: readonly AddCommand[] = [
  addRun,
  addFit,
  addGroup,
  addSite,
  addStream,
  addLabel,
  addRules,
  addPlan,
  addCompare,
  addSuite,
  addExec,
  addSystems,
  addClaims,
  addWorkloads,
  addData,
  addEnvironment,
  addBench,
  addImport,
  addExport,
  addPredict,
  addEvaluate,
  addExplain,
  addPlay,
  addDoctor,
]

const examples = `
Examples:
  tutti compare                                   several systems on real data, with a report
  tutti run --system bsp --workload lenet-5/mnist --fabric threads --workers 2
  tutti run --system km-lloyd --workload kmeans/mnist --fabric mpi --workers 2 --steps 20
  tutti systems                                   list the systems; tutti systems bsp describes one
  tutti doctor                                    check the installation

Exit codes: 0 done, 1 the run failed, 2 wrong usage or bad input, 130 interrupted (\`tutti run --resume\` continues a run).
Environment: TUTTI_DATA lists folders with datasets. TUTTI_DEBUG=1 prints the stacks of errors.`

/** The output streams of the command line, and its way to exit. */
export interface CliEnvironment {
  readonly stdout: TextSink
  readonly stderr: TextSink
  /** Ends the process without waiting for native calls (a second Ctrl-C). */
  endNow(exitCode: number): void
}

/**
 * Runs one command.
 * @param args - The arguments after the interpreter and the script
 * @returns the exit code; never throws
 */
export async function runCli(args: readonly string[], environment: CliEnvironment): Promise<number> {
  const output = new Output(environment.stdout, environment.stderr, asksForJson(args))
  let exitCode: number = exitCodes.done
  const context: CommandContext = {
    output,
    interrupts: () => watchInterrupts(output, environment.endNow),
    endWith: (code) => {
      exitCode = code
    },
  }
  let guard: Disposable | undefined
  try {
    const program = createProgram(context).hook('preAction', async (_, command) => {
      guard = await guardPaths(command, output)
    })
    await program.parseAsync(args.length === 0 ? ['--help'] : [...joinParts(args)], { from: 'user' })
    return exitCode
  } catch (thrown) {
    const code = reportFailure(thrown, output)
    // A normal exit would wait for the thread of a worker that hangs in native code.
    if (thrown instanceof TuttiError && thrown.details['abandoned'] !== undefined) environment.endNow(code)
    return code
  } finally {
    guard?.[Symbol.dispose]()
  }
}

/** The commander program with all commands: also the source of docs/cli.md. */
export function createProgram(context: CommandContext): Command {
  const { output } = context
  const program = new Command('tutti')
    .description('Train machine learning models on all cores or on a cluster, and compare systems for distributed training.')
    .version(packageVersion(), '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .helpCommand('help [command]', 'show the help of a command')
    .addHelpText('after', examples)
    .showSuggestionAfterError(true)
    .enablePositionalOptions()
    .exitOverride()
    .configureHelp({ showGlobalOptions: false, sortSubcommands: false })
    .configureOutput({ writeOut: (text) => output.stdout.write(text), writeErr: () => {}, outputError: () => {} })
  for (const add of commands) add(program, context)
  return program
}

/** Whether `--json` was given. This is checked before parsing, because parse errors are printed as JSON, too. */
export function asksForJson(args: readonly string[]): boolean {
  const end = args.indexOf('--')
  return (end < 0 ? args : args.slice(0, end)).includes('--json') && args[0] !== 'exec'
}

function reportFailure(thrown: unknown, output: Output): number {
  const exitCode = exitCodeOf(thrown)
  // commander throws after it has printed the text for `--help` or `--version`.
  if (exitCode === exitCodes.done) return exitCode
  output.note(`tutti: ${failureLine(thrown)}`)
  if (process.env['TUTTI_DEBUG'] === '1') output.note(debugText(thrown))
  if (output.json && !output.hasResult) output.result(failureJson(thrown), () => '')
  return exitCode
}
