import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { CheckpointError, ConfigError } from '../../../base/errors.ts'
import { requireSitePackages } from '../../../base/memory/optional-packages.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { lacking } from '../../files/record-folder.ts'
import { parseSplit } from '../../../estimators/model-selection/split-rule.ts'
import { requireNamedCode } from '../../../run/user-code/named-code.ts'
import { fitStateFile, readFitState } from '../../../workflows/fit/fit-state.ts'
import { addGroupFlags, refuseAtSites, refuseEpsilon } from '../../options/group-flags.ts'
import { addOptions, readingOptions } from '../../options/run-options.ts'
import { detachFlag } from '../../options/detach-flag.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { argument, integerIn, numberIn, parseCount, parseSetting, repeatable, parseOneOf } from '../../terminal/parse.ts'
import { addSeriesFlags, seriesFlags } from '../forecast/flags.ts'
import { asksForSearch, type FitFlags, ofRun, portable, shared } from './fit-flags.ts'
import { resumeOrStartFlag, withResumeFlag } from '../../options/resume-or-start.ts'
import { addDeviceFlags } from '../../options/device-flags.ts'
import { present } from '../../../base/present.ts'
import { isPretrained } from '../../../engine/records/find-model.ts'
import { flagOf } from '../../../workflows/flags.ts'

/** From a tenth of a second to a week. */
const minutes = numberIn({ min: 0.001, max: 10_080 })

const examples = `
Examples:
  tutti fit customers.csv --target stays
  tutti fit --data customers.csv --target stays --minutes 5 --workers 8 --metric roc-auc
  tutti fit --data customers.csv --target stays --estimator random-forest,svm,mlp
  tutti fit --estimator random-forest --data adult.csv --target income
  tutti fit --estimator gradient-boosting --data prices.parquet --target price --set n-estimators=300
  tutti fit --estimator random-forest --data customers.csv --target stays --split by:region
  tutti fit --data reviews.csv --target label --embed hf:sentence-transformers/all-MiniLM-L6-v2
  tutti fit --data daily-sales.csv --target units --time day --horizon 14 --by shop
  tutti fit results.csv --target grade --task ranking --within query
  tutti fit edges.csv --task links
  tutti fit --estimator k-means --data customers.csv --set n-clusters=5
  tutti fit --estimator logistic-regression --data "sales/*.csv.gz" --target sold --memory 2GB
  tutti fit --group clinics --data patients --target stroke --estimator hist-gradient-boosting
  tutti predict runs/2026-01-31T10-00-00-random-forest-adult new-people.csv

Without --estimator, or with several, the command compares them by cross-validation, tunes their options and averages the best.
It then uses all cores, unless --workers is given. --minutes or --trials also tunes a single estimator.
One estimator gets as many workers as pay off, but only one with --reproducible, or if their number would change the model.
Categories, missing values and scales are preprocessed as the estimator needs. The preprocessing is saved with the model.
The scores come from a model that has not seen the held-out rows. The saved model is then fitted again on all rows, with the same options.`

/** `tutti fit` finds the best model for a table, or fits one estimator. */
export const addFit: AddCommand = (program, context) => {
  const command = program
    .command('fit')
    .summary('find the best model for a table, or fit one estimator')
    .description(
      'Finds the best model for a table, or fits one estimator. Prints its score on held-out rows and the feature importances, and saves the model.',
    )
    .addArgument(pathArgument({ kind: 'table', keepsAddress: true }, '[data]', 'the same as --data'))
    .option('--estimator <ids>', 'random-forest, logistic-regression, k-means, …; several are compared; an unknown id lists all')
    .addOption(
      pathOption(
        { kind: 'table', keepsAddress: true },
        '--data <file|id>',
        "your table: my.csv, 'parts/*.parquet', an address, - for standard input, or an id from `tutti data`",
      ),
    )
    .option('--set <key=value>', 'option of the estimator, such as n-estimators=300; may be repeated', repeatable(parseSetting))
    .addOption(
      pathOption(
        'input',
        '--system <id>',
        "id from `tutti systems`, or your own file, that fits the estimator (default: the estimator's own system)",
      ),
    )
    .option('--system-set <key=value>', 'option of the system (tutti systems ID lists them); may be repeated', repeatable(parseSetting))
    .option(
      '--test <share>',
      'fraction of the rows to hold out for scoring, unless the dataset has test rows',
      numberIn({ min: 0, max: 0.9 }),
      0.2,
    )
    .option('--within <column>', 'for --task ranking: column with the query of each row (default: qid of a LIBSVM file)')
    .option(
      '--better <higher|lower>',
      'for --task ranking: lower for a target such as a position (default: higher)',
      argument(parseOneOf(['higher', 'lower'])),
    )
    .option(
      '--sides <n>',
      'for --task links: 2 if the columns have different kinds of nodes, such as users and films (default: detected)',
      integerIn({ min: 1, max: 2 }),
    )
    .option('--weight <column>', 'column with the weight of each row in the fits and the scores; it is not a feature')
    .option('--positive <class>', 'the one of two classes that precision, recall and --threshold refer to (default: the rarer one)')
    .option(
      '--threshold <goal>',
      'predict that class from the probability that meets a goal: f1, precision:0.5, recall:0.9, cost:1,20 for a false alarm and a miss, or a number',
    )
    .addOption(pathOption('input', '--embed <model>', 'turn free text into features with a pretrained encoder: hf:NAME or a folder'))
    .option('--embed-columns <a,b>', 'columns for --embed (default: all columns of free text)', (text) =>
      text.split(',').map((name) => name.trim()),
    )
    .option('--no-refit', 'save the model that was scored, instead of fitting it again on all rows')
  addDeviceFlags(command, 'the encoder of --embed')
  const options = shared.map((each) => (each.name === 'workers' ? { ...each, doc: each.doc.replace(': 1)', ': auto)') } : each))
  addSeriesFlags(addOptions(command, options))
    .optionsGroup('Search:')
    .option('--minutes <n>', 'time for the search and the final fits (default: 1, or no limit with --trials)', minutes)
    .option(
      '--trials <n>',
      'number of models to try, but at least the default of each estimator (default: 100, or no limit with --minutes)',
      argument(parseCount),
    )
    .option(
      '--metric <name>',
      'ranks the models: log-loss (default), accuracy, balanced-accuracy, f1, roc-auc or average-precision; for values: rmse (default), mae or r2',
    )
    .option('--no-ensemble', 'choose one model, even if an average of several is better')
  addGroupFlags(command)
    .optionsGroup('Record and output:')
    .addOption(pathOption('resumed', '--resume <dir>', 'resume the fit in this folder, with its original options'))
    .addOption(resumeOrStartFlag())
    .addOption(pathOption('run', '--out <dir>', 'folder for the record and the model (default: runs/TIME-ESTIMATOR-DATA); may be on S3'))
    .addOption(
      pathOption(
        { kind: 'output', isModelOfRun: true },
        '--save <file>',
        'also save the model to this file: .onnx for other programs, or .safetensors',
      ),
    )
    .addOption(detachFlag())
    .option('--force', 'overwrite the record in --out')
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (data: string | undefined, parsed: FitFlags) => {
      if (data !== undefined && (parsed.data ?? data) !== data)
        throw new ConfigError(
          `fit: there are two tables — expected one, got ${data} and --data ${parsed.data} (put a pattern in quotes to read several files)`,
        )
      if (data !== undefined) command.setOptionValueWithSource('data', data, 'cli')
      const given = await flagsToRun(command, context.output)
      if (given === undefined) return
      const isAtSites = (given.group ?? (given.resume && (readFitState(given.resume)?.flags as FitFlags | undefined)?.group)) !== undefined
      if (isAtSites) return await fitGroup(flagsOf(given, command), command, context)
      refuseEpsilon(given)
      const flags = flagsOf(given, command)
      if (flags.within !== undefined && flags.task !== 'ranking')
        throw new ConfigError('--within: it names the queries of a ranking (add --task ranking, or leave it out)')
      if (seriesFlags.some((name) => name in flags)) return (await import('../forecast/fit-series.ts')).fitSeries(flags, command, context)
      if (asksForSearch(flags) && (flags.system !== undefined || flags.systemSet?.length))
        throw new ConfigError('--system: a search chooses its own systems — expected one --estimator, and no flag of the search')
      if (flags.embedColumns && flags.embed === undefined)
        throw new ConfigError('--embed-columns: there is no encoder — expected --embed, too (name one, such as hf:OWNER/MODEL)')
      // These modules are imported late, so that `--help` is fast.
      if (flags.task !== 'links') await (await import('../../files/workers-ahead.ts')).startWorkersAhead([flags.data], flags)
      await (await import('./run-fit.ts')).runFit(flags, context)
    })
}

/** The flags of `tutti fit` that apply to the rows of a group. */
const atSites = [
  ...['data', 'group', 'epsilon', 'estimator', 'set', 'system', 'systemSet', 'test', 'refit', 'target', 'task', 'ignore', 'seed'],
  ...['restarts', 'timeoutMs', 'resume', 'resumeOrStart', 'out', 'save', 'force', 'json'],
]

async function fitGroup(flags: FitFlags, command: Command, context: CommandContext): Promise<void> {
  refuseAtSites(
    Object.keys(command.opts()).filter((name) => command.getOptionValueSource(name) === 'cli'),
    atSites,
  )
  requireSitePackages()
  await (await import('./fit-group.ts')).fitAtSites(flags, context)
}

/** Copies the flags of `tutti fit` that `tutti group demo` has, too. */
export function addGroupFitFlags(demo: Command, fit: Command): Command {
  const names = [...atSites, ...readingOptions.map(({ name }) => name)]
  const own = ['data', 'group', 'resume', 'resumeOrStart', 'restarts', 'timeoutMs']
  for (const option of fit.options)
    if (names.includes(option.attributeName()) && !own.includes(option.attributeName())) demo.addOption(option)
  return demo
}

/** Applies `--resume-or-start`. Returns undefined after it has shown a fit that needs no repetition. */
async function flagsToRun(command: Command, output: CommandContext['output']): Promise<FitFlags | undefined> {
  const given = await withResumeFlag(command.opts<FitFlags>(), [fitStateFile])
  if (!given.resumeOrStart || !hasFinished(given.out!)) return given
  const { resume: _, ...anew } = given
  const { showFinishedFit } = await import('./finished-fit.ts')
  const free = [...freeFlags.filter((name) => name !== 'refit'), 'resumeOrStart', 'out', 'force']
  // Only the quickest estimators write no record, so they are fitted again.
  return (await showFinishedFit(flagsOf(anew as FitFlags, command), free, output)) ? undefined : ({ ...anew, force: true } as FitFlags)
}

const hasFinished = (dir: string): boolean =>
  existsSync(join(dir, 'model.safetensors')) && !existsSync(join(dir, fitStateFile)) && !isPretrained(dir)

/** The flags that may change when a fit resumes. */
const freeFlags = ['resume', 'save', 'refit', 'json', 'device', ...ofRun.map(({ name }) => name).filter((name) => name !== 'seed')]

/** The flags of a new fit, or those of the fit to resume. On resuming, only flags for the workers and the output may change. */
function flagsOf(flags: FitFlags, command: Command): FitFlags {
  const { resume } = flags
  if (resume === undefined) {
    const missing = command.options.find((option) => option.name() === 'data' && flags.data === undefined)
    if (missing) command.error(`error: required option '${missing.flags}' not specified`, { code: 'commander.missingMandatoryOptionValue' })
    const test = command.getOptionValueSource('test') === 'cli' ? flags.test : undefined
    return { ...flags, test: parseSplit(flags.split, test).share }
  }
  const saved = savedFlags(resume)
  const typed = Object.entries(portable(flags)).filter(([name]) => command.getOptionValueSource(name) === 'cli')
  const free = flags.resumeOrStart ? [...freeFlags, 'resumeOrStart', 'out'] : freeFlags
  const changed = typed.find(([name, value]) => !free.includes(name) && JSON.stringify(value) !== JSON.stringify(saved[name]))
  if (changed)
    throw new ConfigError(
      `resume: ${flagOf(changed[0])} differs from the first part — expected the same value (leave it out, or start a new fit)`,
    )
  const { fault: _, precision, ...others } = saved
  const earlier = flags.device === 'cpu' ? others : { ...others, ...present({ precision }) }
  const resumed = { ...earlier, ...Object.fromEntries(typed), resume } as FitFlags
  requireNamedCode('resume', resumed, flags)
  return resumed
}

/** @throws {CheckpointError} unless the folder has an unfinished fit of this command */
function savedFlags(dir: string): FitFlags {
  const { flags, script } = readFitState(dir) ?? {}
  if (flags) return flags as FitFlags
  const found = [
    [join(dir, fitStateFile), script ? 'that of a script (run the script again, and pass resume to autofit)' : `a damaged ${fitStateFile}`],
    [join(dir, 'model.safetensors'), 'a finished one'],
    [dir, lacking(dir, fitStateFile)],
  ] as const
  const got = found.find(([file]) => existsSync(file))?.[1] ?? 'no such folder'
  throw new CheckpointError(`resume: ${dir} cannot be resumed — expected the folder of an unfinished \`tutti fit\`, got ${got}`, { dir })
}
