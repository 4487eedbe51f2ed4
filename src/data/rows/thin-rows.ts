import type { Dataset, Tensor } from '../dataset.ts'
import { lazyOf, type LazyRows } from '../disk/lazy-tensor.ts'
import { hashOfValues } from '../fingerprint.ts'
import { makeDataset } from '../make-dataset.ts'
import { isSparse, sparseFeatures, widthOf, withoutZeros } from '../sparse.ts'
import { lazyView } from './views.ts'

const known = new WeakMap<Dataset['features'], Dataset['features']>()

/** The largest fraction of non-zero values at which sparse rows are faster, and the number of values sampled to estimate it. */
const [mostFilled, looks] = [0.25, 4096]

/**
 * Converts rows that are mostly zeros, such as images of handwriting, to sparse rows. This speeds up estimators that visit the rows many
 * times. Other rows are returned unchanged.
 */
export function thinRows(data: Dataset): Dataset {
  const { features, normalize } = data
  if (isSparse(features) || normalize.shift !== 0 || data.rows * widthOf(data) < 2 ** 16) return data
  const lazy = lazyOf(features)
  const { values } = lazy?.read(0, Math.min(data.rows, lazy.blockRows)) ?? features
  const stride = Math.floor(values.length / looks)
  let filled = 0
  // The stride is odd, so that the sample does not hit the same few columns.
  for (let i = 0, at = 0; i < looks; i++, at += stride - (stride % 2 === 0 ? 1 : 0)) if (values[at] !== 0) filled++
  if (filled > mostFilled * looks) return data
  const thinned = (block: Tensor) => sparseFeatures(withoutZeros(block as typeof features, normalize.scale), widthOf(data), data.name)
  const view = { kind: 'without zeros', scale: normalize.scale } as const
  const viewOf = (rows: LazyRows) => lazyView<typeof features>({ dtype: thinned(rows.read(0, 1)).dtype, shape: rows.shape, view }, rows)
  const thin = known.get(features) ?? (lazy ? viewOf(lazy) : thinned(features))
  known.set(features, thin)
  const { name, target, classes, featureNames } = data
  return makeDataset({ name, target, classes, featureNames, features: thin }, () => `${hashOfValues(data)} without zeros`)
}
