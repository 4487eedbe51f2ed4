import { CsvCells } from '../../../data/cell-text.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { changeDataset } from '../../../data/make-dataset.ts'
import { classNumbers, rowsThatAre } from '../../../data/rows/unlabelled.ts'
import { ConfigError } from '../../../base/errors.ts'
import { Pipeline } from '../../../estimators/pipeline.ts'
import type { Strategy } from '../../../systems/few-labels/parts/uncertainty.ts'
import { rowsToLabel, type RowToLabel } from '../../../estimators/model-selection/rows-to-label.ts'
import { noteAssumptions, readUserFile } from '../../files/load-data.ts'
import { type RunOption, type RunSettings, settingsOf, spreadOf } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { formatCount, formatPercent } from '../../../base/text/format.ts'
import { formatTable } from '../../terminal/table.ts'
import { isTable } from '../../../data/is-table.ts'
import { chooseEstimator } from '../../../estimators/workflow/choose-estimator.ts'
import { openCsvFile } from '../predict/answer-file.ts'
import { partFiles } from '../../../data/files/part-files.ts'
import { csvColumns } from '../../../data/readers/csv-blocks.ts'
import { csvRecords } from '../../../data/readers/csv-records.ts'
import { isSeparatedText } from '../predict/row-blocks.ts'

/** Some rows as they are in their file. */
interface FileLines {
  readonly names: readonly string[]
  /** By row number: the line on which the row begins, from 1, and the unchanged text of its cells. */
  readonly rows: ReadonlyMap<number, { readonly line: number; readonly cells: readonly string[] }>
}

/** The parsed flags of `tutti label`. */
export interface LabelFlags extends Readonly<Record<string, unknown>> {
  readonly data: string
  readonly count: number
  readonly strategy: Strategy
  readonly estimator: string
  readonly set?: readonly (readonly [string, unknown])[]
  readonly output?: string
  readonly exact?: boolean
}

/** A row to label. `row` counts from 1, and `line` exists for text files. */
interface Suggestion extends RowToLabel {
  readonly line?: number
}

/** Runs `tutti label`. @param shared - The options among the flags that are for reading and for the workers */
export async function suggestRows(flags: LabelFlags, shared: readonly RunOption[], { output, interrupts }: CommandContext): Promise<void> {
  using stop = interrupts()
  const settings = settingsOf(flags, shared) as RunSettings
  const { seed } = settings
  await using file = flags.output === undefined ? undefined : await openCsvFile(flags.output, output)
  const data = await readUserFile(flags.data, { ...settings, unlabelled: 'keep' }, output)
  await noteAssumptions(data, undefined, output, isTable(data) ? data : undefined)
  if (data.target && !data.classes)
    throw new ConfigError(`label: ${data.targetName ?? 'the target'} has a number in every row — expected classes, and some empty cells`)
  const { estimator } = chooseEstimator(
    flags.estimator,
    changeDataset(data, { classes: data.classes ?? [] }),
    Object.fromEntries(flags.set ?? []),
    seed,
  )
  if (!('predictProba' in estimator))
    throw new ConfigError(`--estimator: ${flags.estimator} has no probabilities — expected a classifier such as random-forest`)
  const found = await rowsToLabel(new Pipeline(isTable(data) ? ['auto', estimator] : [estimator]), data, {
    ...spreadOf(settings),
    ...(seed !== undefined && { seed }),
    count: flags.count,
    strategy: flags.strategy,
    signal: stop.signal,
    onEvent: () => stop.listen(),
  })
  const lines = await fileLines(
    flags.data,
    data,
    found.map(({ row }) => row),
  )
  const rows = found.map(({ row, ...rest }): Suggestion => ({ ...(lines && { line: lines.rows.get(row)!.line }), row: row + 1, ...rest }))
  const labelled = rowsThatAre('labelled', classNumbers(data)).length
  output.result({ labelled, unlabelled: data.rows - labelled, rows }, () => textOf(data, labelled, rows))
  if (!file) return
  const cells = new CsvCells(flags)
  await file.write(csvOf(rows, lines, cells))
  cells.report((text) => output.note(text))
  await file.finish()
  output.print(`\nsaved  ${flags.output}`)
}

function textOf({ name, rows: all }: Dataset, labelled: number, rows: readonly Suggestion[]): string {
  const [first] = rows
  if (!first) return `All ${formatCount(all)} rows of ${name} have a label.`
  const counts = `Labelled rows of ${name}: ${formatCount(labelled)} of ${formatCount(all)}.`
  const place = {
    title: first.line === undefined ? 'row' : 'line',
    value: ({ line, row }: Suggestion) => String(line ?? row),
    align: 'right',
  } as const
  if (first.guess === undefined)
    return `${counts} A guess needs labels of two classes.\nThese rows cover the table, so label them first:\n\n${formatTable(rows, [place])}`
  const table = formatTable(rows, [
    place,
    { title: 'guess', value: ({ guess }) => String(guess).replaceAll('\n', ' ') },
    { title: 'certainty', value: ({ certainty = 0 }) => formatPercent(certainty, 0), align: 'right' },
  ])
  return `${counts} Label these next:\n\n${table}`
}

function csvOf(rows: readonly Suggestion[], lines: FileLines | undefined, cells: CsvCells): string {
  const head = [lines ? 'line' : 'row', 'guess', 'certainty', ...(lines?.names ?? [])]
  const body = rows.map(({ line, row, guess = '', certainty }) => [
    line ?? row,
    guess,
    certainty?.toFixed(4) ?? '',
    ...(lines?.rows.get(row - 1)?.cells ?? []),
  ])
  return [head, ...body].map((line) => `${line.map(cells.text).join(',')}\n`).join('')
}

/**
 * Finds rows of a dataset in its file. Titles, empty lines and line breaks in cells make the line differ from the row number.
 * @returns undefined unless the dataset came from a single text file
 */
async function fileLines(path: string, data: Dataset, wanted: readonly number[]): Promise<FileLines | undefined> {
  if (partFiles(path) || !(await isSeparatedText(path))) return undefined
  const options = { target: 'none', header: data.featureNames !== undefined, ...(data.decimal && { decimal: data.decimal }) }
  const categorical = [...(await csvColumns(path, options)).keys()]
  const isWanted = new Set(wanted)
  const rows = new Map<number, { line: number; cells: string[] }>()
  let names: readonly string[] = []
  let row = 0
  for await (const { layout, columns, parser, texts, first, end, at } of csvRecords(path, { ...options, categorical }, {})) {
    const places = [...columns.roles.keys()].filter((place) => columns.roles[place] !== 'ignored')
    names = places.map((place) => columns.names?.[place] ?? `column${place}`)
    for (let record = first; record < end; record++, row++) {
      if (!isWanted.has(row)) continue
      const cell = at + (record - first) * layout.width
      const cells = places.map((place) => texts.at(parser.block.words[2 * (cell + place)]!))
      rows.set(row, { line: parser.records[2 * record + 1]!, cells })
    }
  }
  return row === data.rows ? { names, rows } : undefined
}
