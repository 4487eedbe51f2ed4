import type { Dataset, Tensor } from './dataset.ts'
import { lazyOf, type LazyRows, lazyTensor } from './disk/lazy-tensor.ts'
import { fingerprintOf } from './fingerprint.ts'
import { makeDataset } from './make-dataset.ts'
import { isSparse, sparseFeatures, widthOf, withoutZeros } from './sparse.ts'

const known = new WeakMap<Dataset['features'], Dataset['features']>()

/** Largest share of values that are not 0 for which sparse rows are worked on sooner, and how many values are looked at to find out. */
const [mostFilled, looks] = [0.25, 4096]

/**
 * The same rows without their zeros, where most of their values are some, as in images of writing: what visits rows many times has less to do. Others stay as they are.
 */
export function thinRows(data: Dataset): Dataset {
  const { features, normalize } = data
  if (isSparse(features) || normalize.shift !== 0 || data.rows * widthOf(data) < 2 ** 16) return data
  const lazy = lazyOf(features)
  const { values } = lazy?.read(0, Math.min(data.rows, lazy.blockRows)) ?? features
  const stride = Math.floor(values.length / looks)
  let filled = 0
  // An odd stride meets all columns.
  for (let i = 0, at = 0; i < looks; i++, at += stride - (stride % 2 === 0 ? 1 : 0)) if (values[at] !== 0) filled++
  if (filled > mostFilled * looks) return data
  const thinned = (block: Tensor) => sparseFeatures(withoutZeros(block as typeof features, normalize.scale), widthOf(data), data.name)
  const thin = known.get(features) ?? (lazy ? lazyTensor(thinLazy(lazy, thinned)) : thinned(features))
  known.set(features, thin)
  const { name, target, classes, featureNames } = data
  const parts = { name, target, classes, featureNames, features: thin, normalize: { scale: 1, shift: 0 } }
  return makeDataset(parts as Parameters<typeof makeDataset>[0], `${fingerprintOf(data)} without zeros`)
}

function thinLazy(lazy: LazyRows, thinned: (block: Tensor) => Tensor): LazyRows {
  const read = (start: number, end: number): Tensor => thinned(lazy.read(start, end))
  return { ...lazy, dtype: read(0, 1).dtype, isSparse: true, recipe: undefined, read }
}
