import type { Dataset, Tensor } from './dataset.ts'
import { fingerprintOf } from './fingerprint.ts'
import { changeDataset, makeDataset } from './make-dataset.ts'
import { sparseFeatures, sparseOf, type SparseRows, widthOf } from './sparse.ts'

/** A data set as plain data (no accessors), for a message to another process. Evaluation rows go for themselves. */
export type DatasetArrays = Omit<Dataset, 'test' | 'features'> & {
  readonly features: Dataset['features'] | (SparseRows & { readonly width: number })
}

/** The data set as plain data, with its arrays. */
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

/** The data set that came as plain data. */
export function datasetFromArrays({ hash, rows: _, features: given, ...parts }: DatasetArrays): Dataset {
  const features = 'starts' in given ? sparseFeatures(given, given.width, parts.name) : given
  return makeDataset({ ...parts, features, test: undefined }, hash)
}

// A message copies the whole buffer behind a view, so a view becomes an array of its own first.
function packed<T extends Tensor>(tensor: T): T {
  const { dtype, shape, values } = tensor
  return { dtype, shape, values: values.byteLength === values.buffer.byteLength ? values : values.slice() } as unknown as T
}
