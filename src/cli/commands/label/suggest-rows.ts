import { present } from '../../../base/present.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { changeDataset } from '../../../data/make-dataset.ts'
import { classNumbers, rowsThatAre } from '../../../data/rows/unlabelled.ts'
import { ConfigError } from '../../../base/errors.ts'
import { Pipeline } from '../../../estimators/pipeline.ts'
import type { Strategy } from '../../../systems/few-labels/parts/uncertainty.ts'
import { rowsToLabel, type RowToLabel } from '../../../estimators/model-selection/rows-to-label.ts'
import { noteAssumptions, readFeatures } from '../../../workflows/read/load-data.ts'
import { type RunOption, type RunSettings, settingsOf, spreadOf } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { formatCount, formatPercent } from '../../../base/text/format.ts'
import { formatTable } from '../../terminal/table.ts'
import { isTable } from '../../../data/is-table.ts'
import { chooseEstimator } from '../../../estimators/choose-estimator.ts'
import { partFiles } from '../../../data/files/part-files.ts'
import { findReader } from '../../../data/readers/find-reader.ts'
import { cellBlocks } from '../../../data/tables/cell-blocks.ts'
import type { Column, Row } from '../../../data/tables/columns.ts'
import { copiedCells, FoundColumns } from '../../../data/tables/copied-table.ts'
import { openTableFile, type TableFile } from '../../../data/tables/table-file.ts'
import { noteChange } from '../run/run-display.ts'
import { cellAt } from '../../../data/tables/cells.ts'
import { isTyped } from '../../../data/tables/table-format.ts'
import { checkHostsOf } from '../../../run/launch/check-hosts-of.ts'

/** Some rows as they are in their file, by their number from 0. */
interface FileRows {
  readonly hasLines: boolean
  readonly columns: readonly Column[]
  readonly rows: ReadonlyMap<number, { readonly place: Pick<Suggestion, 'line' | 'sheetRow'>; readonly cells: Row }>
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

/** A row to label. `row` counts from 1, like `line` in a text file and `sheetRow` in a workbook. */
interface Suggestion extends RowToLabel {
  readonly line?: number
  readonly sheetRow?: number
}

/** Runs `tutti label`. @param shared - The options among the flags that are for reading and for the workers */
export async function suggestRows(flags: LabelFlags, shared: readonly RunOption[], { output, interrupts }: CommandContext): Promise<void> {
  using stop = interrupts()
  const settings = settingsOf(flags, shared) as RunSettings
  const { seed } = settings
  await checkHostsOf(spreadOf(settings), stop.signal)
  await using file = flags.output === undefined ? undefined : await openTableFile(flags.output, output, flags)
  const data = await readFeatures(flags.data, { ...settings, unlabelled: 'keep' }, output)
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
    onEvent: (event) => {
      stop.listen()
      noteChange(event, output)
    },
  })
  const how = { ...settings, isWritten: file !== undefined, isTyped: file !== undefined && isTyped(file.form), signal: stop.signal }
  const original = await fileRows(flags.data, data, new Set(found.map(({ row }) => row)), how)
  const rows = found.map(({ row, ...rest }): Suggestion => ({ ...original?.rows.get(row)?.place, row: row + 1, ...rest }))
  const labelled = rowsThatAre('labelled', classNumbers(data)).length
  output.result({ labelled, unlabelled: data.rows - labelled, rows }, () => textOf(data, labelled, rows))
  if (!file) return
  await writeRows(file, rows, original)
  await file.finish()
  output.print(`\nsaved  ${flags.output}`)
}

function textOf({ name, rows: all }: Dataset, labelled: number, rows: readonly Suggestion[]): string {
  const [first] = rows
  if (!first) return `All ${formatCount(all)} rows of ${name} have a label.`
  const counts = `Labelled rows of ${name}: ${formatCount(labelled)} of ${formatCount(all)}.`
  const place = {
    title: first.line ? 'line' : first.sheetRow ? 'Excel row' : 'row',
    value: ({ line, sheetRow, row }: Suggestion) => String(line ?? sheetRow ?? row),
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

function writeRows(file: TableFile, rows: readonly Suggestion[], original: FileRows | undefined): Promise<void> {
  const isSheet = rows[0]?.sheetRow !== undefined
  const own: Column[] = [
    { name: original?.hasLines ? 'line' : 'row', type: 'integer' },
    { name: 'guess', type: 'text' },
    { name: 'certainty', type: 'number' },
    ...(isSheet ? [{ name: 'Excel row', type: 'integer' } as const] : []),
  ]
  const cellsOf = ({ line, row, sheetRow, guess, certainty }: Suggestion): Row => [
    line ?? row,
    guess,
    certainty?.toFixed(4),
    ...(isSheet ? [sheetRow] : []),
    ...(original?.rows.get(row - 1)?.cells ?? []),
  ]
  return file.write([...own, ...(original?.columns ?? [])], rows.map(cellsOf))
}

/** Finds rows of a dataset in its file, if that is a table. Titles, empty lines and line breaks make the line differ from the row number. */
async function fileRows(
  path: string,
  data: Dataset,
  wanted: ReadonlySet<number>,
  how: RunSettings & { isWritten: boolean; isTyped: boolean; signal: AbortSignal },
): Promise<FileRows | undefined> {
  const { id, options } = await findReader(path)
  if (!((how.isWritten ? 'dates' : 'headerRow') in options) || id === 'numpy') return undefined
  const layout = present({ sheet: how.sheet, headerRow: how.headerRow, encoding: how.encoding, decimal: data.decimal })
  const read = () => cellBlocks(path, { ...layout, header: data.featureNames !== undefined, keepsEmpty: false })
  const copied = (await new FoundColumns({ isTyped: how.isTyped }).read(read(), how.signal)).table()
  const hasLines = 'delimiter' in options && !partFiles(path)
  const rows = new Map<number, { place: object; cells: Row }>()
  let first = 0
  for await (const block of read()) {
    const places = Array.from(wanted, (row) => row - first).filter((at) => at >= 0 && at < block.rows)
    const table = places.length > 0 ? copiedCells(copied, block) : []
    const lines = block.lines?.()
    for (const at of places) {
      const cells = table.map((column) => cellAt(column.cells, at))
      const line = lines?.[at]
      rows.set(first + at, { cells, place: hasLines ? { line } : id === 'xlsx' ? { sheetRow: line } : {} })
    }
    first += block.rows
  }
  return first === data.rows ? { columns: [...copied.values()], hasLines, rows } : undefined
}
