import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { asErrorOf } from '../../terminal/failure.ts'
import { addReadingFlags } from '../predict/reading-flags.ts'
import type { FileReading } from '../../../estimators/predict/file-reading.ts'

/** The flags of `tutti evaluate`. */
export interface EvaluateFlags extends FileReading {
  readonly weight?: string
  readonly out?: string
}

/** `tutti evaluate` scores a saved model on rows whose targets are known. */
export const addEvaluate: AddCommand = (program, context) => {
  const command = program
    .command('evaluate')
    .summary('score a saved model on new rows')
    .description('Scores a saved model on rows whose targets are known, and writes a report. Reads files as tutti predict does.')
    .addArgument(
      pathArgument('model', '<model>', 'a run folder of tutti fit, tutti run or tutti stream, an .onnx file, or a .safetensors file'),
    )
    .addArgument(pathArgument('table', '<file>', 'a file with features and targets; rows without a target are skipped'))
    .option('--weight <column>', 'column with the weight of each row in the scores')
    .addOption(pathOption('report', '--out <path>', 'folder for the report, or its .html file (default: runs/TIME-evaluate-DATA)'))
  addReadingFlags(command)
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti evaluate runs/my-run people.csv\n  tutti evaluate runs/my-run people.csv --target income --out scores.html',
    )
    .action(async (from: string, file: string) => {
      // This module is imported late, so that `--help` is fast.
      const { runEvaluate } = await import('./run-evaluate.ts')
      await runEvaluate(from, file, command, context).catch((error: unknown) => Promise.reject(asErrorOf('evaluate', error, '--keep')))
    })
  command.options.find(({ long }) => long === '--target')!.description =
    'target column: first, last, a name, or a number from 0 (default: that of training)'
}
