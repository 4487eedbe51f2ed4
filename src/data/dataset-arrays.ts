import type { Dataset, Tensor } from './dataset.ts'
import { fingerprintOf } from './fingerprint.ts'
import { changeDataset, makeDataset } from './make-dataset.ts'
import { sparseFeatures, sparseOf, type SparseRows, widthOf } from './sparse.ts'

/** A dataset as plain data without getters, for a message to another process. Test rows are sent separately. */
export type DatasetArrays = Omit<Dataset, 'test' | 'features'> & {
  readonly features: Dataset['features'] | (SparseRows & { readonly width: number })
}

/** Converts a dataset to plain data that includes its arrays. */
export function datasetArrays(dataset: Dataset): DatasetArrays {
  const { features, target } = dataset
  const sparse = sparseOf(features)
  const parts = changeDataset(dataset, { test: undefined }, fingerprintOf(dataset))
  return {
    ...parts,
    features: sparse ? { ...sparse, width: widthOf(dataset) } : packed(features),
    ...(target && { target: packed(target) }),
  }
}

/** The inverse of {@link datasetArrays}. */
export function datasetFromArrays({ hash, rows: _, features: given, ...parts }: DatasetArrays): Dataset {
  const features = 'starts' in given ? sparseFeatures(given, given.width, parts.name) : given
  return makeDataset({ ...parts, features, test: undefined }, hash)
}

// A message copies the whole buffer behind a view, so the view is first copied into its own array.
function packed<T extends Tensor>(tensor: T): T {
  const { dtype, shape, values } = tensor
  return { dtype, shape, values: values.byteLength === values.buffer.byteLength ? values : values.slice() } as unknown as T
}
