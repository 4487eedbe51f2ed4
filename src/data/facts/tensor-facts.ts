/**
 * The one pass over a large tensor before training. It yields the facts for all checks, the fingerprint and the memory plan. During a
 * fit, the workers also keep the rows that they compute in this pass, so that no row is preprocessed twice.
 */
import type { Dataset, Tensor } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { onlyKeep } from '../splits/attach-workers.ts'
import { freeSplits, keepSplits } from '../splits/keep-splits.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { RememberedPass } from '../splits/remembered-pass.ts'
import { inspectSplit, type SplitFacts, type SplitSums } from './split-facts.ts'

type Normalize = Dataset['normalize']

const knownFacts = new RememberedPass<{ readonly splits: readonly SplitFacts[] } & Normalize>()
const knownSums = new RememberedPass<readonly SplitSums[]>()

/** The signals of the fits that want a tensor to be kept. */
const fits = new WeakMap<Tensor, Set<{ readonly signal: AbortSignal | undefined }>>()

/** Whether workers can compute the rows of a tensor. */
export const hasRecipe = (tensor: Tensor | undefined): boolean => lazyOf(tensor)?.recipe !== undefined

/** A dataset of one tensor, for a pass that needs no names. */
export const datasetOf = (tensor: Tensor, normalize?: Normalize): Dataset =>
  makeDataset({ name: 'the rows', features: tensor as Dataset['features'], normalize })

/** Lets the next pass of this file keep the rows of these tensors, until the result is disposed. */
export function keepWhenRead(tensors: readonly Tensor[], signal?: AbortSignal): Disposable {
  const fit = { signal }
  for (const tensor of tensors) fits.set(tensor, (fits.get(tensor) ?? new Set()).add(fit))
  return {
    [Symbol.dispose]() {
      for (const tensor of tensors) if (fits.get(tensor)!.delete(fit) && fits.get(tensor)!.size === 0) freeSplits(datasetOf(tensor))
    },
  }
}

function awaitsKeeping(tensor: Tensor): boolean {
  return Boolean(fits.get(tensor)?.size) && !['kept', 'stored', undefined].includes(lazyOf(tensor)?.recipe?.kind)
}

function pass<Input, Summary>(rows: Dataset, task: SplitTask<Input, Summary>, input: Input): Summary[] {
  const [fit, ...others] = fits.get(rows.features) ?? []
  const options = others.length === 0 ? fit : undefined
  return awaitsKeeping(rows.features) ? keepSplits(rows, task, input, options).summaries : [...overSplits(rows, task, input, options)]
}

/** Completes {@link keepWhenRead} for a tensor whose facts were already known. */
export function keepNow(tensor: Tensor): void {
  if (awaitsKeeping(tensor)) pass(datasetOf(tensor), onlyKeep, undefined)
}

/** The facts of each split that has rows. */
export function factsOf(tensor: Tensor, { scale, shift }: Normalize = { scale: 1, shift: 0 }): readonly SplitFacts[] {
  const known = knownFacts.get(tensor)
  if (known?.scale === scale && known.shift === shift) return known.splits
  return knownFacts.set(tensor, { scale, shift, splits: pass(datasetOf(tensor, { scale, shift }), inspectSplit, 'all') }).splits
}

/** The part of {@link factsOf} that costs least. */
export function sumsOf(tensor: Tensor): readonly SplitSums[] {
  return knownFacts.get(tensor)?.splits ?? knownSums.get(tensor) ?? knownSums.set(tensor, pass(datasetOf(tensor), inspectSplit, 'sums'))
}
