import type { Dataset, Tensor } from '../../dataset.ts'
import type { DateOrder } from '../../dates/date-order.ts'
import type { KeptSplit } from '../../splits/kept-split.ts'
import { keptTensor } from '../../splits/kept-tensor.ts'
import { sendOnce } from '../../splits/sent-once.ts'
import type { LabelColumn } from '../label-column.ts'
import { joinNotes, type LineNotes, listNotes } from '../line-notes.ts'
import { MergedTexts } from '../merged-texts.ts'
import { hasGrades, tableDataset, type TableFindings } from '../table-dataset.ts'
import { CategoryLimit, factsOf, type FeatureFacts, manyTexts } from '../table-feature.ts'
import { Table } from '../table.ts'
import { factsIfFree, factsIfIds, type HashSample, joinSamples } from './unique-texts.ts'
import type { FileSplit } from './file-split.ts'
import type { TablePlan } from './table-plan.ts'
import type { SplitSummary, TableItem } from './table-split.ts'
import { MergedCategories } from './merged-categories.ts'
import { copiedRows } from '../../disk/blocks.ts'
import { columnOf } from '../../rows/views.ts'
import { grouped } from '../../../base/text/format.ts'
import { faultAt } from '../../files/file-fault.ts'
import { keptWords, type TextPiece } from '../../splits/kept-texts.ts'
import type { PackedColumn } from '../../splits/packed-texts.ts'
import { mostKeptTexts } from '../../splits/text-cells.ts'
import { nameOfColumn } from '../table-columns.ts'

/** Thrown if the splits were read in ways that do not fit together. With `task`, they will fit after another reading. */
export class Mismatch extends Error {
  readonly task: 'classification' | 'regression' | undefined

  constructor(reason: string, task?: Mismatch['task']) {
    super(reason)
    this.task = task
  }
}

/** Thrown if some splits have not sent the texts of these columns, although the whole table has categories there. */
export class NotUnique extends Error {
  readonly columns: readonly number[]

  constructor(columns: readonly number[]) {
    super('some columns only seemed to have ids or free text')
    this.columns = columns
  }
}

/** A split after its summary has been merged. */
export interface MergedSplit {
  kept: KeptSplit
  readonly item: TableItem
  /** By feature: the place of each of its codes among the merged texts. */
  readonly places: Map<number, Int32Array>
  /** By feature: the order in which it has converted dates. */
  readonly orders: Map<number, DateOrder>
  /** By feature: where it keeps free texts. */
  readonly packed: Map<number, PackedColumn>
  /** The place of each code of its target among the merged labels. */
  readonly labels: Int32Array
}

/** Merges the summaries of consecutive splits to the findings that one reader of all rows would have. */
export class MergedTable {
  readonly findings: TableFindings
  /** It has one row for each different text of the target. */
  readonly label: LabelColumn
  readonly splits: MergedSplit[] = []
  rows = 0
  skipped = 0
  readonly #plan: TablePlan
  readonly #limit: CategoryLimit
  readonly #categories: readonly (MergedCategories | undefined)[]
  readonly #labelPlaces = new Map<string, number>()
  readonly #ids = new Map<number, HashSample>()
  readonly #free = new Map<number, HashSample>()
  readonly #filled: number[] = []
  #notes: LineNotes

  constructor(plan: TablePlan) {
    const { columns, options, encoding } = plan
    const { findings, label } = new Table(columns, options, String)
    this.findings = { ...findings, merged: new MergedTexts(columns, String) }
    this.label = label
    this.#plan = plan
    this.#limit = new CategoryLimit(findings.features, columns, options)
    this.#categories = findings.features.map(({ codes }) => codes && new MergedCategories(codes, this.#limit))
    this.#notes = { encoding }
  }

  /** @param split - Has the true line @throws {Mismatch} */
  add(split: FileSplit, kept: KeptSplit, summary: SplitSummary): void {
    const { findings } = this
    const own: MergedSplit = {
      kept,
      item: summary.item,
      places: new Map(),
      orders: new Map(),
      packed: new Map(),
      labels: this.#addLabels(summary),
    }
    for (const [at, { texts, order, ids, free }] of summary.features) {
      const places = this.#categories[at]!.add(texts, summary.rows)
      this.#filled[at] = (this.#filled[at] ?? 0) + summary.filled[at]
      if (free) {
        this.#free.set(at, joinSamples(free.sample, this.#free.get(at)))
        own.packed.set(at, free.packed)
      } else if (ids) this.#ids.set(at, joinSamples(ids, this.#ids.get(at)))
      else if (order) own.orders.set(at, order)
      else own.places.set(at, places)
    }
    for (const at of summary.rounded) findings.features[at].isRounded = true
    this.#addNotes(split, summary)
    findings.missingCount += summary.missingCount
    findings.unlabelledCount += summary.unlabelledCount
    this.rows += summary.rows
    for (const { skipped } of summary.counts) this.skipped += skipped
    if (summary.rows > 0) this.splits.push(own)
    if (this.rows >= manyTexts) this.#limit.forecast(this.rows, this.#plan.rows)
  }

  /** Decides the categories and the orders of dates. @throws {NotUnique} */
  facts(): FeatureFacts[] {
    const { features, columns, options } = this.findings
    const facts = features.map((feature, at) => {
      const [ids, free] = [this.#ids.get(at), this.#free.get(at)]
      if (free) return factsIfFree(free, feature.codes!.texts, this.#filled[at])
      return ids ? factsIfIds(ids, feature.codes!.texts, this.rows) : factsOf(feature, columns, options, this.rows)
    })
    if (facts.every((own) => own !== undefined)) return facts
    throw new NotUnique(features.filter((_, at) => !facts[at]).map(({ column }) => column))
  }

  finish(found: readonly FeatureFacts[]): Dataset {
    const pieces = found.map(({ unique }, at) => (unique === 'free text' ? this.#textPieces(at) : undefined))
    const facts = found.map((own, at) => (pieces[at] ? { ...own, words: keptWords({ pieces: pieces[at] }) } : own))
    const { columns, options } = this.findings
    const kept = this.splits.map((split) => split.kept)
    for (const { words } of facts) if (words) sendOnce(kept[0].batch, words)
    const recodings = this.splits.map(({ places }, index) =>
      recoding(facts.map(({ numbers }, at) => pieces[at]?.[index].first ?? finalCodes(places.get(at), numbers))),
    )
    const features = keptTensor(kept, 'features', { dtype: options.dtype!, shape: [this.rows, facts.length] }, recodings)
    const rows = { facts, features, valueAt: leadingValues(features), ...(columns.roles.includes('label') && this.#labelled(kept)) }
    return tableDataset(this.findings, rows, [...this.#plan.assumed, ...listNotes(this.#notes)])
  }

  #textPieces(at: number): TextPiece[] {
    const pieces: TextPiece[] = []
    let first = 0
    for (const { kept, packed } of this.splits) {
      pieces.push({ ...packed.get(at)!, split: kept, first })
      first += packed.get(at)!.count
    }
    if (first <= mostKeptTexts) return pieces
    const { columns, features } = this.findings
    const what = `${nameOfColumn(columns.names, features[at].column)} has too many texts`
    throw faultAt(
      { area: columns.area, path: columns.path },
      what,
      `at most ${grouped(mostKeptTexts)}`,
      grouped(first),
      'load fewer rows with the option rows',
    )
  }

  #labelled(kept: KeptSplit[]): Pick<Dataset, 'target' | 'classes'> {
    const { target: merged, ...classes } = this.label.finish(hasGrades(this.findings.columns))
    const recodings = this.splits.map(({ labels }) => recoding([finalCodes(labels, merged.values)]))
    return { ...classes, target: keptTensor(kept, 'target', { dtype: merged.dtype, shape: [this.rows] }, recodings) as typeof merged }
  }

  #addLabels({ labels, hasValues }: SplitSummary): Int32Array {
    const { label } = this
    if (hasValues && !label.wantsText) return new Int32Array(0)
    for (const text of labels) {
      if (this.#labelPlaces.has(text)) continue
      if (label.add(text) !== undefined) throw new Mismatch('the target has too many texts', label.wantsText ? undefined : 'regression')
      this.#labelPlaces.set(text, this.#labelPlaces.size)
    }
    if (hasValues && label.wantsText) throw new Mismatch('the target has words and numbers', 'classification')
    return Int32Array.from(hasValues ? [] : labels.toSorted(), (text) => this.#labelPlaces.get(text)!)
  }

  #addNotes({ pieces, line = 1 }: FileSplit, { item, notes, strays, compared }: SplitSummary): void {
    const { findings } = this
    const shift = line - (item.line ?? 1)
    for (const stray of strays) {
      const path = pieces.find((piece) => piece.path === stray.path)!.name
      findings.strays.add(findings.columns, stray.column, stray.text, { path, line: stray.line + shift })
    }
    for (const [column, text] of compared) findings.merged!.compare(column, text)
    this.#notes = joinNotes(this.#notes, notes, shift)
    if (notes.encoding && notes.encoding !== this.#notes.encoding) throw new Mismatch('it has several encodings')
  }
}

/** Reads the first values of columns. Beyond a few rows, the workers send only the wanted column. */
function leadingValues(features: Tensor): (row: number, column: number) => number {
  const [rows, width] = features.shape
  const head = copiedRows(features, { start: 0, end: Math.min(rows, 256) })
  let held = { column: -1, values: head.values }
  return (row, column) => {
    if (row < head.shape[0]) return head.values[row * width + column]
    if (held.column !== column || row >= held.values.length) {
      const numbers = new Int32Array(Math.min(rows, 8 * row)).map((_, number) => number)
      held = { column, values: copiedRows(columnOf(features, column), numbers).values }
    }
    return held.values[row]
  }
}

/** The final value of each code of a split. Undefined if the codes are final already. */
function finalCodes(places: Int32Array | undefined, numbers: ArrayLike<number> | undefined): ArrayLike<number> | undefined {
  if (!places || !numbers || places.every((place, code) => numbers[place] === code)) return undefined
  const values = new Float64Array(places.length)
  for (let code = 0; code < values.length; code++) values[code] = numbers[places[code]]
  return values.every((value) => Math.fround(value) === value) ? new Float32Array(values) : values
}

const recoding = <Codes>(columns: Codes[]): Codes[] | undefined => (columns.some(Boolean) ? columns : undefined)
