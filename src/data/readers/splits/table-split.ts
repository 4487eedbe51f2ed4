/** The task that reads one split of a table. */
import type { Dataset } from '../../dataset.ts'
import type { DateOrder } from '../../dates/date-order.ts'
import { makeDataset } from '../../make-dataset.ts'
import { flagOf } from '../../spellings.ts'
import type { ItemTask } from '../../splits/task.ts'
import { sorted } from '../categories.ts'
import type { PartRows } from '../detected.ts'
import { readerById } from '../index.ts'
import type { LineNotes } from '../line-notes.ts'
import type { MergedTexts } from '../merged-texts.ts'
import { Parts } from '../parts.ts'
import type { ReadOptions } from '../reader.ts'
import type { Stray } from '../strays.ts'
import type { TableFindings } from '../table-dataset.ts'
import { type Feature, type FeatureFacts, mayBeDates } from '../table-feature.ts'
import type { Table } from '../table.ts'
import { areFreeTexts, type HashSample, sampleIfIds, sampleOf } from './unique-texts.ts'
import { type FileSplit, filesOf } from './file-split.ts'
import { readSplit, type SplitOutcome } from './run-splits.ts'
import { datesInOrder, decisiveDates, guessDates } from './split-dates.ts'
import type { SplitReader, TablePlan, TypeDoubts } from './table-plan.ts'
import { GrowableArray } from '../../growable-array.ts'
import type { SplitTensors } from '../../splits/kept-split.ts'
import { type PackedColumn, TextPacker } from '../../splits/packed-texts.ts'
import { declaredTypes } from '../table-columns.ts'

export interface TableInput {
  readonly plan: TablePlan
  /** The estimated number of rows in a split. */
  readonly expectedRows: number
  /** The strays of earlier splits. */
  readonly strays: readonly Stray[]
  /** The order of the dates in each feature, once all splits have been merged. */
  readonly orders?: readonly (DateOrder | undefined)[]
  /** Whether each feature has free text, at the same time. */
  readonly areFree?: readonly boolean[]
}

export interface TableItem extends FileSplit {
  /** Replaces these options of the table. */
  readonly range?: Pick<ReadOptions, 'rows' | 'skipRows'>
}

/** One feature in one split. */
export interface FeatureSummary {
  /** The text of each code. */
  readonly texts: readonly string[]
  /** Set if the rows have days instead of codes. `texts` is then a sample. */
  readonly order?: DateOrder
  /** Set if the rows had ids. `texts` is then empty. */
  readonly ids?: HashSample
  /** Set if the worker keeps the texts. `texts` is then empty, too. */
  readonly free?: { readonly sample: HashSample; readonly packed: PackedColumn }
}

/** Everything that the driver needs to know about the rows of a split. */
export interface SplitSummary extends Pick<TableFindings, 'missingCount' | 'unlabelledCount'> {
  readonly item: TableItem
  readonly rows: number
  readonly counts: readonly PartRows[]
  /** By the position of the feature. Numbers and given categories are left out. */
  readonly features: ReadonlyMap<number, FeatureSummary>
  /** By feature: the number of rows with a value, if it may have free text. */
  readonly filled: readonly number[]
  readonly rounded: readonly number[]
  /** The texts of the target, in order of appearance. If it has values, these are the texts that showed it. */
  readonly labels: readonly string[]
  readonly hasValues: boolean
  readonly strays: readonly Stray[]
  readonly compared: MergedTexts['compared']
  readonly notes: LineNotes
  readonly doubts: TypeDoubts
}

interface SplitRows extends SplitTensors {
  readonly summary: SplitOutcome<SplitSummary>
  readonly release?: () => void
}

/** Up to this number, a worker sorts its categories. Most splits then have the final codes. */
const mostSorted = 2 ** 12

export const tableSplit: ItemTask<TableInput, TableItem, SplitRows> = {
  module: import.meta.url,
  name: 'tableSplit',
  start(input) {
    const { columns, options } = input.plan
    const rooms: SplitReader['room'][] = []
    const capacity = Math.min(2 ** 23, input.expectedRows * columns.roles.length)
    return async (item) => {
      const room = rooms.pop() ?? new GrowableArray(options.dtype ?? columns.dtype ?? 'float32', capacity)
      return { ...(await new SummarisingReader(input, item, room).read()), release: () => void rooms.push(room) }
    }
  },
}

class SummarisingReader implements SplitReader {
  readonly plan: TablePlan
  readonly expectedRows: number
  readonly startsFile: boolean
  readonly room: SplitReader['room']
  #summary: SplitSummary | undefined
  readonly #texts = new TextPacker()
  readonly #input: TableInput
  readonly #item: TableItem
  readonly #parts: Parts

  constructor(input: TableInput, item: TableItem, room: SplitReader['room']) {
    this.plan = input.plan
    this.expectedRows = input.expectedRows
    this.startsFile = item.pieces[0].start === 0
    this.#input = input
    this.#item = item
    this.room = room
    this.#parts = new Parts(filesOf(item)!)
    this.#parts.split = this
  }

  async read(): Promise<SplitRows> {
    const [{ columns, options, layout }, item] = [this.plan, this.#item]
    const { rows: _, skipRows: __, ...ofAll } = options
    const { value, ...ending } = await readSplit({ ...item, layout }, (context) =>
      readerById(item.reader)!.read(columns.path, { ...ofAll, ...item.range }, context, this.#parts),
    )
    const features = value?.features ?? { dtype: 'float32', shape: [0, 1], values: new Float32Array(0) }
    return { features, target: value?.target, texts: this.#texts.finish(), summary: { ...ending, value: this.#summary } }
  }

  begin({ findings: { strays, columns } }: Table): void {
    for (const stray of this.#input.strays) strays.add(columns, stray.column, stray.text, stray)
  }

  finish(table: Table, notes: LineNotes): Dataset {
    const { findings, rows, label } = table
    const { features, strays, merged, missingCount, unlabelledCount } = findings
    const { allCounts: counts, doubts } = this.#parts
    const mayHaveGaps = ({ column }: Feature) => missingCount > 0 && this.plan.possiblyUnique?.includes(column)
    const filled = features.map((feature, at) => rows - (mayHaveGaps(feature) ? countGaps(this.room.view(), at, table.width) : 0))
    const coded = features.map(
      (feature, at) => this.#codesIfUnique(table, at, filled[at]) ?? codesOf(feature, table, this.#input.orders?.[at]),
    )
    const { target, texts: labels } = label.finishPart()
    this.#summary = {
      ...{ item: this.#item, rows, filled, counts, missingCount, unlabelledCount, labels, notes, doubts },
      features: new Map(coded.flatMap(({ summary }, at) => (summary ? [[at, summary]] : []))),
      rounded: features.flatMap(({ isRounded }, at) => (isRounded ? at : [])),
      hasValues: !label.wantsText,
      strays: strays.firsts.slice(this.#input.strays.length),
      compared: merged?.compared ?? [],
    }
    return makeDataset({ name: 'split', features: table.finishFeatures(coded), target: table.labelColumn < 0 ? undefined : target })
  }

  #codesIfUnique({ findings, rows }: Table, at: number, filled: number): Codes | undefined {
    const { column, codes, isClosed } = findings.features[at]
    const { possiblyUnique, columns, options } = this.plan
    if (!codes || isClosed || !possiblyUnique?.includes(column)) return undefined
    const { texts } = codes
    const isDeclared = declaredTypes({ ...columns, width: columns.roles.length }, options).has(column)
    if (this.#input.areFree?.[at] ?? areFreeTexts(texts, filled, isDeclared))
      return { summary: { texts: [], free: { sample: sampleOf(texts), packed: this.#texts.add(texts) } } }
    const ids = isDeclared ? undefined : sampleIfIds(columns.names?.[column] ?? '', texts, rows)
    return ids && { numbers: new Float64Array(codes.size), summary: { texts: [], ids } }
  }
}

type Codes = Pick<FeatureFacts, 'numbers' | 'codedRows'> & { readonly summary?: FeatureSummary }

function countGaps(values: ArrayLike<number>, column: number, width: number): number {
  let count = 0
  for (let at = column; at < values.length; at += width) if (Number.isNaN(values[at])) count++
  return count
}

function codesOf({ column, codes, isClosed, settled }: Feature, table: Table, order: DateOrder | undefined): Codes {
  if (settled) {
    const dates = { order: settled.date!, days: settled.numbers! }
    return { ...settled, summary: { order: dates.order, texts: decisiveDates(settled.texts, dates) } }
  }
  if (!codes || isClosed) return {}
  const { texts } = codes
  const { columns, options } = table.findings
  if (mayBeDates(column, columns, options)) {
    if (texts.length < Math.min(2 ** 13, 100 + table.rows / 2)) return { summary: { texts } }
    const dates = order ? datesInOrder(texts, order) : guessDates(texts, options, columns.names?.[column])
    return dates ? { numbers: dates.days, summary: { order: dates.order, texts: decisiveDates(texts, dates) } } : { summary: { texts } }
  }
  // In a short table, the first spelling of a boolean becomes its name.
  if (texts.length > mostSorted || texts.every((text) => flagOf(text) !== undefined)) return { summary: { texts } }
  const { words, numbers } = sorted(texts)
  return { numbers, summary: { texts: words } }
}
