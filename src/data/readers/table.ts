import type { CellBlock, RowPlan } from '../../base/kernels/cell-block.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { listed } from '../../base/text/fault-text.ts'
import { excerpt, faultAt } from '../files/file-fault.ts'
import { blankText, findCategory } from '../spellings.ts'
import { Categories } from './categories.ts'
import { isInfinite } from './source-types.ts'
import { Strays, unreadableField } from './strays.ts'
import { KnownTargets } from './known-targets.ts'
import { LabelColumn, noLabel } from './label-column.ts'
import { declaredTypes, missingLabels, missingWords, nameOfColumn, refusesNumbers, type TableColumns, valueIn } from './table-columns.ts'
import { CategoryLimit, codeReplacer, factsOf, type Feature, manyTexts, sortCodes, sortedRows } from './table-feature.ts'
import type { MergedTexts } from './merged-texts.ts'
import { numbersAmong, type SelectingOptions } from './table-options.ts'
import { hasGrades, tableDataset, type TableFindings } from './table-dataset.ts'
import type { SplitReader } from './splits/table-plan.ts'
import { valueReader } from '../disk/blocks.ts'

/** Fewer records are added one by one. */
const leastRun = 16

/** Collects records into a row-major array of features, category codes and a target column. */
export class Table {
  readonly label: LabelColumn
  readonly labelColumn: number
  rows = 0
  /** The estimated total number of rows, which the reader may refine. */
  expectedRows: number
  /** A reader of declared text sets this before the first record. */
  merged: MergedTexts | undefined
  #columns: TableColumns
  /** The current file, for error messages. */
  #path: string
  readonly #limit: CategoryLimit
  readonly #targets: KnownTargets
  /** The number of rows at which the text columns are next checked for timestamps and ids. */
  #judgedRows = manyTexts
  readonly #options: SelectingOptions
  readonly #strays = new Strays()
  readonly #textAt: (number: number) => string
  readonly #features: readonly Feature[]
  readonly #values: RowWriter<'float32' | 'float64'>
  #plan: RowPlan
  readonly #missing: ReadonlySet<string>
  readonly #longestMissing: number
  readonly #missingLabels: ReadonlySet<string>
  readonly #missingNumbers: ReadonlySet<number>
  #missingCount = 0
  #unlabelledCount = 0

  /** @param expectedRows - Number of rows to reserve address space for; memory is used only as rows arrive */
  constructor(
    columns: TableColumns,
    options: SelectingOptions,
    textAt: (number: number) => string,
    expectedRows = 1024,
    room?: SplitReader['room'],
  ) {
    const { roles, literals } = columns
    this.#columns = columns
    this.#path = columns.path
    this.expectedRows = expectedRows
    const { dtype = columns.dtype ?? 'float32' } = options
    this.#options = { ...options, dtype }
    this.#textAt = textAt
    this.labelColumn = roles.indexOf('label')
    const isDeclared = declaredTypes({ ...columns, width: roles.length }, options).has(this.labelColumn)
    const ofLabel = { ...this.#options, isLiteral: literals.has(this.labelColumn), mergesAlike: !options.lenient && !isDeclared }
    this.label = new LabelColumn(ofLabel, (text) => valueIn(columns, this.labelColumn, text), expectedRows)
    this.#targets = new KnownTargets(this.label)
    this.#missing = new Set(options.missingValues ?? missingWords)
    this.#longestMissing = [...this.#missing].reduce((most, { length }) => Math.max(most, length), 0)
    const missingIn = (column: number, usual: ReadonlySet<string>): ReadonlySet<string> =>
      literals.get(column) === 'key' || (literals.has(column) && !options.missingValues) ? new Set(['']) : usual
    this.#missingLabels = missingIn(this.labelColumn, new Set(options.missingValues ?? missingLabels))
    this.#missingNumbers = new Set(numbersAmong(this.#missing))
    this.#features = roles
      .flatMap((role, column) => (role === 'numeric' || role === 'categorical' ? [column] : []))
      .map((column, at) => {
        const given = options.categories?.[at] ?? undefined
        return {
          column,
          codes: roles[column] === 'categorical' ? new Categories(given) : undefined,
          lastText: 0,
          isClosed: given !== undefined,
          missing: missingIn(column, this.#missing),
          values: new Map(),
          isRounded: false,
        }
      })
    if (this.width === 0) {
      const [got, mend] = [`${roles.length} column(s), none of them a feature`, "set the delimiter, or target: 'none'"]
      throw this.#fault(1, 'there are no features', 'at least one column besides the target', got, mend)
    }
    this.#limit = new CategoryLimit(this.#features, columns, options)
    this.#values = room ? RowWriter.within(room) : new RowWriter(dtype, expectedRows * this.width)
    this.#plan = { dtype, places: Int32Array.from(this.#features, ({ column }) => column), gaps: [...this.#missingNumbers] }
  }

  /** Number of features. */
  get width(): number {
    return this.#features.length
  }

  /** Sets the file that the next records come from. */
  enter(path: string): void {
    if (path !== this.#path) this.forgetTexts()
    this.#path = path
  }

  /** Call this when the texts are renumbered. A cell block caches the meaning of each text number until it gets a new plan. */
  forgetTexts(): void {
    this.#plan = { ...this.#plan }
    this.#targets.forget()
    this.merged?.forget()
  }

  /**
   * Adds `count` records, but stops at `limit` rows. The first record begins at cell `at`, and each next one `step` cells later.
   * @param lineOf - Returns the line of a record, for error messages
   */
  add(block: CellBlock, at: number, step: number, count: number, lineOf: (record: number) => number, limit = Infinity): void {
    const { width, rows: before } = this
    const label = at + this.labelColumn * block.columnStep
    this.merged?.add(block, at, step, Math.min(count, limit - before))
    block.start(this.#plan, at, step, count)
    if (block.pooled?.size) this.#resolve(block, before + count <= limit)
    const isStrict = this.#options.missing === 'error' || this.#options.missing === 'drop'
    let record = 0
    // The records from `first` up to the next dropped record are appended in one copy.
    let first = 0
    for (;;) {
      const isDone = block.run()
      const ready = block.record
      // The first record that the policy for missing values applies to.
      let gap = -1
      for (; record < ready && this.rows < limit; record++) {
        if (gap < record) gap = isStrict ? block.firstMissing(record, ready) : ready
        const count = Math.min(gap - record, limit - this.rows)
        if (count >= leastRun) record += this.#takeRun(block, label, step, record, record + count)
        if (record === ready || this.rows === limit) break
        if (this.#takes(block, record, label + record * step, lineOf)) {
          this.rows++
          continue
        }
        this.#values.append(block.rows.subarray(first * width, record * width))
        first = record + 1
      }
      if (isDone || this.rows >= limit) break
      const { cell, cells, words } = block
      block.judge(this.#read(this.#features[block.feature], cells[cell], words[2 * cell], lineOf(record)))
    }
    this.#values.append(block.rows.subarray(first * width, record * width))
    if (before < sortedRows && this.rows >= sortedRows) {
      const replace = sortCodes(this.#features, this.#columns)
      if (replace) this.#values.change(width, replace)
      this.#plan = { ...this.#plan }
    }
    if (this.rows >= this.#judgedRows) this.#judgeTexts()
  }

  /** The facts about the rows so far. */
  get findings(): TableFindings {
    const counts = { missingCount: this.#missingCount, unlabelledCount: this.#unlabelledCount }
    return {
      ...counts,
      columns: this.#columns,
      options: this.#options,
      features: this.#features,
      strays: this.#strays,
      merged: this.merged,
    }
  }

  /** Returns the dataset, with its categories numbered in sorted order. */
  finish(assumed: readonly Assumption[]): Dataset {
    const facts = this.#features.map((feature) => factsOf(feature, this.#columns, this.#options, this.rows))
    const labelled = this.label.rows > 0 ? this.label.finish(hasGrades(this.#columns)) : undefined
    const features = this.finishFeatures(facts)
    return tableDataset(this.findings, { facts, features, valueAt: valueReader(features), ...labelled }, assumed)
  }

  /** Returns the features, with the given numbers in place of their codes. */
  finishFeatures(facts: Parameters<typeof codeReplacer>[0]): Dataset['features'] {
    return this.#values.finish([this.width], codeReplacer(facts))
  }

  /** Timestamps and ids have too many distinct texts to keep. So timestamps are stored as numbers from now on, and ids are rejected. */
  #judgeTexts(): void {
    this.#judgedRows = 2 * this.rows
    for (const feature of this.#features) {
      if (!this.#columns.perhapsDates.has(feature.column) || (feature.codes?.size ?? 0) < manyTexts / 2) continue
      const facts = factsOf(feature, this.#columns, this.#options, this.rows)
      if (!facts.date) continue
      feature.settled = { ...facts, codedRows: this.rows, texts: feature.codes!.texts }
      feature.codes = undefined
      this.#columns = { ...this.#columns, dates: new Map(this.#columns.dates).set(feature.column, facts.date) }
      this.forgetTexts()
    }
    this.#limit.forecast(this.rows, this.expectedRows)
  }

  /** Resolves pooled texts by column. A new text that may cause a note or an error waits for its row. */
  #resolve(block: CellBlock, areAllRead: boolean): void {
    for (const [at, feature] of this.#features.entries()) {
      if (!block.pooled!.has(feature.column)) continue
      const isOpen = areAllRead && feature.codes && !feature.isClosed && !this.#columns.strays.has(feature.column)
      block.resolve(at, isOpen ? (id) => this.#meaning(feature, this.#textAt(id), 0, id) : undefined)
    }
  }

  /** The fast path: adds the records from `start` until `end`, or until one needs a separate decision. Returns their number. */
  #takeRun(block: CellBlock, label: number, step: number, start: number, end: number): number {
    let count = end - start
    if (this.labelColumn >= 0) {
      const first = label + start * step
      if (this.label.wantsText) count = this.#targets.addTexts(block, first, step, count)
      else count = this.#missingNumbers.size === 0 ? this.#targets.addNumbers(block, first, step, count) : 0
    }
    this.#missingCount += block.countMissing(start, start + count)
    this.rows += count
    return count
  }

  /** Applies the policy for missing values and adds the target. Returns whether the record becomes a row. */
  #takes({ cells, words, missing }: CellBlock, record: number, label: number, lineOf: (record: number) => number): boolean {
    const count = missing[record]
    const { missing: policy } = this.#options
    if (count > 0 && policy === 'error') {
      const mend = `choose missing: 'nan', 'mean' or 'drop'`
      throw this.#fault(lineOf(record), `${count} missing value(s)`, 'a value in every field', 'none', mend)
    }
    if (count > 0 && policy === 'drop') return false
    if (this.labelColumn >= 0 && !this.#addLabel(cells[label], words[2 * label], record, lineOf)) return false
    this.#missingCount += count
    return true
  }

  /** Resolves a cell that the kernel could not: an integer that float32 rounds, a category, or a number within a text. */
  #read(feature: Feature, number: number, textNumber: number, line: number): number {
    if (Number.isNaN(number)) return this.#meaning(feature, this.#textAt(textNumber), line, textNumber)
    if (!Number.isFinite(number)) return this.#meaning(feature, String(number), line)
    if (!Number.isFinite(Math.fround(number))) {
      const what = `${this.#nameOf(feature.column)} has a number that is too large for float32`
      throw this.#fault(line, what, 'up to 3.4e38', String(number), "fix the field, or keep it with dtype: 'float64'")
    }
    feature.isRounded = true
    return number
  }

  #meaning(feature: Feature, text: string, line: number, textNumber = 0): number {
    if (text === '' && this.#keepsBlank(feature) && this.merged?.isText(textNumber)) return this.#meaning(feature, blankText, line)
    if (text.length <= this.#longestMissing && feature.missing.has(text)) return Number.NaN
    const { codes, values, column } = feature
    const isNew = codes && !feature.isClosed && codes.size >= sortedRows && textNumber > feature.lastText
    feature.lastText = Math.max(feature.lastText, textNumber)
    const known = isNew ? undefined : (codes ?? values).get(text)
    if (known !== undefined) return known
    const { strays, perhapsDates } = this.#columns
    if (strays.has(column) && perhapsDates.has(column) && !/\d/.test(text)) return this.#stray(column, text, line)
    if (codes) {
      if (!feature.isClosed) {
        this.#limit.add(text, codes.size)
        return codes.texts.push(text) - 1
      }
      const spelling = findCategory(text, (each) => codes.get(each) !== undefined)
      if (spelling !== undefined) return codes.get(spelling)!
      const expected = `one of ${listed(codes.texts)}`
      throw this.#fault(
        line,
        `${this.#nameOf(column)} has an unknown category`,
        expected,
        excerpt(text),
        'add it to categories, or to missingValues',
      )
    }
    const value = valueIn(this.#columns, column, text)
    if (Number.isNaN(value)) return this.#stray(column, text, line)
    if (values.size < manyTexts) values.set(text, value)
    return value
  }

  /** Whether an empty text of this column differs from NULL. For a model's rows, the model decides that later. */
  #keepsBlank({ codes, isClosed, column }: Feature): boolean {
    const { blanks, markers } = this.#options
    if (!codes || this.#columns.area === 'csv') return false
    return isClosed ? codes.get(blankText) !== undefined : (blanks?.includes(column) ?? markers !== undefined)
  }

  #stray(column: number, text: string, line: number): number {
    if (!this.#options.markers?.includes(text)) this.#strays.add(this.#columns, column, text, { path: this.#path, line })
    return Number.NaN
  }

  #addLabel(value: number, number: number, record: number, lineOf: (record: number) => number): boolean {
    let text: string
    if (!Number.isNaN(value)) {
      if (this.#missingNumbers.size === 0 || !this.#missingNumbers.has(value)) {
        this.label.addNumber(value)
        return true
      }
      text = ''
    } else text = this.#textAt(number)
    const { stripLabel, missing, unlabelled } = this.#options
    if (stripLabel && text.endsWith(stripLabel)) text = text.slice(0, -stripLabel.length)
    const hasOneForm = refusesNumbers(this.#columns, this.labelColumn)
    const type = this.#columns.types?.[this.labelColumn]
    const isGap = this.#missingLabels.has(text) || (hasOneForm && (this.#missing.has(text) || isInfinite(type, text)))
    if (hasOneForm && !isGap && Number.isNaN(valueIn(this.#columns, this.labelColumn, text)))
      throw unreadableField(this.#columns, this.labelColumn, text, { path: this.#path, line: lineOf(record) })
    const expected = isGap ? noLabel : this.label.add(text)
    if (expected === undefined) {
      this.#targets.remember(number, text)
      return true
    }
    // `None` is a valid class, but in a regression target it is a missing value.
    const isMissing = expected === noLabel || this.#missing.has(text)
    if (isMissing && (missing === 'drop' || unlabelled === 'drop' || unlabelled === 'keep')) {
      this.#unlabelledCount++
      if (unlabelled === 'keep') this.label.addUnlabelled()
      return unlabelled === 'keep'
    }
    const got = text === '' ? 'an empty field' : excerpt(text)
    const way = isMissing ? "unlabelled: 'drop' leaves out rows without a target" : 'fix the line'
    const mend = `${way}, target names another column`
    throw this.#fault(lineOf(record), `${this.#nameOf(this.labelColumn)} cannot be used as the target`, expected, got, mend)
  }

  #nameOf(column: number): string {
    return nameOfColumn(this.#columns.names, column)
  }

  #fault(line: number, what: string, expected: string, got: string, mend: string): Error {
    return faultAt({ area: this.#columns.area, path: this.#path, line }, what, expected, got, mend)
  }
}
