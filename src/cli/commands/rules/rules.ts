import { pathOption } from '../../files/declared-paths.ts'
import { exactFlag } from '../../../data/cell-text.ts'
import { addOptions, readingOptions } from '../../options/run-options.ts'
import { tableEndings } from '../../../data/tables/table-format.ts'
import { detachFlag } from '../../options/detach-flag.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { argument, numberIn, parseCount, parseSetting, repeatable } from '../../terminal/parse.ts'
import { ofRun } from '../fit/fit-flags.ts'
import type { RulesFlags } from './mine-rules.ts'

const examples = `
Examples:
  tutti rules --data baskets.txt --min-support 0.02
  tutti rules --data sales.csv --basket order --item product -o rules.csv
  tutti rules --data baskets.txt --system ar-count --fabric mpi --workers 2

A text file has one basket per line. Its items are separated by tabs, commas, semicolons or spaces.
JSON lists of items work too, and so does CSV with one column of 0 and 1 per item.
A table has one row per item of a basket; name its two columns with --basket and --item.`

const share = numberIn({ min: 0, max: 1 })
const count = argument(parseCount)

/** Options that `tutti run` has, too. */
const shared = ofRun.filter(({ name }) => name !== 'seed')

/** `tutti rules` finds association rules in baskets. */
export const addRules: AddCommand = (program, context) => {
  const command = program
    .command('rules')
    .summary('find association rules in baskets')
    .description('Finds items that are often in the same basket, and prints rules such as "bread → butter" by descending confidence.')
    .addOption(pathOption('table', '--data <file>', 'your baskets: a text file with one per line, or a table').makeOptionMandatory())
    .option('--basket <column>', 'column of a table that identifies the basket')
    .option('--item <column>', 'column of a table with the item')
    .option('--delimiter <character>', 'character between items or columns (default: detected)')
    .option('--min-support <share>', 'minimum fraction of the baskets that contain all items of a rule (default: 0.01)', share)
    .option('--min-confidence <share>', 'minimum fraction of the baskets with the left side that have the right side (default: 0.5)', share)
    .option('--max-length <n>', 'maximum number of items in a rule (default: no limit)', count)
    .option('--max-results <n>', 'fail if there are more itemsets or rules than this (default: 1000000)', count)
    .addOption(pathOption('input', '--system <id>', 'ar-pfp, ar-count, ar-data or ar-candidate (default: ar-pfp)'))
    .option('--set <key=value>', 'option of the system (tutti systems ID lists them); may be repeated', repeatable(parseSetting))
  addOptions(command, [...readingOptions.filter(({ name }) => ['query', 'sheet', 'headerRow', 'encoding'].includes(name)), ...shared])
    .optionsGroup('Record and output:')
    .option('--top <n>', 'number of rules to print', count, 20)
    .addOption(pathOption('output', '-o, --output <file>', `also write all rules to a table: ${tableEndings}`))
    .option(...exactFlag)
    .addOption(pathOption('run', '--out <dir>', 'write the record and checkpoints to this folder'))
    .addOption(pathOption('resumed', '--resume', 'continue from the checkpoint in --out'))
    .addOption(detachFlag())
    .option('--force', 'overwrite the record in --out')
    .option('--json', 'print one JSON document with all rules')
    .addHelpText('after', examples)
    .action(async (flags: RulesFlags) => {
      // This module is imported late, so that `--help` is fast.
      const { mineRules } = await import('./mine-rules.ts')
      await mineRules(flags, shared, context)
    })
}
