/** Fits preprocessing to a table. */
import { cutRange } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { DataError } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import { atRows, namesAfter, piecesOf, readColumn, readsStored, readStored } from './apply-steps.ts'
import type { Dataset } from '../dataset.ts'
import { type Asking, type CrossFits, type Fitting, learnSteps, together } from './learn-steps.ts'
import { summariseSplits, summariseTable } from './passes/summarise.ts'
import { blockOfPieces } from './feature-writer.ts'
import type { GivenTarget } from './fit-target.ts'
import { type Fitted, outputColumns, rowsPerBlock, Transformation } from './fitted.ts'
import { remembered } from './remembered.ts'
import { asDense, type RowBlock } from './row-block.ts'
import type { LearnedRows, RowRule } from './row-rule.ts'
import { hidesRare, isRowRule, type Part, type Personal, requireNumbers, type Step } from './rule.ts'
import { type ColumnInfo, type Table, tableOf } from './table.ts'
import { keptTextsOf } from '../splits/kept-texts.ts'
import type { Categories } from './one-hot-encoder.ts'
import { withOnly } from './private-values.ts'
import { groupTensorOf, personalValues, personalWords, withOwners } from './persons.ts'
import { groupsOf } from './training-table.ts'

/**
 * Fits the steps of every part. All parts share each pass over the rows. Cross-fitted steps get their `training`.
 * @param large - The dataset of the table, if its splits are summarised
 * @throws {DataError} if a step cannot be fitted to a column
 */
export function learn(table: Table, parts: readonly Part[], target: GivenTarget, large?: Dataset, known?: CrossFits): Fitted {
  const { isNamed, dtype } = table
  const coded = parts.filter(({ steps }) => hidesRare(steps[0]) && !steps[0].rule.takesTexts).flatMap(({ columns }) => columns)
  const owned = withOwners(table, large ? groupsOf(large) : groupTensorOf(target.foldRule))
  const values = personalValues(owned, [...new Set(coded)], large)
  const personalIn = (at: number): Personal => ({
    values: values.get(at) ?? new Set(),
    words: (wordsOf) => personalWords(owned, at, wordsOf),
  })
  const asking = together(parts.map((part) => learnPart({ table, target, known, personalIn, isLarge: large !== undefined }, part)))
  let state = asking.next()
  while (!state.done) state = asking.next(large ? summariseSplits(large, table, state.value) : summariseTable(table, state.value))
  return { columns: storedColumns(table, state.value), isNamed, dtype, parts: state.value }
}

const hasWords = remembered((columns: readonly ColumnInfo[]) => columns.some(({ words }) => words))

function storedColumns(table: Table, parts: readonly Part[]): readonly ColumnInfo[] {
  if (!hasWords(table.columns)) return table.columns
  // Only these columns keep their categories. Those of the others may be ids or whole texts, which a saved model must not reveal.
  const coded = new Set(parts.filter(({ steps }) => !steps[0]?.rule.takesTexts).flatMap((part) => part.columns))
  return table.columns.map((column, at) => {
    const { declared, ...plain } = column
    if (keptTextsOf(column.words) && coded.has(at))
      throw new DataError(`data: column ${column.name} has free text — expected categories for this model (list it in --categorical)`)
    if (declared === 'id' || (declared === 'free text' && !coded.has(at))) return { ...plain, words: [] }
    if (!column.words) return column
    return { ...column, words: coded.has(at) ? shownWords(column.words, parts, at) : [] }
  })
}

/** The words of a column, without those that its encoders hide. */
function shownWords(words: readonly string[], parts: readonly Part[], at: number): readonly string[] {
  const readers = parts.filter(({ columns }) => columns.includes(at))
  const hides = readers.some(({ steps }) => hidesRare(steps[0]) && !steps[0].rule.takesTexts)
  if (!hides || readers.some(({ steps }) => steps.length === 0)) return words
  const facts = readers.map(({ columns, steps }) => steps[0].facts?.[columns.indexOf(at)] as Partial<Categories> | undefined)
  return withOnly(words, new Set(facts.flatMap((fact) => [...(fact?.own ?? []), ...(fact?.infrequent ?? [])])))
}

/** Fits the steps of a part that follow `done`. Until a step has combined them, the columns are read one at a time. */
function* learnPart(fitting: Fitting, part: Part, done: readonly Step[] = []): Asking<Part> {
  const { table, target, isLarge } = fitting
  const { columns } = part
  const open = part.steps.slice(done.length)
  const cut = open.findIndex(({ rule }) => isRowRule(rule))
  const separate = cut < 0 ? open : open.slice(0, cut)
  const sources = () => (done.length > 0 ? [{ columns, steps: done }] : columns.map((at) => ({ columns: [at], steps: [] })))
  const before = { ...part, steps: separate.length === 0 ? done : [...done, ...(yield* learnSteps(fitting, sources(), separate))] }
  if (cut < 0) return before
  const [step, ...rest] = open.slice(cut)
  const rule = step.rule as RowRule
  const large = before.steps.length === 0 && readsStored(table, part) ? target.large : undefined
  const fact = rule.learn({ ...rowsFor(rule, table, before, part), target: target.read, large }, step.options)
  const steps = [...before.steps, { ...step, facts: [fact] }]
  if (isLarge || rest.length === 0) return yield* learnPart(fitting, part, steps)
  // A table in memory takes several passes, so the output of the step is computed once for all of them.
  const next = tableAfter(table, { ...part, steps })
  const [after] = learn(next, [{ ...part, columns: upTo(next.columns.length), steps: rest }], target).parts
  return { ...part, steps: [...steps, ...after.steps] }
}

function tableAfter(table: Table, part: Part): Table {
  const { name, columns, isNamed, dtype } = table
  const features = new Transformation(table, { columns, isNamed, dtype, parts: [part] }).all(0)
  return tableOf(makeDataset({ name, features, featureNames: namesAfter(part.steps.at(-1)!) }))
}

/** The output of `before`, which has the fitted first steps of `part`. @throws {DataError} unless it has numeric columns only */
function rowsFor(rule: RowRule, table: Table, before: Part, part: Part): Omit<LearnedRows, 'target'> {
  const isStored = before.steps.length === 0 && readsStored(table, part)
  const columns = isStored ? table.columns : outputColumns(table, before)
  if (hasWords(columns)) for (const column of columns) requireNumbers(rule.kind, column)
  if (columns.length === 0) throw new DataError(`${rule.kind}: no column is left — expected at least one with a value, got none`)
  const isCompact = rule.takesSparse && (isStored || before.steps.at(-1)?.rule.sparse !== undefined)
  const blockRows = table.blockRows ?? (isCompact ? table.rows : rowsPerBlock([], columns.length))
  const read = (start: number, end: number): RowBlock => {
    if (isStored) return readStored(table, start, end)
    const raw = part.columns.map((at) => readColumn(table, at, start, end, part.steps))
    return blockOfPieces(piecesOf(raw, atRows(before.steps, table, start, end), table.dtype), table.dtype, rule.takesSparse)
  }
  return {
    columns,
    count: table.rows,
    *blocks() {
      for (const { start, end } of cutRange({ start: 0, end: table.rows }, blockRows))
        yield rule.takesSparse ? read(start, end) : asDense(read(start, end))
    },
  }
}
