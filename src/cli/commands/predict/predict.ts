import { basename, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { CsvCells, exactFlag } from '../../../data/cell-text.ts'
import { isDataset } from '../../../data/dataset.ts'
import type { DataProgress } from '../../../data/read-context.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { formatCount } from '../../../base/text/format.ts'
import { findModelToUse, isPretrained } from '../../../engine/records/find-model.ts'
import { shownLines } from '../../terminal/output.ts'
import { argument, parseCount, repeatable } from '../../terminal/parse.ts'
import { type Asked, refuseFlags } from './answering.ts'
import type { Answer } from './answers.ts'
import { openPredicting } from './open-model.ts'
import { addReadingFlags, type ReadingFlags } from './reading-flags.ts'
import type { AnyRows } from './row-blocks.ts'
import { addTextFlags, textFlags } from './text-flags.ts'
import { createProgress } from '../../terminal/progress.ts'

interface PredictOptions extends ReadingFlags, Asked {
  readonly output?: string
  readonly exact?: boolean
}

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
        'A pretrained image model reads photos of any size and folders of them, and prints the name of each file first.',
    )
    .argument(
      '<model>',
      'a run folder, such as runs/2026-01-31-lenet-5, an .onnx file, a .safetensors file of tutti fit or tutti stream, or a pretrained model: hf:NAME or its folder',
    )
    .argument('[files...]', "files with rows of features, folders of parts, or patterns such as 'new/*.parquet'")
    .option('-o, --output <file>', 'write the predictions to this file, as CSV with a header')
    .option(
      '--keep <column>',
      'column to copy in front of the predictions, such as an id: name, or number from 0; may be repeated',
      repeatable(String),
    )
    .option(...exactFlag)
    .option(
      '--batch-size <n>',
      'maximum rows to compute at once; a pretrained model takes 16 texts or 4 images unless this is set',
      argument(parseCount),
      256,
    )
    .option('--top <k>', 'number of most likely classes per row', argument(parseCount), 1)
    .option('--values', 'print the raw outputs, even for a classifier')
    .option(
      '--image-size <pixels>',
      'side of the images of a pretrained model; smaller is faster (default: set by the model)',
      argument(parseCount),
    )
  addReadingFlags(addTextFlags(command))
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti predict runs/my-run data/mnist/t10k-images-idx3-ubyte.gz --top 3\n' +
        '  tutti predict runs/my-run new-people.csv --keep id -o answers.csv\n' +
        '  tutti predict iris.onnx measured.csv --target species -o classes.csv\n' +
        '  tutti predict hf:sentence-transformers/all-MiniLM-L6-v2 reviews.csv --text text -o vectors.csv\n' +
        '  tutti predict hf:distilbert/distilgpt2 --input "Once upon a time" --tokens 20',
    )
    .action((from: string, files: string[], options: PredictOptions) => {
      if (files.length === 0 && !options.input) command.error("missing required argument 'files'", { code: 'commander.missingArgument' })
      if (options.input && (files.length > 0 || (options.keep ?? options.text) !== undefined))
        throw new ConfigError('predict: --input replaces the files — expected no files, --text or --keep beside it (leave out one of them)')
      const typed = Object.keys(options).filter((name) => command.getOptionValueSource(name) === 'cli')
      return run(from, files, { ...options, typed }, context)
    })
}

/** These modules are imported late, so that `--help` is fast. */
const parts = {
  rows: () => import('./file-rows.ts'),
  answers: () => import('./answers.ts'),
  file: () => import('./answer-file.ts'),
  kept: () => import('./kept-columns.ts'),
  warnings: () => import('./row-warnings.ts'),
}

async function run(from: string, files: readonly string[], options: PredictOptions, { output, interrupts }: CommandContext): Promise<void> {
  const { fileRows, inFile, rowOptions } = await parts.rows()
  const { answerColumns, answerText } = await parts.answers()
  const source = isPretrained(from) ? undefined : findModelToUse('predict', from)
  await using model = await openPredicting(source ?? from, options, output)
  const { table } = model
  if (!table.text) refuseFlags(options, textFlags, model.name, 'a pretrained text model', 'another model')
  if (!table.image) refuseFlags(options, ['imageSize'], model.name, 'a pretrained image model', 'another model')
  using stop = interrupts()
  // Ctrl-C must leave no incomplete file.
  if (options.output !== undefined) stop.listen()
  await using sink = options.output === undefined ? undefined : await (await parts.file()).openCsvFile(options.output, output)
  const predictions: Answer[] = []
  const { keep, input } = options
  const { idColumn, keptRows, nextRows } = await parts.kept()
  const checks = new (await parts.warnings()).RowWarnings(source, model, output)
  let rows = 0
  let id: string | undefined
  const isPrinted = options.output?.startsWith('/dev/') ?? true
  const cells = new CsvCells({ exact: options.exact, isPrinted })
  // Only changes of kept cells are reported, because users join tables on them.
  const keptCells = new CsvCells({ exact: options.exact, isPrinted })
  const linesOf = (answers: readonly Answer[]): string => answers.map((answer) => answerText(answer, cells, keptCells)).join('\n')
  // JSON and devices such as /dev/stdout would pass some control characters of generated text on to the terminal.
  const isShown = output.stdout.isTTY === true && isPrinted
  const harmless = (answer: Answer): Answer => (isShown && 'text' in answer ? { text: shownLines(answer.text) } : answer)
  for (const file of input ? ['--input'] : files) {
    let rowsBefore = 0
    using progress = input ? undefined : createProgress(output, { title: 'predict', total: 0, unit: model.readRows ? 'rows' : 'bytes' })
    const onProgress = ({ done, total }: DataProgress): void =>
      progress?.update(done, model.readRows ? '' : `${formatCount(rows)} rows`, total)
    const context = { onProgress, signal: stop.signal }
    const blocks: AsyncIterable<AnyRows> | AnyRows[] = input
      ? [{ count: input.length, values: input }]
      : (model.readRows?.(file, options, context, (line) => progress?.note(line)) ?? fileRows(file, model, options, context))
    const kept = keep && keptRows(file, keep, rowOptions(options), {})
    for await (const { count, values, kept: own } of blocks) {
      const made = await model.answer(values, count, stop.signal).catch((error: unknown) => {
        throw inFile(error, file, rowsBefore)
      })
      const plain = made.map(harmless)
      const inFront = own ?? (kept && (await nextRows(kept, count)))
      const answers = inFront?.map((row, i) => ({ kept: row, ...plain[i]! })) ?? plain
      if (isDataset(values)) checks.add(values, rowsBefore === 0 ? file : undefined)
      if (sink !== undefined) {
        // After the first write, the unfinished output may look like a part of the input.
        if (rows === 0 && !keep && table.preparation) id = await idColumn(file, table.preparation.fitted, rowOptions(options))
        if (rows === 0) await sink.write(`${answerColumns(answers[0] as Answer, cells)}\n`)
        await sink.write(`${linesOf(answers)}\n`)
        // Signals arrive only between turns of the event loop.
        await setImmediate()
        stop.signal.throwIfAborted()
      } else if (output.json) for (const answer of answers) predictions.push(answer)
      else output.print(linesOf(answers))
      rows += count
      rowsBefore += count
    }
  }
  if (rows === 0)
    throw new DataError(`predict: there are no rows in ${files.map((file) => basename(file)).join(', ')} — expected at least one`)
  keptCells.report((text) => output.note(text))
  const warnings = checks.report()
  if (sink !== undefined) {
    if (id !== undefined) output.note(`--keep ${id} would put that column in front, to identify the rows`)
    await sink.finish()
    const result = { model: model.name, rows, file: resolve(options.output as string), warnings }
    output.result(result, () => `${options.output}: ${formatCount(rows)} predictions`)
  } else if (output.json) output.result({ model: model.name, rows, predictions, warnings }, () => '')
}
