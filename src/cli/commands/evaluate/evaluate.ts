import type { Command } from 'commander'
import { ConfigError } from '../../../base/errors.ts'
import { requireSitePackages } from '../../../base/memory/optional-packages.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { refuseAtSites } from '../../options/group-flags.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { argument, numberIn, parseCount, parseSize, parseOneOf } from '../../terminal/parse.ts'
import { addReadingFlags } from '../predict/reading-flags.ts'
import { addOptions } from '../../options/run-options.ts'
import { workerFlags } from '../predict/worker-flags.ts'
import { addDeviceFlags } from '../../options/device-flags.ts'
import { flagOf } from '../../../workflows/flags.ts'
import { workflowFlags } from '../../options/workflow-flags.ts'

/** `tutti evaluate` scores a saved model on rows whose targets are known. */
export const addEvaluate: AddCommand = (program, context) => {
  const command = program
    .command('evaluate')
    .summary('score a saved model on new rows')
    .description('Scores a saved model on rows whose targets are known, and writes a report. Reads files as tutti predict does.')
    .addArgument(
      pathArgument(
        'model',
        '<model>',
        'a run folder of tutti fit, tutti run or tutti stream, an .onnx file, a .safetensors file, or a pretrained language model',
      ),
    )
    .addArgument(
      pathArgument(
        'table',
        '[file]',
        'a file with features and targets, or labelled recordings, images or clips; rows without a target are skipped',
      ),
    )
    .option('--weight <column>', 'column with the weight of each row in the scores, or none (default: that of the fit)')
    .addOption(pathOption('report', '--out <path>', 'folder for the report, or its .html file (default: runs/TIME-evaluate-DATA)'))
    .option('--save-rows', 'let the report show single rows, such as pictures of the worst mistakes')
    .option(
      '--frame <upright|stored>',
      'where the boxes of a rotated photo belong, as for tutti run',
      argument(parseOneOf(['upright', 'stored'])),
    )
  addReadingFlags(addDeviceFlags(command)).option('--json', 'print one JSON document')
  addOptions(command, workerFlags)
    .optionsGroup('Models that write text:')
    .option('--text <column>', 'column with the prompts (default: that of training, messages or prompt)')
    .option('--rows <n>', 'score only the first n rows', argument(parseSize))
    .option('--generate', 'also generate the answers, for BLEU and exact matches; a translator always does')
    .option('--tokens <n>', 'most tokens of a generated answer (default: 256)', argument(parseCount))
    .optionsGroup('Rows that stay with their owners:')
    .option('--group <name>', 'score at the sites of this group; the file is then the name of their table (default: that of the fit)')
    .option(
      '--test <share>',
      'score on this held-out fraction, or with 0 on all rows (default: as in a fit on this table, else 0)',
      numberIn({ min: 0, max: 0.9 }),
    )
    .option(
      '--epsilon <n>',
      'score with the noise of a private fit at this epsilon; it spends a part of that budget',
      numberIn({ min: 0.001, max: 1000 }),
    )
    .addHelpText(
      'after',
      '\nExamples:\n  tutti evaluate runs/my-run people.csv\n  tutti evaluate runs/my-run people.csv --target income --out scores.html',
    )
    .action((from: string, file: string | undefined) => evaluate(from, file, command, context))
  command.options.find(({ long }) => long === '--target')!.description =
    'target column: first, last, a name, or a number from 0 (default: that of training)'
  command.options.find(({ long }) => long === '--timeout-ms')!.description +=
    '; with --group, for a site that is not connected (default: 600000)'
}

const onlyAtSites = ['group', 'test', 'epsilon']

/** The modules are imported late, so that `--help` is fast. */
async function evaluate(from: string, file: string | undefined, command: Command, context: CommandContext): Promise<void> {
  const given = Object.keys(command.opts()).filter((name) => command.getOptionValueSource(name) === 'cli')
  if (given.includes('group')) {
    refuseAtSites(given, [...onlyAtSites, 'timeoutMs', 'target', 'out', 'json', 'quiet'])
    requireSitePackages()
    return await (await import('./evaluate-group.ts')).evaluateGroup(from, file, command.opts(), context)
  }
  const foreign = given.find((name) => onlyAtSites.includes(name))
  if (foreign) throw new ConfigError(`${flagOf(foreign)}: it applies only to the rows of a group (add --group, or leave it out)`)
  if (file === undefined) throw new ConfigError('evaluate: there are no rows to score — expected a file after the model, or --group')
  await (await import('../../files/workers-ahead.ts')).startWorkersAhead([file], command.opts(), { needsModel: true })
  const { evaluateModel } = await import('../../../workflows/evaluate/evaluate-model.ts')
  const { printEvaluation } = await import('./print-evaluation.ts')
  printEvaluation(await evaluateModel(from, file, workflowFlags(command), context), context.output)
}
