import type { Command } from 'commander'
import { addOptions, readingOptions } from '../../options/run-options.ts'
import { argument, parseCells, parseNumber, parseOneOf } from '../../terminal/parse.ts'
import { layoutFlags } from '../../../workflows/predict/file-reading.ts'

/** Adds the flags for reading files, except `--keep`, which each command describes in its own way. */
export function addReadingFlags(command: Command): Command {
  const shared = readingOptions
    .filter(({ name }) => [...layoutFlags, 'query'].includes(name))
    .map((option) => ({ ...option, group: 'Options:' }))
  return addOptions(command, shared)
    .option('--target <column>', 'target column of CSV files, which is ignored: first, last, a name, or a number from 0')
    .option('--no-header', 'CSV files have no header (default: detected)')
    .option('--delimiter <character>', 'field separator of CSV files (default: detected)')
    .option('--decimal <.|,>', 'decimal separator of CSV files (default: detected)', argument(parseOneOf(['.', ','])))
    .option('--missing-values <a,b>', 'texts that mean a missing value, in addition to those from training', argument(parseCells))
    .option(
      '--index-base <0|1>',
      'number of the first column of LIBSVM files (default: 0 if the file has an index 0, otherwise 1)',
      argument(parseOneOf(['0', '1'])),
    )
    .option(
      '--scale <x>',
      'inputs are value·scale + shift (default: set by the format; image bytes are divided by 255)',
      argument(parseNumber),
    )
    .option('--shift <x>', 'see --scale', argument(parseNumber))
}
