import { ConfigError } from '../../../base/errors.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { exactFlag } from '../../../data/cell-text.ts'
import { fabricNames } from '../../../fabric/launch.ts'
import { tableEndings } from '../../../data/tables/table-format.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { argument, parseCount, parseOneOf, repeatable } from '../../terminal/parse.ts'
import { addReadingFlags } from '../predict/reading-flags.ts'
import { addOptions, workerOptions } from '../../options/run-options.ts'
import { asErrorOf } from '../../../workflows/flags.ts'
import { type ExplainFlags, usualTop } from '../../../workflows/explain/explain-flags.ts'

/** The flags of `tutti explain`. */
export interface ExplainCommandFlags extends ExplainFlags {
  readonly by?: 'worker'
  readonly trainings?: number
  readonly system?: string
  readonly model?: string
}

const examples = `
Examples:
  tutti explain runs/my-run                     which columns matter, and how
  tutti explain runs/my-run new-people.csv      why these rows get their predictions
  tutti explain runs/clients --by worker        what each client or worker contributed to the score
  tutti explain runs/my-run new-people.csv --keep id -o why.csv --workers 4
  tutti explain pipeline.onnx new-people.csv --background people.csv -o why.svg`

const count = argument(parseCount)
const flagsOfBy = ['--by', '--trainings', '--system', '--model', '--fabric', '--output', '--exact', '--json']

/** `tutti explain` explains the predictions for the rows of a file, or the whole model. */
export const addExplain: AddCommand = (program, context) => {
  const command = program
    .command('explain')
    .summary('explain predictions, or a whole model')
    .description(
      'With a file, prints the prediction for each row, and the columns that raised or lowered it. ' +
        'Without a file, prints which columns matter most, and how the prediction depends on them. Reads files as tutti predict does.',
    )
    .addArgument(pathArgument('model', '<model>', 'a run folder of tutti fit or tutti run, an .onnx file, or a .safetensors file'))
    .addArgument(pathArgument('table', '[file]', 'a file with the rows to explain'))
    .addOption(
      pathOption(
        'output',
        '-o, --output <file>',
        `write a picture to an .svg or .html file, or the contributions of all rows to ${tableEndings}`,
      ),
    )
    .option('--by <worker>', 'split the score of a run among its clients or workers, by training again', argument(parseOneOf(['worker'])))
    .option('--trainings <n>', 'with --by: maximum number of trainings (default: 64, or as many as the workers need)', count)
    .addOption(pathOption('input', '--system <file>', 'with --by: the system file that the run has used'))
    .addOption(pathOption('input', '--model <file>', 'with --by: the model file that the run has used'))
    .option('--class <name>', 'the class to explain (default: the second of two classes, or else the predicted class)')
    .addOption(pathOption('table', '--background <file>', 'rows to compare with (default: made-up rows in the run folder)'))
    .option(
      '--method <name>',
      'treeshap, linear, ig or shapley (default: the first that suits the model)',
      argument(parseOneOf(['treeshap', 'linear', 'ig', 'shapley'])),
    )
    .option('--rows <n>', 'explain only the first n rows (default: 5; all for a table and for --json)', count)
    .option('--top <k>', 'number of columns to show', count, usualTop)
    .option('--keep <column>', 'column that identifies a row, such as an id: name, or number from 0; may be repeated', repeatable(String))
    .option(...exactFlag)
    .option('--workers <n|auto>', 'number of workers, which divide the rows (default: 1)', (text) => (text === 'auto' ? text : count(text)))
    .option(
      '--fabric <name>',
      `where workers run: ${fabricNames.join(', ')} (default: threads; virtual with --by)`,
      argument(parseOneOf(fabricNames)),
    )
  addOptions(
    command,
    workerOptions.filter(({ name }) => name !== 'workers' && name !== 'fabric'),
  )
  addReadingFlags(command)
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (from: string, file: string | undefined, flags: ExplainCommandFlags) => {
      const typed = command.options.filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
      const foreign = file ?? typed.find(({ long }) => !flagsOfBy.includes(long!))?.long
      if (flags.by && foreign) throw new ConfigError(`explain: --by worker does not use ${foreign} — expected only ${flagsOfBy.join(', ')}`)
      const needless = (['trainings', 'system', 'model'] as const).find((name) => flags[name] !== undefined && !flags.by)
      if (needless) throw new ConfigError(`explain: --${needless} has no effect (add --by worker)`)
      // This module is imported late, so that `--help` is fast.
      const { runExplain } = await import('./run-explain.ts')
      await runExplain(from, file, flags, context).catch((error: unknown) =>
        Promise.reject(asErrorOf('explain', error, 'partialDependence')),
      )
    })
}
