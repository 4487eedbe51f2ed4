import { withoutLogin } from '../../../fabric/broker/broker-url.ts'
import type { CompareCase, Comparison } from '../../../experiments/compare/compare.ts'
import { errorFromJSON, TuttiError } from '../../../base/errors.ts'
import { asTyped } from '../../options/as-typed.ts'
import { loadConfigFile, settingsOfFile } from '../../options/config-file.ts'
import { CompareDisplay } from './compare-display.ts'
import { formatComparison } from './compare-report.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { requireFreeComparisonFolder } from '../../files/record-folder.ts'
import { addOptions, type CompareSettings, compareOptions, settingsOf, settingsOver } from '../../options/run-options.ts'

const examples = `
Examples:
  tutti compare                                   the preset: a network, a clustering and a regression on real and generated data
  tutti compare --workloads lenet-5/mnist --systems solo,bsp,local --fabrics threads,mpi --workers 1,2 --repeat 3
  tutti compare --workloads ols/linear --fabrics threads,mpi --workers 1,2,4 --rows 1k,10k,100k,1M
  tutti compare --workloads mlp/mnist --fabrics mpi --workers 2 --network 100mbit --epochs 1
  tutti compare --workloads mlp/waveform --systems bsp,ssp,asp --workers 2 --reach accuracy=0.85 --repeat 3
  tutti compare --environment cart-pole --systems rl-a3c,rl-impala,rl-ppo --workers 2 --repeat 3

Writes one record per run, report.html (opens from disk, needs no network) and results.json.`

/** `tutti compare` runs every combination of workloads, systems, fabrics, workers and rows, and writes a report. */
export const addCompare: AddCommand = (program, context) => {
  const command = program
    .command('compare')
    .summary('compare systems and write a report')
    .description('Runs every combination of the listed systems, fabrics and workers. Compares their speed, accuracy and communication.')
  addOptions(command, compareOptions)
    .optionsGroup('Record and output:')
    .option('--config <file>', 'read options from a JSON file or a module; flags override them')
    .option('--out <dir>', 'folder for the records and the report (default: runs/TIME-compare)')
    .option('--force', 'overwrite the report in --out')
    .option('--json', 'print one JSON document: results.json')
    .addHelpText('after', examples)
    .action(async (flags: CompareFlags) => {
      await runCompare(flags, context)
    })
}

interface CompareFlags extends Readonly<Record<string, unknown>> {
  readonly config?: string
  readonly out?: string
  readonly force?: boolean
}

async function runCompare(flags: CompareFlags, { output, interrupts, endWith }: CommandContext): Promise<void> {
  const api = await apiLayer()
  const fromFile = flags.config === undefined ? {} : settingsOfFile(await loadConfigFile(flags.config), compareOptions, flags.config)
  const settings: CompareSettings = settingsOver(settingsOver({}, fromFile), settingsOf(flags, compareOptions))
  const out = flags.out ?? api.defaultRunFolder('compare', new Date())
  using stop = interrupts()
  const spec = await api.planComparison(settings, output)
  // The folder is checked only now, because another comparison may have finished there in the meantime.
  if (flags.force !== true) requireFreeComparisonFolder(out)
  using display = new CompareDisplay(output, api.scoreOf)
  const command = ['tutti', ...process.argv.slice(2).map(withoutLogin)].join(' ')
  stop.listen('the report of the runs so far')
  const comparison = await api
    .compare({ ...spec, out }, { signal: stop.signal, onProgress: display.onProgress })
    .catch(async (error: unknown) => {
      display.close()
      throw asTyped(await withReportSoFar(error, api.comparisonSoFar(error), { out, command }))
    })
  display.close()
  const { reportPath, resultsPath, results } = await comparison.write(out, { command })
  output.result(results, () => formatComparison(results, { reportPath, resultsPath }, comparison.skipped))
  // A run with an injected fault is expected to fail.
  const failed = comparison.records.some(({ summary, config }) => summary.status === 'failed' && config.options.faults === undefined)
  if (failed) endWith(exitCodes.failed)
}

/** Writes the report of the finished runs, and adds its path to the error that stopped the comparison. */
async function withReportSoFar(error: unknown, soFar: Comparison | undefined, to: { out: string; command: string }): Promise<unknown> {
  if (soFar === undefined || !(error instanceof TuttiError)) return error
  const { reportPath } = await soFar.write(to.out, { command: to.command })
  const { code, message, details } = error
  const named = errorFromJSON({ code, message: `${message}; the report so far: ${reportPath}`, details: { ...details, reportPath } })
  named.cause = error
  return named
}

/** These modules are imported late, so that `--help` is fast. */
async function apiLayer() {
  const { compare, comparisonSoFar } = await import('../../../experiments/compare/compare.ts')
  const { defaultRunFolder } = await import('../../../run/launch/run-config.ts')
  const { planComparison } = await import('./plan-comparison.ts')
  const { findSystem } = await import('../../../systems/index.ts')
  const { scoreOfStep } = await import('../../options/metric-of.ts')
  const scoreOf = ({ system }: CompareCase): string => scoreOfStep(findSystem(system))
  return { compare, comparisonSoFar, defaultRunFolder, planComparison, scoreOf }
}
