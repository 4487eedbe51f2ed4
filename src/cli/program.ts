/**
 * The whole command line as one function: arguments in, exit code out. Commands import what they need when they run, so that `--help`
 * and `--version` load nothing native.
 */
import { Command, Option } from 'commander'
import { CheckedCommand, endAfterChecks } from './background/checked-command.ts'
import { DriverReports } from './background/driver-reports.ts'
import { requireOneDriver } from './options/one-driver.ts'
import { guardPaths } from './files/command-paths.ts'
import { removeCopies } from '../workflows/read/local-copies.ts'
import { openRemoteFolder } from './files/remote-paths.ts'
import { fitHelp, helpLayout } from './terminal/fit-lines.ts'
import { addBench } from './commands/bench.ts'
import { addClaims } from './commands/claims/claims.ts'
import { addClean } from './commands/clean.ts'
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
import { addInstall } from './commands/install/install.ts'
import { addLabel } from './commands/label/label.ts'
import { addPlan } from './commands/plan/plan.ts'
import { addPlay } from './commands/play.ts'
import { addPredict } from './commands/predict/predict.ts'
import { addRules } from './commands/rules/rules.ts'
import { addRun } from './commands/run/run.ts'
import { addRuns } from './commands/runs.ts'
import { addServe } from './commands/serve/serve.ts'
import { addSite } from './commands/site/site.ts'
import { addStream } from './commands/stream/stream.ts'
import { addSubmit } from './commands/submit/submit.ts'
import { addSuite } from './commands/suite/suite.ts'
import { addSystems } from './commands/systems.ts'
import { addWorkloads } from './commands/workloads.ts'
import type { AddCommand, CommandContext } from './terminal/context.ts'
import { TuttiError } from '../base/errors.ts'
import { debugText, exitCodeOf, exitCodes, failureJson, failureLine, withAdviceOnOption } from './terminal/failure.ts'
import { watchInterrupts } from './terminal/interrupts.ts'
import { joinParts } from './options/join-parts.ts'
import { Output, type TextSink } from './terminal/output.ts'
import { packageVersion } from '../base/files/versions.ts'

/** The help lists the commands in this order, with the most used ones first. */
const commands: Readonly<Record<string, readonly AddCommand[]>> = {
  'Train and use a model:': [addFit, addRun, addPredict, addEvaluate, addExplain, addServe, addRuns, addExport, addData],
  'Compare and choose systems:': [addCompare, addPlan, addSystems, addWorkloads, addSuite, addClaims, addBench],
  'Other kinds of learning:': [addStream, addGroup, addSite, addLabel, addRules, addEnvironment, addPlay],
  'Tools:': [addDoctor, addInstall, addSubmit, addExec, addImport, addClean],
}

const examples = `
Examples:
  tutti fit customers.csv --target stays       find the best model for a table
  tutti run --workload lenet-5/mnist --workers 2
  tutti compare                                compare systems, with a report
  tutti systems bsp                            describe a system
  tutti doctor                                 check the installation

Exit codes: 0 done, 1 the run failed, 2 wrong usage or bad input, 130 interrupted (\`tutti run --resume\` continues a run).
Environment: TUTTI_DATA lists folders with datasets. TUTTI_DEBUG=1 prints the stacks of errors.`

/** The output streams of the command line, and its way to exit. */
export interface CliEnvironment {
  readonly stdout: TextSink
  readonly stderr: TextSink
  /** When the command started, by `performance.now()` (default: now). */
  readonly startedMs?: number
  /** Present if the command has its own process, which `tutti runs --stop` may end. A detached or submitted one is `supervised`. */
  readonly role?: 'alone' | 'supervised'
  /** Ends the process without waiting for native calls (a second Ctrl-C). */
  endNow(exitCode: number): void
}

/**
 * Runs one command.
 * @param args - The arguments after the interpreter and the script
 * @returns the exit code; never throws
 */
export async function runCli(args: readonly string[], environment: CliEnvironment): Promise<number> {
  const output = new Output(environment.stdout, environment.stderr, hasFlag(args, '--json'))
  output.isQuiet = hasFlag(args, '--quiet')
  let exitCode: number = exitCodes.done
  const context: CommandContext = {
    output,
    startedMs: environment.startedMs ?? performance.now(),
    interrupts() {
      const own = watchInterrupts(output, environment.endNow)
      return remote ? { ...own, signal: AbortSignal.any([own.signal, remote.lost]) } : own
    },
    endWith: (code) => {
      exitCode = code
    },
    check: (submitted) => execute(submitted, 'submit'),
  }
  let guard: Disposable | undefined
  let remote: Awaited<ReturnType<typeof openRemoteFolder>>
  let isStuck = false
  const isSupervised = environment.role === 'supervised'
  using reports = environment.role && new DriverReports(isSupervised)
  /** Runs a command. One that will run elsewhere ends after its checks, and is returned. */
  async function execute(words: readonly string[], caller?: 'submit'): Promise<CheckedCommand | undefined> {
    const program = createProgram(context).hook('preAction', async (_, command) => {
      const isDetached = command.opts()['detach'] === true && !isSupervised
      // The flag must not be saved with the others.
      if (!caller) delete command.opts()['detach']
      if (!caller && !isSupervised && command.name() !== 'plan') requireOneDriver(command.opts())
      if (caller || isDetached) output.watcher = endAfterChecks(command, caller ?? '--detach')
      remote = await openRemoteFolder(command, output)
      if (!remote) output.watcher ??= reports
      guard?.[Symbol.dispose]()
      guard = await guardPaths(command, output)
    })
    try {
      await program.parseAsync([...joinParts(words)], { from: 'user' })
      return undefined
    } catch (thrown) {
      if (thrown instanceof CheckedCommand) return thrown
      throw withAdviceOnOption(thrown, program)
    }
  }
  try {
    const checked = await execute(args.length === 0 ? ['--help'] : args)
    if (checked) await (await import('./background/detach.ts')).detach(checked, args, context)
  } catch (thrown) {
    exitCode = reportFailure(thrown, output)
    isStuck = thrown instanceof TuttiError && thrown.details['abandoned'] !== undefined
  }
  guard?.[Symbol.dispose]()
  removeCopies(output)
  // The checkpoint of a failed or interrupted run is uploaded, too.
  await remote?.finish().catch((thrown: unknown) => {
    exitCode = reportFailure(thrown, output)
  })
  // A normal exit would wait for the thread of a worker that hangs in native code.
  if (isStuck) environment.endNow(exitCode)
  return exitCode
}

/** The commander program with all commands: also the source of docs/cli.md. */
export function createProgram(context: CommandContext): Command {
  const { output } = context
  const helpWidth = (): number => output.stdout?.columns || 80
  const program = new Command('tutti')
    .description('Train machine learning models on all cores or on a cluster, and compare systems for distributed training.')
    .version(packageVersion(), '-V, --version', 'print the version')
    .helpOption('-h, --help', 'show this help')
    .addHelpText('after', examples)
    .showSuggestionAfterError(true)
    .enablePositionalOptions()
    .exitOverride()
    .configureHelp({ showGlobalOptions: false, sortSubcommands: false, ...helpLayout })
    .configureOutput({
      getOutHelpWidth: helpWidth,
      writeOut: (text) => output.stdout.write(fitHelp(text, helpWidth())),
      writeErr: () => {},
      outputError: () => {},
    })
  for (const [heading, group] of Object.entries(commands)) for (const add of group) add(program.commandsGroup(heading), context)
  addQuiet(program)
  return program.helpCommand('help [command]', 'show the help of a command')
}

/** Every command with a result has `--quiet`. Only {@link Output} knows its value, so it is never saved with the other flags. */
function addQuiet(command: Command): void {
  for (const inner of command.commands) addQuiet(inner)
  const json = command.options.find(({ long }) => long === '--json')
  if (json === undefined) return
  command.addOption(new Option('--quiet', 'print only the result and errors').helpGroup(json.helpGroupHeading ?? 'Options:'))
  command.on('option:quiet', () => delete command.opts()['quiet'])
}

/** This is checked before parsing, because parse errors are printed as JSON, too. */
export function hasFlag(args: readonly string[], flag: '--json' | '--quiet'): boolean {
  const end = args.indexOf('--')
  return (end < 0 ? args : args.slice(0, end)).includes(flag) && args[0] !== 'exec'
}

function reportFailure(thrown: unknown, output: Output): number {
  const exitCode = exitCodeOf(thrown)
  // commander throws after it has printed the text for `--help` or `--version`.
  if (exitCode === exitCodes.done) return exitCode
  output.fail(`tutti: ${failureLine(thrown)}`)
  if (process.env['TUTTI_DEBUG'] === '1') output.fail(debugText(thrown))
  if (output.json && !output.hasResult) output.result(failureJson(thrown), () => '')
  return exitCode
}
