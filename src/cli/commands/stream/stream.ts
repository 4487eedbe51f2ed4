import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { exactFlag } from '../../../data/cell-text.ts'
import { addOptions, readingOptions, runOptions } from '../../options/run-options.ts'
import { detachFlag } from '../../options/detach-flag.ts'
import type { AddCommand } from '../../terminal/context.ts'
import {
  argument,
  parseCells,
  parseCount,
  parseNotNegative,
  parseOneOf,
  parseSetting,
  parseSize,
  repeatable,
} from '../../terminal/parse.ts'
import type { StreamFlags } from './run-stream.ts'
import { resumeOrStartFlag, withResumeFlag } from '../../options/resume-or-start.ts'

const examples = `
Examples:
  tutti stream people.csv --target income -o incomes.csv --out runs/incomes
  tutti stream new-people.csv --resume runs/incomes
  tutti stream people.csv --target none --set k=3

Sources that do not end:
  tutti stream sensor.csv --follow --target temperature --on-drift reset
  ./producer | tutti stream --task anomalies --json
  tutti stream amqp://user:password@localhost --queue orders --target late

A row without a target is only predicted. A row that cannot be read is bad, and so is a line above 1 MiB.
Ctrl-C saves the model and the record, and exits with code 130. Use --resume to continue, and tutti predict to use the model.`

const shared = [
  ...readingOptions.filter(({ name }) => !['dtype', 'sheet', 'encoding', 'detect', 'zones', 'guessTypes'].includes(name)),
  ...runOptions.filter(({ name, group }) => name === 'seed' || (group === 'Workers and fabric:' && name !== 'memory')),
]

const count = argument(parseCount)

/** `tutti stream` predicts and learns from rows as they arrive. */
export const addStream: AddCommand = (program, context) => {
  const command = program
    .command('stream')
    .summary('predict and learn from rows as they arrive')
    .description(
      'Predicts each row of CSV or JSON Lines and then learns from it, in constant memory. Prints the predictions, and reports its score and drift on standard error.',
    )
    .addArgument(pathArgument('source', '[source]', 'a file, an address, - for standard input (default), or the URL of an AMQP broker'))
    .option('--follow', 'wait for more rows at the end of the file, also after it is truncated or replaced')
    .option('--queue <name>', 'the queue to read from the broker')
    .option('--target <column>', 'column to predict: name, number from 0, or none (default: the last column)')
    .option(
      '--task <kind>',
      'classes, values, clusters or anomalies (default: what suits the target)',
      argument(parseOneOf(['classes', 'values', 'clusters', 'anomalies'])),
    )
    .addOption(
      pathOption(
        'input',
        '--system <id>',
        'a system for streams, or your own file (default: st-ogd; st-kmeans for clusters, ad-hst for anomalies)',
      ),
    )
    .option('--set <key=value>', 'option of the system (tutti systems ID lists them); may be repeated', repeatable(parseSetting))
    .option(
      '--on-drift <action>',
      'report keeps the model, and reset starts a new one (default: report)',
      argument(parseOneOf(['report', 'reset'])),
    )
    .option('--window <n>', 'number of recent rows in the window score (default: 1000)', count)
    .option('--rows <n>', 'stop after this many more rows (500, 10k, 1M)', argument(parseSize))
  addOptions(command, shared)
    .optionsGroup('Reading a table:')
    .option('--delimiter <character>', 'field separator of CSV (default: detected)')
    .option('--no-header', 'CSV has no header (default: detected)')
    .option('--columns <a,b>', 'names of the columns, if the rows have no header', argument(parseCells))
    .option('--max-categories <n>', 'codes for a text column; later texts are hashed (default: 50, or 256 for many texts)', count)
    .option(
      '--bad-rows <rule>',
      'for a row that cannot be read: stop, empty for an empty prediction, or skip (default: stop for a file, else empty)',
      argument(parseOneOf(['stop', 'empty', 'skip'])),
    )
    .optionsGroup('Record and output:')
    .addOption(
      pathOption(
        { kind: 'output', writesInPlace: true },
        '-o, --output <file>',
        'write the predictions to this file: CSV, or JSON Lines if it ends in .jsonl',
      ),
    )
    .option('--keep <a,b>', 'columns to copy in front of the predictions, such as an id; may be repeated', repeatable(parseCells))
    .option(...exactFlag)
    .addOption(pathOption('resumed', '--resume <dir>', 'resume the stream in this folder, with its original options'))
    .addOption(resumeOrStartFlag())
    .addOption(pathOption('run', '--out <dir>', 'folder for the record and the model (default: runs/TIME-stream-SOURCE)'))
    .option('--checkpoint-every-seconds <x>', 'time between checkpoints (default: 10)', argument(parseNotNegative))
    .addOption(detachFlag())
    .option('--force', 'overwrite the record in --out')
    .option('--json', 'print the predictions and the events as JSON, one per line')
    .addHelpText('after', examples)
    .action(async (source: string | undefined, flags: StreamFlags) => {
      // This module is imported late, so that `--help` is fast.
      await (await import('./run-stream.ts')).runStream(source, await withResumeFlag(flags), context)
    })
}
