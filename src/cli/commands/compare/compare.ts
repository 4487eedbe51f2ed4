import { withoutLogin } from '../../../fabric/broker/broker-url.ts'
import type { CompareCase, CompareProgress, Comparison } from '../../../experiments/compare/compare.ts'
import { reworded, TuttiError } from '../../../base/errors.ts'
import { counted } from '../../../base/text/format.ts'
import { pathOption } from '../../files/declared-paths.ts'
import { asTyped } from '../../options/as-typed.ts'
import { readSettings } from '../../options/config-file.ts'
import { CompareDisplay } from './compare-display.ts'
import { detachFlag } from '../../options/detach-flag.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { type FolderFlags, requireFreeComparisonFolder } from '../../files/record-folder.ts'
import { type CompareSettings, compareOptions } from '../../options/compare-options.ts'
import { requireNamedCode } from '../../../run/user-code/named-code.ts'
import { addOptions, settingsOf, settingsOver } from '../../options/run-options.ts'
import { formatFlag } from './format-flag.ts'
import { extendedComparison, extendedHistory, rememberComparison } from './saved-comparison.ts'
import type { Format } from '../../../experiments/publish/formats.ts'

const examples = `
Examples:
  tutti compare                                   the preset: several systems, a slow network and a lost worker
  tutti compare --workloads lenet-5/mnist --systems solo,bsp,local --fabrics threads,mpi --workers 1,2 --repeat 3
  tutti compare --workloads ols/linear --fabrics threads,mpi --workers 1,2,4 --rows 1k,10k,100k,1M
  tutti compare --workloads mlp/mnist --fabrics mpi --workers 2 --network 100mbit --epochs 1
  tutti compare --workloads mlp/waveform --systems bsp,ssp,asp --workers 2 --reach accuracy=0.85 --repeat 3
  tutti compare --environment cart-pole --systems rl-a3c,rl-impala,rl-ppo --workers 2 --repeat 3
  tutti compare --data people.csv --target income --systems bsp,ssp:staleness=1,ssp:staleness=8 --workers 2 --out runs/mine
  tutti compare --resume runs/mine --systems local --format all

Writes one record per run, report.html (opens from disk, needs no network) and results.json.`

/** `tutti compare` runs every combination of workloads, systems, fabrics, workers and rows, and writes a report. */
export const addCompare: AddCommand = (program, context) => {
  const command = program
    .command('compare')
    .summary('compare systems and write a report')
    .description('Runs every combination of the listed systems, fabrics and workers. Compares their speed, accuracy and communication.')
  addOptions(command, compareOptions)
    .optionsGroup('Record and output:')
    .addOption(pathOption('input', '--config <file>', 'read options from a JSON file or a module; flags override them'))
    .addOption(
      pathOption('resumed', '--resume <dir>', 'continue the comparison in this folder; lists such as --systems extend it').conflicts([
        'out',
        'force',
      ]),
    )
    .addOption(formatFlag('none'))
    .addOption(pathOption('run', '--out <dir>', 'folder for the records and the report (default: runs/TIME-compare)'))
    .addOption(detachFlag())
    .option('--force', 'overwrite the report in --out')
    .option('--json', 'print one JSON document: results.json')
    .addHelpText('after', examples)
    .action((flags: CompareFlags) => runCompare(flags, context))
}

interface CompareFlags extends FolderFlags, Readonly<Record<string, unknown>> {
  readonly config?: string
  readonly format?: readonly Format[]
}

async function runCompare(flags: CompareFlags, { output, interrupts, endWith }: CommandContext): Promise<void> {
  const api = await apiLayer()
  const fromFile = flags.config === undefined ? {} : await readSettings(flags.config, compareOptions, output)
  const given: CompareSettings = settingsOver(settingsOver({}, fromFile), settingsOf(flags, compareOptions))
  const settings = flags.resume === undefined ? given : extendedComparison(flags.resume, given)
  requireNamedCode('resume', settings, given)
  const out = flags.resume ?? flags.out ?? api.defaultRunFolder('compare', new Date())
  output.watcher?.onFolder(out, settings)
  using stop = interrupts()
  const spec = { ...(await api.planComparison(settings, output)), out, resume: flags.resume !== undefined }
  // The folder is checked only now, because another comparison may have finished there in the meantime.
  if (flags.force !== true && !spec.resume) requireFreeComparisonFolder(out)
  using display = new CompareDisplay(output, api.scoreOf)
  const call = { commands: [['tutti', ...process.argv.slice(2).map(withoutLogin)].join(' ')], formats: flags.format ?? [] }
  const history = spec.resume ? extendedHistory(out, call) : call
  let [isRemembered, numPostponed] = [false, 0]
  const onProgress = (progress: CompareProgress): void => {
    // The first event shows that the settings are valid.
    if (!isRemembered) rememberComparison(out, settings, api.defaultLists(spec), history)
    isRemembered = true
    if (progress.event.type === 'skipped' && progress.event.isPostponed) numPostponed++
    display.onProgress(progress)
  }
  const written = { command: history.commands.join('; '), formats: history.formats }
  stop.listen('the report of the runs so far')
  const comparison = await api.compare(spec, { signal: stop.signal, onProgress }).catch(async (error: unknown) => {
    display.close()
    throw asTyped(await withReportSoFar(error, api.comparisonSoFar(error), out, written))
  })
  display.close()
  const report = await comparison.write(out, written)
  const isPreset = spec.cases !== undefined
  output.result(report.results, () =>
    isPreset ? api.formatPreset(report.results.rows, report.reportPath) : api.formatComparison(report.results, report, comparison.skipped),
  )
  if (numPostponed > 0)
    output.note(`${counted(numPostponed, 'run')} did not fit into the time; continue with: tutti compare --resume ${out}`)
  // A run with an injected fault is expected to fail.
  const failed = comparison.rows.some(({ status, faulty }) => status === 'failed' && !faulty)
  if (failed) endWith(exitCodes.failed)
}

/** Writes the report of the finished runs, and adds its path to the error that stopped the comparison. */
async function withReportSoFar(
  error: unknown,
  soFar: Comparison | undefined,
  out: string,
  written: Parameters<Comparison['write']>[1],
): Promise<unknown> {
  if (soFar === undefined || !(error instanceof TuttiError)) return error
  const { reportPath } = await soFar.write(out, written)
  const message = `${error.message}; the report so far: ${reportPath}; continue with: tutti compare --resume ${out}`
  return reworded(error, message, { ...error.details, reportPath })
}

/** These modules are imported late, so that `--help` is fast. */
async function apiLayer() {
  const { compare, comparisonSoFar } = await import('../../../experiments/compare/compare.ts')
  const { defaultRunFolder } = await import('../../../run/launch/run-config.ts')
  const { defaultLists, planComparison } = await import('./plan-comparison.ts')
  const { formatComparison } = await import('./compare-report.ts')
  const { formatPreset } = await import('./preset-summary.ts')
  const { findSystem } = await import('../../../systems/index.ts')
  const { scoreOfStep } = await import('../../options/metric-of.ts')
  const scoreOf = ({ system }: CompareCase): string => scoreOfStep(findSystem(system))
  return { compare, comparisonSoFar, defaultLists, defaultRunFolder, formatComparison, formatPreset, planComparison, scoreOf }
}
