import { ShapeError } from '../errors.ts'
import { kinds, required, requireOptions } from '../option-checks.ts'
import type { Dataset } from './dataset.ts'
import { faultText } from './fault-text.ts'
import { type ArraysOptions, arraysOptions, fromArrays } from './from-arrays.ts'
import { changeDataset } from './make-dataset.ts'
import { type SparseRows, sparseFeatures } from './sparse.ts'

/** Rows by their values that are not 0, as SciPy's `csr_matrix` has them (`indptr`, `indices`, `data`), and their target as for `fromArrays`. */
export interface SparseOptions extends SparseRows, Pick<ArraysOptions, 'target' | 'task' | 'classes' | 'featureNames' | 'name'> {
  /** Columns. */
  readonly width: number
}

const { target, task, classes, featureNames, name } = arraysOptions
const sparseOptions = {
  ...{ target, task, classes, featureNames, name, width: required(kinds.count) },
  ...{ starts: required(kinds.array), columns: required(kinds.array), values: required(kinds.array) },
}

/**
 * Makes a data set of rows that are mostly zeros. It stays sparse where the learner can take it.
 * @throws {ShapeError} when the arrays do not fit each other
 */
export function fromSparse(options: SparseOptions): Dataset {
  requireOptions('fromSparse', options, sparseOptions)
  const { starts, columns, values, width, featureNames: names, ...rest } = options
  const rows = starts.length - 1
  const refuse = (what: string, expected: string | number, got: string | number | undefined): ShapeError =>
    new ShapeError(faultText(`fromSparse: ${what}`, expected, got, 'starts, columns and values are those of compressed sparse rows'))
  if (rows < 1 || starts[0] !== 0) throw refuse('starts begins otherwise', '0, then where each row ends', starts.slice(0, 2).join(', '))
  if (starts[rows] !== columns.length || columns.length !== values.length)
    throw refuse('the arrays do not fit each other', `${starts[rows]} columns and values`, `${columns.length} and ${values.length}`)
  for (let row = 0; row < rows; row++) {
    if (starts[row + 1] < starts[row]) throw refuse(`starts falls at ${row + 1}`, `${starts[row]} or more`, starts[row + 1])
    for (let at = starts[row], least = 0; at < starts[row + 1]; at++) {
      const column = columns[at]
      if (column < least || column >= width)
        throw refuse(`row ${row} has another column`, `a rising number from ${least} to ${width - 1}`, column)
      least = column + 1
    }
  }
  const labelled = fromArrays({ features: new Uint8Array(rows), shape: [rows, 1], name: 'sparse rows', ...rest })
  if (names && names.length !== width) throw refuse('the feature names do not fit', `${width} of them`, names.length)
  const features = sparseFeatures({ starts, columns, values }, width, labelled.name)
  return changeDataset(labelled, { features, featureNames: names })
}
