/** Answers the requests of all parts and columns in one pass over the rows. */
import type { Dataset } from '../../dataset.ts'
import { cutRange } from '../../disk/lazy-tensor.ts'
import { changeDataset } from '../../make-dataset.ts'
import { overSplits, type Split } from '../../splits/over-splits.ts'
import { applySteps, atRows, placeOfRows, readColumn } from '../apply-steps.ts'
import { rowsPerBlock } from '../fitted.ts'
import { type Part, plainStep, type Step } from '../rule.ts'
import { summingKernel } from '../scaled-part.ts'
import { type Column, type ColumnInfo, type Table, tableOf } from '../table.ts'
import { groupsOf, tableOfTensor, usedCategories, withGroups } from '../training-table.ts'
import { collectorFor } from './collectors.ts'
import type { Pass, Summary } from './pass.ts'

/** Some raw columns, and the fitted steps that are applied to them. */
export type Source = Pick<Part, 'columns' | 'steps'>

/** Asks for the summaries of some output columns of a source. `at` is the position among them. */
export interface Request extends Source {
  readonly passes: readonly { readonly at: number; readonly pass: Pass }[]
}

/** This many values of a table fit into the CPU cache. */
const cachedValues = 2 ** 16

/** The output columns of a source in rows `[start, end)`. @param into - Room for the first raw column */
export function readSource(table: Table, { columns, steps }: Source, start: number, end: number, into?: Float64Array): readonly Column[] {
  const raw = columns.map((at, i) => readColumn(table, at, start, end, undefined, i === 0 ? into : undefined))
  return applySteps(raw, atRows(steps, table, start, end), undefined, table.dtype)
}

function collectorsFor(table: Table, request: Request) {
  const columns: readonly ColumnInfo[] = readSource(table, request, 0, 0)
  return request.passes.map(({ at, pass }) => collectorFor(pass, columns[at]))
}

const readsTarget = ({ passes }: Request): boolean => passes.some(({ pass }) => pass.kind === 'targets')

/** The summaries of each request, from the calling thread. */
export function summariseTable(table: Table, requests: readonly Request[], target?: Table): Summary[][] {
  const usualRows = table.blockRows ?? Math.min(table.rows, Math.max(256, Math.floor(cachedValues / table.columns.length)))
  const blockRows = Math.min(usualRows, rowsPerBlock(requests, 1))
  const [scratch, ofTargets] = [new Float64Array(blockRows), new Float64Array(target ? blockRows : 0)]
  const kernel = summingKernel(table, requests)
  const others = new Map(requests.filter((request) => !kernel?.has(request)).map((request) => [request, collectorsFor(table, request)]))
  for (const { start, end } of cutRange({ start: 0, end: table.rows }, blockRows)) {
    kernel?.add(start, end)
    const rows = { ...placeOfRows(table, start, end), targets: target?.read(0, start, end, ofTargets.subarray(0, end - start)) }
    const into = scratch.subarray(0, end - start)
    for (const [request, collectors] of others) {
      const columns = readSource(table, request, start, end, into)
      for (const [i, { at }] of request.passes.entries()) collectors[i].add(columns[at].values, rows)
    }
  }
  // If a value is infinite, the pass is repeated without the kernel, so that the error names the row.
  if (kernel && !kernel.isFinite()) return summariseTable({ ...table, floats: undefined }, requests, target)
  return requests.map((request) => others.get(request)?.map((collector) => collector.result()) ?? [kernel!.summary(request)])
}

export function summariser(requests: readonly Request[]): (split: Split) => Summary[][] {
  return ({ rows, first, beside }) =>
    summariseTable(withGroups({ ...tableOf(rows), first }, beside), requests, rows.target && tableOfTensor(rows.target))
}

/** Whether another process can apply a step. */
export const isPortable = ({ rule, training }: Step): boolean => !rule.costlyWidth && !training?.some((each) => 'readers' in each)

/** The summaries of each request, from the workers that have the rows. */
export function summariseSplits(dataset: Dataset, table: Table, requests: readonly Request[]): Summary[][] {
  // Two encoders of one column ask for the same sums of the target.
  const keys = requests.map((request, at) => (request.steps.length === 0 && readsTarget(request) ? JSON.stringify(request) : at))
  const distinct = new Map(keys.map((key, at) => [key, requests[at]]))
  const summaries = mergeSplits(dataset, table, [...distinct.values()])
  const byKey = new Map([...distinct.keys()].map((key, at) => [key, summaries[at]]))
  return keys.map((key) => byKey.get(key)!)
}

function mergeSplits(dataset: Dataset, table: Table, requests: readonly Request[]): Summary[][] {
  const target = requests.some(readsTarget) ? dataset.target : undefined
  const isHere = !requests.every(({ steps }) => steps.every(isPortable))
  const used = new Set(requests.flatMap(({ columns }) => columns))
  const rows = changeDataset(dataset, { target, categories: usedCategories(dataset, (at) => used.has(at)) })
  const plain = requests.map((request) => ({ ...request, steps: request.steps.map(plainStep) }))
  // The task is named by its address, because it imports all transformers, and those import this file.
  const task = { module: new URL('./summarise-task.js', import.meta.url).href, name: 'summariseColumns', start: () => summariser(requests) }
  const all = requests.map((request) => collectorsFor(table, request))
  for (const summaries of overSplits(rows, task, plain, { beside: groupsOf(dataset), isHere }))
    for (const [at, collectors] of all.entries()) for (const [i, collector] of collectors.entries()) collector.merge(summaries[at][i])
  return all.map((collectors) => collectors.map((collector) => collector.result()))
}
