/** Fits preprocessing to a table. */
import { cutRange } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { DataError } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import { applySteps, namesAfter, piecesOf, readColumn, readsStored, readStored } from './apply-steps.ts'
import type { CrossFitted, TargetRule } from './cross-fitting.ts'
import { blockOfPieces } from './feature-writer.ts'
import type { GivenTarget } from './fit-target.ts'
import { type Fitted, outputColumns, rowsPerBlock, type Training, Transformation } from './fitted.ts'
import { remembered } from './remembered.ts'
import { asDense, type RowBlock } from './row-block.ts'
import type { LearnedRows, RowRule } from './row-rule.ts'
import { addBlock, isRowRule, isTargetRule, type Part, type Pass, requireNumbers, type Rule, type Step } from './rule.ts'
import { sumByKernel } from './scaled-part.ts'
import { type Column, type ColumnInfo, type Table, tableOf } from './table.ts'

const mostUnusedWords = 10_000

/** The results of cross-fitted first steps on one table, which several transformers may share. */
export type CrossFits = Map<string, { readonly facts: unknown[]; readonly readers: Readers }>

/** Fits the steps of every part. @throws {DataError} if a step cannot be fitted to a column */
export function learn(
  table: Table,
  parts: readonly Part[],
  target: GivenTarget,
  known?: CrossFits,
): { readonly fitted: Fitted; readonly training: Training } {
  const { isNamed, dtype } = table
  const training: Training = new Map()
  const learned = parts.map((part) => learnPart(table, part, target, training, known))
  return { fitted: { columns: storedColumns(table, parts), isNamed, dtype, parts: learned }, training }
}

const hasWords = remembered((columns: readonly ColumnInfo[]) => columns.some(({ words }) => words))

function storedColumns(table: Table, parts: readonly Part[]): readonly ColumnInfo[] {
  if (!hasWords(table.columns)) return table.columns
  const placesOf = (takesTexts: boolean): ReadonlySet<number> =>
    new Set(parts.filter(({ steps }) => (steps[0]?.rule.takesTexts ?? false) === takesTexts).flatMap((part) => part.columns))
  const [texts, others] = [placesOf(true), placesOf(false)]
  // Categories are not stored for columns that are only vectorised as text, or for unused columns with very many ids.
  const isDropped = ({ words }: ColumnInfo, at: number) => words && !others.has(at) && (texts.has(at) || words.length > mostUnusedWords)
  return table.columns.map((column, at) => (isDropped(column, at) ? { ...column, words: [] } : column))
}

/**
 * Fits the steps up to the first one that combines columns or is cross-fitted. If more steps follow, they are fitted to its output, which
 * is computed once. A part with a cross-fitted step is added to `training`.
 */
function learnPart(table: Table, part: Part, target: GivenTarget, training: Training, known?: CrossFits): Part {
  const cut = part.steps.findIndex(({ rule }) => isRowRule(rule) || isTargetRule(rule))
  if (cut < 0) return learnColumns(table, part)
  const [step, ...rest] = part.steps.slice(cut)
  const before = cut === 0 ? { ...part, steps: [] } : learnColumns(table, { ...part, steps: part.steps.slice(0, cut) })
  const key = known ? JSON.stringify([part.columns, cut, step.rule.kind, step.options]) : ''
  const crossed = isTargetRule(step.rule) ? (known?.get(key) ?? crossFit(table, before, step, target)) : undefined
  if (crossed && cut === 0) known?.set(key, crossed)
  const rule = step.rule as RowRule
  const facts = crossed?.facts ?? [rule.learn({ ...rowsFor(rule, table, before, part), target: target.read }, step.options)]
  const done = { ...part, steps: [...before.steps, { ...step, facts }] }
  if (!crossed && rest.length === 0) return done
  const next = crossed ? tableOfReaders(table, outputColumns(table, done), crossed.readers) : tableAfter(table, done)
  const after = learnPart(next, { ...part, columns: upTo(next.columns.length), steps: rest }, target, training)
  const whole = { ...part, steps: [...done.steps, ...after.steps] }
  const source = training.get(after) ?? (crossed && { table: next, part: after })
  if (source) training.set(whole, source)
  return whole
}

function tableAfter(table: Table, part: Part): Table {
  const { name, columns, isNamed, dtype } = table
  const features = new Transformation(table, { columns, isNamed, dtype, parts: [part] }).all(0)
  return tableOf(makeDataset({ name, features, featureNames: namesAfter(part.steps.at(-1)!) }))
}

type Readers = CrossFitted<unknown>['training']

function crossFit(table: Table, before: Part, step: Step, target: GivenTarget): { readonly facts: unknown[]; readonly readers: Readers } {
  const raw = before.columns.map((at) => readColumn(table, at, 0, table.rows, [step]))
  const columns = applySteps(raw, before.steps).map((step.rule as TargetRule).crossFit(target, step.options))
  return { facts: columns.map(({ fact }) => fact), readers: columns.flatMap(({ training }) => training) }
}

function tableOfReaders({ name, rows, dtype }: Table, columns: readonly ColumnInfo[], readers: Readers): Table {
  const read: Table['read'] = (column, start, end, into = new Float64Array(end - start)) => {
    for (let row = start; row < end; row++) into[row - start] = readers[column](row)
    return into
  }
  return { name, rows, dtype, columns, isNamed: true, read }
}

/** The output of `before`, which has the fitted first steps of `part`. @throws {DataError} unless it has numeric columns only */
function rowsFor(rule: RowRule, table: Table, before: Part, part: Part): Omit<LearnedRows, 'target'> {
  const isStored = readsStored(table, part)
  const columns = isStored ? table.columns : outputColumns(table, before)
  if (hasWords(columns)) for (const column of columns) requireNumbers(rule.kind, column)
  if (columns.length === 0) throw new DataError(`${rule.kind}: no column is left — expected at least one with a value, got none`)
  const isCompact = rule.takesSparse && (isStored || before.steps.at(-1)?.rule.sparse !== undefined)
  const blockRows = table.blockRows ?? (isCompact ? table.rows : rowsPerBlock([], columns.length))
  const read = (start: number, end: number): RowBlock => {
    if (isStored) return readStored(table, start, end)
    const raw = part.columns.map((at) => readColumn(table, at, start, end, part.steps))
    return blockOfPieces(piecesOf(raw, before.steps, table.dtype), table.dtype, rule.takesSparse)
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

/** Fits steps that treat each column separately. */
function learnColumns(table: Table, { name, columns, steps }: Part): Part {
  const facts: unknown[][] = steps.map(() => [])
  const blockRows = table.blockRows ?? Math.min(table.rows, Math.max(256, Math.floor(cachedValues / table.columns.length)))
  const scratch = new Float64Array(blockRows)
  // For each raw column, the steps that have been fitted so far.
  const learned = columns.map((): Step[] => [])
  const read = (i: number, start: number, end: number, into?: Float64Array): readonly Column[] =>
    applySteps([readColumn(table, columns[i], start, end, steps, into)], learned[i])
  const makePass = (passes: readonly (readonly (Pass | undefined)[])[]): void => {
    if (sumByKernel(table, columns, learned, passes)) return
    for (const { start, end } of cutRange({ start: 0, end: table.rows }, blockRows)) {
      for (const [i, own] of passes.entries()) {
        const made = read(i, start, end, scratch.subarray(0, end - start))
        for (const [j, pass] of own.entries()) if (pass) addBlock(pass, made[j].values)
      }
    }
  }
  for (const [at, step] of steps.entries()) {
    let place = 0
    const learners = columns.map((_, i) =>
      read(i, 0, 0).map((column, j) => {
        const learning = (step.rule as Rule).learn(
          { ...column, rows: table.rows, whole: () => read(i, 0, table.rows)[j] },
          step.options,
          place++,
        )
        return { learning, state: learning.next() }
      }),
    )
    // All columns share each pass, so that rows on the disk are read once for all of them.
    while (learners.some((own) => own.some(({ state }) => !state.done))) {
      makePass(learners.map((own) => own.map(({ state }) => (state.done ? undefined : state.value))))
      for (const learner of learners.flat()) if (!learner.state.done) learner.state = learner.learning.next()
    }
    for (const [i, own] of learners.entries()) learned[i].push({ ...step, facts: own.map(({ state }) => state.value) })
    facts[at] = learners.flat().map(({ state }) => state.value)
  }
  return { name, columns, steps: steps.map((step, at) => ({ ...step, facts: facts[at] })) }
}

/** This many values of a table fit into the CPU cache. */
const cachedValues = 2 ** 16
