import { ShapeError } from '../../base/errors.ts'
import { kinds, required, requireOptions } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type ArraysOptions, arraysOptions, fromArrays } from './from-arrays.ts'
import { changeDataset } from '../make-dataset.ts'
import { type SparseRows, sparseFeatures } from '../sparse.ts'

/** Sparse rows in the layout of SciPy's `csr_matrix` (`indptr`, `indices`, `data`), with a target as in `fromArrays`. */
export interface SparseOptions extends SparseRows, Pick<ArraysOptions, 'target' | 'task' | 'classes' | 'featureNames' | 'name'> {
  /** Number of columns. */
  readonly width: number
}

const { target, task, classes, featureNames, name } = arraysOptions
const sparseOptions = {
  ...{ target, task, classes, featureNames, name, width: required(kinds.count) },
  ...{ starts: required(kinds.array), columns: required(kinds.array), values: required(kinds.array) },
}

/**
 * Makes a dataset from sparse rows. They stay sparse if the estimator supports sparse input.
 * @throws {ShapeError} if the arrays are inconsistent
 */
export function fromSparse(options: SparseOptions): Dataset {
  requireOptions('fromSparse', options, sparseOptions)
  const { starts, columns, values, width, featureNames: names, ...rest } = options
  const rows = starts.length - 1
  const refuse = (what: string, expected: string | number, got: string | number | undefined): ShapeError =>
    new ShapeError(faultText(`fromSparse: ${what}`, expected, got, 'give starts, columns and values in compressed sparse row format'))
  if (rows < 1 || starts[0] !== 0) throw refuse('starts is invalid', '0, followed by the end of each row', starts.slice(0, 2).join(', '))
  if (starts[rows] !== columns.length || columns.length !== values.length)
    throw refuse('the array lengths are inconsistent', `${starts[rows]} columns and values`, `${columns.length} and ${values.length}`)
  for (let row = 0; row < rows; row++) {
    if (starts[row + 1] < starts[row]) throw refuse(`starts decreases at index ${row + 1}`, `${starts[row]} or more`, starts[row + 1])
    for (let at = starts[row], least = 0; at < starts[row + 1]; at++) {
      const column = columns[at]
      if (column < least || column >= width)
        throw refuse(`row ${row} has an invalid column`, `ascending columns, here from ${least} to ${width - 1}`, column)
      least = column + 1
    }
  }
  const labelled = fromArrays({ features: new Uint8Array(rows), shape: [rows, 1], name: 'sparse rows', ...rest })
  if (names && names.length !== width) throw refuse('wrong number of feature names', `${width}`, names.length)
  const integers = (given: ArrayLike<number>) => (given instanceof Int32Array ? given : Int32Array.from(given))
  const floats = values instanceof Float32Array || values instanceof Float64Array ? values : Float64Array.from(values)
  const features = sparseFeatures({ starts: integers(starts), columns: integers(columns), values: floats }, width, labelled.name)
  return changeDataset(labelled, { features, featureNames: names })
}
