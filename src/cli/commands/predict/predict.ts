import { Option } from 'commander'
import { exactFlag } from '../../../data/cell-text.ts'
import { ConfigError } from '../../../base/errors.ts'
import { pathArgument, pathOption } from '../../files/declared-paths.ts'
import { tableEndings } from '../../../data/tables/table-format.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { argument, numberIn, parseCount, repeatable } from '../../terminal/parse.ts'
import { addForecastFlags } from '../forecast/flags.ts'
import { addReadingFlags } from './reading-flags.ts'
import { addTextFlags } from './text-flags.ts'
import { usualBatchSize } from '../../../workflows/predict/file-reading.ts'
import { addOptions } from '../../options/run-options.ts'
import { workerFlags } from './worker-flags.ts'
import { addDeviceFlags } from '../../options/device-flags.ts'
import type { PredictFlags } from '../../../workflows/predict/predict-files.ts'
import { counted, formatCount, formatSeconds } from '../../../base/text/format.ts'
import { workflowFlags } from '../../options/workflow-flags.ts'

/** `tutti predict` predicts the rows of files with a trained model. */
export const addPredict: AddCommand = (program, context) => {
  const command = program
    .command('predict')
    .summary('predict with a trained model')
    .description(
      'Prints one prediction per row: the most likely class with its probability, or the predicted values. ' +
        'Reads tables (CSV, TSV, Parquet and JSON Lines of any length; Arrow, JSON), LIBSVM text, IDX images and CIFAR batches. ' +
        'A model that was trained on a table finds its columns by name, and accepts raw values. ' +
        'A pretrained text model reads a column of a table, or the lines of a .txt file, and prints classes, embeddings or generated text. ' +
        'A model of recordings, images or clips reads such files, folders of them and tables of their paths, and prints the name of each file first, or the columns of --keep.',
    )
    .addArgument(
      pathArgument(
        'model',
        '<model>',
        'a run folder, such as runs/2026-01-31-lenet-5, an .onnx file, a .safetensors file of tutti fit or tutti stream, or a pretrained model: hf:NAME or its folder',
      ),
    )
    .addArgument(
      pathArgument(
        { kind: 'table', isReplaceable: true },
        '[files...]',
        "files with rows of features, folders of parts, or patterns such as 'new/*.parquet'; for a forecast, optional newer rows",
      ),
    )
    .addOption(
      pathOption(
        { kind: 'output', mayHaveParts: true },
        '-o, --output <file>',
        `write the predictions to a table: ${tableEndings}; scored/ or scored.csv/ is a folder of parts, also on S3; for boxes and masks, a folder gets pictures`,
      ),
    )
    .option(
      '--keep <column>',
      'column to copy in front of the predictions, such as an id: name, or number from 0; may be repeated',
      repeatable(String),
    )
    .addOption(new Option('--keep-all', 'copy all input columns in front of the predictions').conflicts('input'))
    .addOption(new Option('--probability-of <class>', 'add a column with the probability of this class, to rank by').conflicts('values'))
    .option(...exactFlag)
    .option(
      '--batch-size <n>',
      'maximum rows to compute at once; unless this is set, a pretrained model takes 16 texts or 4 images, and a GPU as many as suit the model',
      argument(parseCount),
      usualBatchSize,
    )
    .option('--min-score <x>', 'lowest score of a predicted box, from 0 to 1 (default: 0.3)', numberIn({ min: 0, max: 1 }))
    .option('--top <k>', 'number of most likely classes per row, or of new links for each node of the file', argument(parseCount), 1)
    .option('--values', 'print the raw outputs, even for a classifier')
    .option(
      '--image-size <pixels>',
      'side of the images of a pretrained model; smaller is faster (default: set by the model)',
      argument(parseCount),
    )
  addReadingFlags(addForecastFlags(addTextFlags(addDeviceFlags(command)))).option('--json', 'print one JSON document')
  addOptions(command, workerFlags)
    .addHelpText(
      'after',
      '\nExamples:\n  tutti predict runs/my-run data/mnist/t10k-images-idx3-ubyte.gz --top 3\n' +
        '  tutti predict runs/my-run new-people.csv --keep id -o answers.csv\n' +
        '  tutti predict runs/my-run new-people.csv --keep-all -o answers.xlsx\n' +
        '  tutti predict runs/my-run new-people.csv -o scored/ --hosts a,b\n' +
        '  tutti predict iris.onnx measured.csv --target species -o classes.csv\n' +
        '  tutti predict hf:sentence-transformers/all-MiniLM-L6-v2 reviews.csv --text text -o vectors.csv\n' +
        '  tutti predict hf:distilbert/distilgpt2 --input "Once upon a time" --tokens 20',
    )
    .action((from: string, files: string[]) => predict(from, files, workflowFlags(command), context))
}

async function predict(from: string, files: readonly string[], flags: PredictFlags, context: CommandContext): Promise<void> {
  const { output } = context
  if (flags.input && (files.length > 0 || (flags.keep ?? flags.text) !== undefined))
    throw new ConfigError('predict: --input replaces the files — expected no files, --text or --keep beside it (leave out one of them)')
  // These modules are imported late, so that `--help` is fast.
  await (await import('../../files/workers-ahead.ts')).startWorkersAhead(files, flags, { needsModel: true })
  const { predictFiles } = await import('../../../workflows/predict/predict-files.ts')
  const print = output.json ? undefined : (lines: string) => output.print(lines)
  const result = await predictFiles(from, files, { ...flags, print, isTerminal: output.stdout.isTTY === true }, context)
  const { rows, seconds } = result
  const written = seconds === undefined ? counted(rows, 'forecast') : `${formatCount(rows)} predictions in ${formatSeconds(seconds)}`
  if (output.json || flags.output !== undefined) output.result(result, () => `${flags.output}: ${written}`)
}
