import { pathOption } from '../../files/declared-paths.ts'
import { exactFlag } from '../../../data/cell-text.ts'
import { strategies } from '../../../systems/few-labels/parts/uncertainty.ts'
import { addOptions, readingOptions, runOptions } from '../../options/run-options.ts'
import { tableEndings } from '../../../data/tables/table-format.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { argument, parseCount, parseOneOf, parseSetting, repeatable } from '../../terminal/parse.ts'
import { ofRun } from '../fit/fit-flags.ts'
import type { LabelFlags } from './suggest-rows.ts'

const examples = `
Examples:
  tutti label --data partly-labelled.csv --target income
  tutti label --data partly-labelled.csv --target income --count 50 --estimator random-forest -o next.csv
  tutti fit --estimator self-training --data partly-labelled.csv --target income

A row is unlabelled if its target cell is empty. Fill in the target of the named lines, and run the command again.
Until two classes have a label, it names rows that cover the table, without a guess.`

/** Options that `tutti run` has, too. */
const shared = [...runOptions.filter(({ name }) => name === 'target'), ...readingOptions, ...ofRun]

/** `tutti label` names the rows of a table to label next. */
export const addLabel: AddCommand = (program, context) => {
  const command = program
    .command('label')
    .summary('name the rows of a table to label next')
    .description('Fits a classifier on the labelled rows of a table, and names the unlabelled rows whose labels would help it most.')
    .addOption(pathOption('table', '--data <file>', 'your table, such as my.csv').makeOptionMandatory())
    .option('--count <n>', 'number of rows to name', argument(parseCount), 10)
    .option('--strategy <name>', strategies.join(', '), argument(parseOneOf(strategies)), 'margin')
    .option('--estimator <id>', 'a classifier with probabilities', 'logistic-regression')
    .option('--set <key=value>', 'option of the estimator, such as n-estimators=300; may be repeated', repeatable(parseSetting))
  addOptions(command, shared)
    .optionsGroup('Output:')
    .addOption(pathOption('output', '-o, --output <file>', `also write these rows with all their columns to a table: ${tableEndings}`))
    .option(...exactFlag)
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (flags: LabelFlags) => {
      // This module is imported late, so that `--help` is fast.
      const { suggestRows } = await import('./suggest-rows.ts')
      await suggestRows(flags, shared, context)
    })
}
