import { type Command, Option } from 'commander'
import { AbortError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { counted } from '../../../base/text/format.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { type Format, formats } from '../../../experiments/publish/formats.ts'
import { presets } from '../../../experiments/suite/presets.ts'
import type { SuiteListeners, SuiteSpec } from '../../../experiments/suite/run-suite.ts'
import { parseHosts } from '../../options/parse-experiment.ts'
import { detachFlag } from '../../options/detach-flag.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { argument, numberIn, parseList, parseOneOf } from '../../terminal/parse.ts'
import { CompareDisplay } from '../compare/compare-display.ts'
import { formatFlag } from '../compare/format-flag.ts'
import { addOptions, tableOf, sharedFlags } from '../../options/run-options.ts'

const examples = `
Examples:
  tutti suite run --preset smoke --out runs/suite        a few minutes; checks that everything runs
  tutti suite run --preset standard --out runs/standard  hours; repeat the command to continue
  tutti suite run --preset standard --out runs/standard --part classical --minutes 30
  tutti suite report runs/suite`

interface RunFlags extends Omit<SuiteSpec, 'parts' | 'isDryRun'> {
  readonly part?: string[]
  readonly dryRun?: boolean
}

interface ReportFlags {
  readonly out?: string
  readonly format?: readonly Format[]
  readonly against?: string
}

/** `tutti suite` runs the common benchmark, and writes its tables and figures. */
export const addSuite: AddCommand = (program, context) => {
  const suite = program
    .command('suite')
    .summary('run the common benchmark of all systems')
    .description('Runs every system beside a baseline, and tests the statements of the surveys.')
    .addHelpText('after', examples)
  addRun(suite, context)
  suite
    .command('report')
    .description('Writes the tables and figures of stored results, and runs nothing.')
    .addArgument(pathArgument('input', '<dirs...>', 'folders of tutti suite run'))
    .addOption(pathOption('report', '--out <dir>', 'folder for the report (default: the first of dirs)'))
    .addOption(formatFlag('all'))
    .addOption(
      pathOption('input', '--against <dir>', 'also list the scores, bytes and outcomes of faults that differ from those in this folder'),
    )
    .option('--json', 'print one JSON document: results.json')
    .action((dirs: string[], flags: ReportFlags) => report(dirs, flags, context))
}

function addRun(suite: Command, context: CommandContext): void {
  const list = argument(parseList)
  const { ports, kit, trustedNetwork } = sharedFlags.spreading
  const running = suite
    .command('run')
    .description('Runs the cases of a preset that have no result in the folder yet, and then writes the report.')
    .option('--preset <name>', `${presets.join(', ')} (default: that of the folder, or smoke)`, argument(parseOneOf(presets)))
    .addOption(pathOption('report', '--out <dir>', 'folder for the records and the report').default('runs/suite'))
    .option('--part <a,b>', 'run only these parts; --dry-run lists them', list)
    .addOption(pathOption('input', '--systems <a,b>', 'run only these systems, and their baselines').argParser(list))
    .option('--workloads <a,b>', 'run only these workloads', list)
    .addOption(new Option('--redo <a,b>', 'measure these systems and their baselines again').argParser(list).conflicts('systems'))
    .option('--retry-failed', 'also repeat the runs that failed')
    .option('--retry-noisy', 'also repeat the runs during which the machine was busy or slow')
    .option('--minutes <n>', 'start no further run after this time', numberIn({ above: 0 }))
    .option('--hosts <a:8,b:8>', 'hosts for the classical systems on mpi, in the preset long', argument(parseHosts))
  addOptions(running, tableOf('Options:', { ports, kit, trustedNetwork }))
    .addOption(detachFlag())
    .option('--dry-run', 'list the runs that are missing, with their estimated time')
    .option('--json', 'print one JSON document: results.json, or the missing runs of --dry-run')
    .action((flags: RunFlags) => run(flags, context))
}

async function run({ part: parts, dryRun, ...flags }: RunFlags, context: CommandContext): Promise<void> {
  const { output, interrupts } = context
  const { runSuite } = await import('../../../experiments/suite/run-suite.ts')
  const { formatEarlierVersion, formatWaiting } = await import('./suite-display.ts')
  if (!dryRun) output.watcher?.onFolder(flags.out)
  using stop = interrupts()
  using display = new CompareDisplay(output)
  const spec = { ...flags, ...present({ parts, isDryRun: dryRun }) }
  const notes: SuiteListeners = {
    onPart(name, runs) {
      if (!output.json) output.note(`part ${name}: checking ${counted(runs, 'run')} and their rows`)
    },
    onEarlierVersion: (part, suffices) => output.note(formatEarlierVersion(part, suffices)),
  }
  const listeners = dryRun ? notes : { ...notes, onProgress: display.onProgress, signal: stop.listen('the results so far').signal }
  const states = []
  try {
    for await (const state of runSuite(spec, listeners)) states.push(state)
  } catch (error) {
    if (!(error instanceof AbortError)) throw error
    throw new AbortError(`suite: stopped; ${flags.out} keeps the finished runs (to continue, repeat the command)`)
  }
  display.close()
  const waiting = states.map(({ part, waiting: runs, missing, seconds }) => ({
    part,
    runs,
    cannotRun: missing.filter((each) => !each.isPostponed),
    seconds,
  }))
  if (dryRun) return output.result(waiting, () => formatWaiting(waiting))
  await report([flags.out], {}, context)
}

async function report(dirs: readonly string[], flags: ReportFlags, { output }: CommandContext): Promise<void> {
  const { readParts } = await import('../../../experiments/suite/part-file.ts')
  const { buildSuiteReport } = await import('../../../experiments/suite/report.ts')
  const { suiteDocument, writeSuiteReport } = await import('../../../experiments/suite/write-report.ts')
  const { changesBetween } = await import('../../../experiments/suite/changes.ts')
  const { formatSuite } = await import('./suite-display.ts')
  const parts = readParts(dirs)
  const found = buildSuiteReport(parts)
  const changes = flags.against === undefined ? undefined : changesBetween(readParts([flags.against]), parts)
  const paths = writeSuiteReport(found, flags.out ?? dirs[0]!, flags.format ?? formats)
  output.result({ ...suiteDocument(found), ...changes }, () => formatSuite(found, paths, changes))
}
