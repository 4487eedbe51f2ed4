import type { Dataset, Tensor } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import { changeDataset } from '../make-dataset.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { afterMoves, type WithMoves } from './batches.ts'
import { callingThread } from './calling-thread.ts'
import { workersOfRows } from './holders.ts'
import { splitCounter } from './progress.ts'
import { rangeOf } from './range-of.ts'
import { withoutLongLists } from './sent-once.ts'
import type { PassInput, PassItem } from './split-runner.ts'
import { splitStarts } from './split-starts.ts'
import { addressOf } from './start-task.ts'
import type { ItemTask, Task, TaskOptions, TaskWorkers } from './task.ts'

/** Consecutive rows of a dataset, which one worker handles at once. */
export interface Split<Own = unknown> {
  /** The rows, without test rows. They may be lazy, so read them in blocks. */
  readonly rows: Dataset
  /** The position of the split in {@link splitStarts}. */
  readonly index: number
  /** The number of its first row in the dataset. */
  readonly first: number
  /** The result of {@link PassOptions.each}. */
  readonly own: Own
  /** The same rows of {@link PassOptions.beside}. */
  readonly beside?: Tensor | undefined
}

/** A task that makes a small summary of each split. */
export type SplitTask<Input, Summary, Own = unknown> = Task<Input, (split: Split<Own>) => Summary>

export interface PassOptions<Own = unknown> {
  readonly signal?: AbortSignal | undefined
  /** Makes the data that only one split needs. */
  readonly each?: ((range: RowRange, index: number) => Own) | undefined
  /** One more dense tensor with the rows of the dataset, such as their groups. */
  readonly beside?: Tensor | undefined
  /** Selects the splits (default: all). */
  readonly only?: ((index: number) => boolean) | undefined
  /** Run in the calling thread, for an input that cannot be sent (default: false). */
  readonly isHere?: boolean | undefined
}

/**
 * Runs a task on each split that has rows, and yields the summaries in the order of the splits. So their sum does not depend on the
 * number of workers. A dataset without workers is handled in the calling thread.
 */
export function* overSplits<Input, Summary, Own>(
  dataset: Dataset,
  task: SplitTask<Input, Summary, Own>,
  input: Input,
  options: PassOptions<Own> = {},
): Generator<Summary> {
  const { workers, call, summaryOf } = planPass(dataset, task, input, options)
  for (const result of workers.runBlocking(...call)) yield summaryOf(result) as Summary
}

/** Like {@link overSplits}, but the event loop keeps running, and the task may be asynchronous. */
export async function* overSplitsAsync<Input, Summary, Own>(
  dataset: Dataset,
  task: ItemTask<Input, Split<Own>, Summary>,
  input: Input,
  options: PassOptions<Own> = {},
): AsyncGenerator<Summary> {
  const { workers, call, summaryOf } = planPass(dataset, task, input, options)
  for await (const result of workers.run(...call)) yield summaryOf(result) as Summary
}

/** Whether each worker can read the scratch files of all others, so that any of them may take any split. */
export const sharesFiles = ({ isLocal }: TaskWorkers): boolean => isLocal && process.platform === 'linux'

type AnyTask = ItemTask<unknown, unknown, unknown>
type Call = readonly [task: AnyTask, input: unknown, items: Iterable<unknown>, options: TaskOptions]

function planPass(dataset: Dataset, task: Task<unknown, unknown>, input: unknown, options: PassOptions) {
  const { signal, each, only, isHere, beside } = options
  const starts = splitStarts(dataset.features)
  const items = starts.slice(1).flatMap((end, index) => {
    const range = { start: starts[index], end }
    return end > range.start && only?.(index) !== false ? { ...range, index, own: each?.(range, index) } : []
  })
  const workers = (!isHere && workersOfRows(dataset)) || callingThread
  const call: Call =
    workers === callingThread
      ? [task as AnyTask, input, splitsOf(dataset, items, beside), { signal }]
      : sentCall(dataset, { task: addressOf(task), input }, items, options)
  const count = items.length > 1 ? splitCounter(task.name, items.length) : undefined
  const summaryOf = (result: unknown): unknown => {
    count?.()
    return workers === callingThread ? result : afterMoves(result as WithMoves<unknown>)
  }
  return { workers, call, summaryOf }
}

function* splitsOf(dataset: Dataset, items: readonly PassItem[], beside: Tensor | undefined): Generator<Split> {
  for (const { index, own, ...range } of items)
    yield { rows: rowsIn(dataset, range), index, first: range.start, own, beside: beside && rangeOf(beside, range) }
}

function rowsIn(dataset: Dataset, range: RowRange): Dataset {
  if (range.end - range.start === dataset.rows && !dataset.test) return dataset
  const [features, target] = [rangeOf(dataset.features, range), dataset.target && rangeOf(dataset.target, range)]
  return changeDataset(dataset, { features, target, source: undefined, test: undefined })
}

function sentCall(
  dataset: Dataset,
  work: Pick<PassInput, 'task' | 'input'>,
  items: readonly PassItem[],
  { signal, beside }: PassOptions,
): Call {
  // The runner is named by its address, because it loads the preprocessing, which makes passes itself.
  const runner = { module: new URL('./split-runner.js', import.meta.url).href, name: 'runSplit' } as AnyTask
  const { features, target, rows: _rows, hash: _hash, ...table } = changeDataset(dataset, { source: undefined, test: undefined }, '')
  const pass: PassInput = {
    ...work,
    table,
    features: lazyOf(features)!.recipe!,
    target: lazyOf(target)?.recipe,
    beside: lazyOf(beside)?.recipe,
  }
  const slice = (tensor: Tensor | undefined, range: RowRange) => (tensor && !lazyOf(tensor)?.recipe ? copiedRows(tensor, range) : undefined)
  const sent = items.map((item) => ({ ...item, target: slice(target, item), beside: slice(beside, item) }))
  const places = sharesFiles(workersOfRows(dataset)!) ? undefined : items.map(({ index }) => workerOf(pass.features, index))
  return [runner, withoutLongLists(pass), sent, { signal, places }]
}

/** The worker that has a split, or −1. */
function workerOf(recipe: Recipe, index: number): number {
  if (recipe.kind === 'kept') return recipe.splits[index].place.worker
  return 'of' in recipe ? workerOf(recipe.of, index) : -1
}
