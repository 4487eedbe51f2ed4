/**
 * Read files, generate problems, load datasets by name, and split them. The package exports this module as `data`:
 *
 * ```ts
 * const mnist = await data.load('mnist')
 * const [fitSet, testSet] = data.split(await data.readCsv('adult.csv', { target: 'income' }), { test: 0.2, stratify: true, seed: 1 })
 * ```
 */
export type { Assumption } from './assumption.ts'
export type { Dataset, DatasetSource, FeatureDType, RowOrder, TargetDType, Tensor } from './dataset.ts'
export type { DataProgress, ReadContext } from './read-context.ts'

export * from './loaders.ts'
export type { LoadArguments, LoadOptions } from './registry/load.ts'
export type { DatasetId } from './registry/registry.ts'

export { readCollection } from './media/read-collection.ts'
export type { ReadFileOptions } from './readers/read-file.ts'
export type { BasketFileOptions } from './readers/read-baskets.ts'
export type { ReaderId } from './readers/index.ts'
export type { CifarOptions } from './readers/cifar.ts'
export type { CorpusOptions } from './corpora/corpus.ts'
export type { CsvOptions } from './readers/csv-options.ts'
export type { TableOptions } from './readers/table-options.ts'
export type { IdxOptions } from './readers/idx.ts'
export type { LibsvmOptions } from './readers/libsvm.ts'
export type { ReadOptions } from './readers/reader.ts'

export { type ArraysOptions, fromArrays } from './convert/from-arrays.ts'
export { fromRecords } from './convert/from-records.ts'
export { fromSparse, type SparseOptions } from './convert/from-sparse.ts'
export type { IterableOptions, RowBatch } from './convert/from-async-iterable.ts'

export type { GenerateOptions } from './generators/generate.ts'
export type { GeneratorId } from './generators/index.ts'

export { split, type SplitOptions } from './rows/split.ts'
export { blocks, type BlocksOptions } from './rows/blocks.ts'
export { type WindowOptions, type Windows, windows } from './series/windows.ts'
export { take } from './rows/take.ts'
export { labelledRows } from './rows/unlabelled.ts'
export { sparseOf, type SparseRows } from './sparse.ts'
export { imputeMean } from './impute-mean.ts'
export { type ColumnMoments, standardise } from './standardise.ts'
export type { PartitionOptions } from './rows/partition.ts'
