import { DataError, ShapeError } from '../../base/errors.ts'
import { dtypeOf, type I32 } from '../../base/memory/dtype.ts'
import { type Kind, kinds, oneOf, required, requireOptions } from '../../base/option-checks.ts'
import type { Dataset, FeatureDType, TargetDType, Tensor } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { flatten, isListOfRows, isWhole, narrowed, type Numbers, storedNumbers } from '../numbers.ts'
import { scaleAndShift } from '../readers/reader.ts'
import { warnOfTargetOptions, warnOfUnused } from '../readers/unused-options.ts'
import { ignoredTarget, unlabelled } from '../rows/unlabelled.ts'

type Targets = Numbers | readonly (string | null)[]

/** Options of {@link fromArrays}. */
export interface ArraysOptions {
  /**
   * A list of rows, or all rows in one flat array, which is used without a copy if possible. Plain numbers become float32, or float64 if
   * float32 would lose too much precision.
   */
  readonly features: Numbers | readonly Numbers[]
  /**
   * Shape of the features, `[rows, ...]`. You can give `rowShape` instead (default: `[rows, values / rows]`, with rows from the target).
   */
  readonly shape?: readonly number[]
  /** Shape of one row, such as `[28, 28]`. */
  readonly rowShape?: readonly number[]
  /**
   * One value per row, `targetWidth` values per row, or one list per row. Integer arrays and texts are classes, and other numbers are
   * regression values. If a row has several classes, −1 and −100 are ignored.
   */
  readonly target?: Targets | readonly Numbers[]
  /** Number of target values per row (default: 1). */
  readonly targetWidth?: number
  /** Use `classification` to read plain numbers as class numbers (default: by the type of `target`; plain numbers mean regression). */
  readonly task?: 'classification' | 'regression'
  /** The name of each class number (default: the sorted texts of `target`, or the numbers from 0 to its maximum). */
  readonly classes?: readonly string[]
  /** With `keep`, the class −1, or null among texts, marks a row without a label (default: `error`). */
  readonly unlabelled?: 'error' | 'keep'
  readonly featureNames?: readonly string[]
  readonly normalize?: { readonly scale: number; readonly shift: number }
  readonly name?: string
  readonly test?: Dataset
}

/** The validation rules for the options of {@link fromArrays}. */
export const arraysOptions = {
  features: required(kinds.array),
  shape: kinds.array,
  rowShape: kinds.array,
  target: kinds.array,
  targetWidth: kinds.count,
  task: oneOf('classification', 'regression'),
  classes: { ...kinds.array, expected: "the names of the classes, such as ['no', 'yes']" },
  unlabelled: oneOf('error', 'keep'),
  featureNames: kinds.array,
  normalize: scaleAndShift,
  name: kinds.text,
  test: kinds.object,
} as const satisfies Record<keyof Required<ArraysOptions>, Kind>

/**
 * Makes a dataset from arrays in memory.
 * @throws {ShapeError} if the lengths are inconsistent
 * @throws {DTypeError} if the features have an unsupported dtype
 * @throws {DataError} if a target is NaN or not a valid class
 */
export function fromArrays(given: ArraysOptions): Dataset {
  requireOptions('fromArrays', given, arraysOptions)
  const name = given.name ?? 'arrays'
  const options = isListOfRows(given.target)
    ? { ...given, target: flatten(given.target, `the target of ${name}`), targetWidth: given.target[0].length }
    : (given as ArraysOptions & { readonly target?: Targets })
  const { features, test, featureNames } = options
  const values = isListOfRows(features) ? flatten(features, name) : storedNumbers(features, `features of ${name}`)
  const shape = shapeOf(options, values.length, isListOfRows(features) ? features.length : undefined, name)
  const rows = shape[0]
  const labelled = options.target === undefined ? undefined : targetOf(options, options.target, rows, name)
  if (featureNames && featureNames.length !== shape[1]) {
    throw new ShapeError(
      faultText(`fromArrays: wrong number of feature names for ${name}`, shape[1], featureNames.length, 'give one name per column'),
    )
  }
  const dataset = makeDataset({
    name,
    features: { dtype: dtypeOf(values), shape, values } as Tensor<FeatureDType>,
    ...labelled,
    featureNames,
    normalize: options.normalize,
    test,
  })
  warnOfTargetOptions('fromArrays', given, dataset)
  if (given.rowShape?.join() !== shape.slice(1).join()) warnOfUnused('fromArrays', given, ['rowShape'], 'shape differs from it')
  if (given.targetWidth !== options.targetWidth)
    warnOfUnused('fromArrays', given, ['targetWidth'], 'the lists of target have another length')
  return dataset
}

function shapeOf(options: ArraysOptions, length: number, nestedRows: number | undefined, name: string): readonly number[] {
  const { shape, rowShape, target, targetWidth = 1 } = options
  const rowSize = rowShape?.reduce((a, b) => a * b, 1)
  const rows = nestedRows ?? (rowSize ? length / rowSize : (target?.length ?? 0) / targetWidth)
  const found = shape ?? [rows, ...(rowShape ?? [length / rows])]
  const size = found.reduce((a, b) => a * b, 1)
  if (length > 0 && size === length && found.every((extent) => Number.isInteger(extent) && extent > 0) && found.length >= 2) return found
  throw new ShapeError(
    faultText(
      `fromArrays: wrong shape for ${name}`,
      `[rows, ...] with ${length} values in total`,
      `[${found.join(', ')}]`,
      'give shape or rowShape',
    ),
  )
}

function targetOf(options: ArraysOptions, target: Targets, rows: number, name: string): Pick<Dataset, 'target' | 'classes'> {
  const { targetWidth = 1, classes, task } = options
  if (target.length !== rows * targetWidth) {
    throw new ShapeError(
      faultText(
        `fromArrays: the target of ${name} has the wrong length`,
        `${rows * targetWidth} values for ${rows} rows`,
        target.length,
        'give one value per row, or set targetWidth',
      ),
    )
  }
  const keeps = options.unlabelled === 'keep'
  const isText = typeof target[0] === 'string' || (keeps && target[0] === null)
  const shape = targetWidth === 1 ? [rows] : [rows, targetWidth]
  const areClasses = isText || (task !== 'regression' && (keeps || isWhole(target) || classes || task === 'classification'))
  if (!areClasses) return { target: valuesOf(target as Numbers, shape, name) }
  const found = isText
    ? textClasses(target as readonly (string | null)[], classes, name, keeps)
    : numberClasses(target as ArrayLike<number>, classes, name, keeps || targetWidth > 1 ? unlabelled : 0, targetWidth > 1)
  return { target: { dtype: 'int32', shape, values: found.values }, classes: found.classes }
}

function valuesOf(target: Numbers, shape: readonly number[], name: string): Tensor<TargetDType> {
  const stored = storedNumbers(target, `the target of ${name}`)
  const values = stored instanceof Float64Array || stored instanceof Float32Array ? stored : narrowed(Float64Array.from(stored))
  for (let i = 0; i < values.length; i++) {
    if (Number.isNaN(values[i]))
      throw new DataError(faultText(`fromArrays: target ${i} of ${name} is NaN`, 'a number', 'NaN', 'remove the row'))
  }
  return { dtype: dtypeOf(values), shape, values } as Tensor<TargetDType>
}

/** The class number of each target, and the name of each class. */
type Classes = { readonly values: I32; readonly classes: readonly string[] }

function textClasses(target: readonly (string | null)[], given: ArraysOptions['classes'], name: string, keepsUnlabelled: boolean): Classes {
  const missing = target.findIndex((label) => typeof label !== 'string' && !(keepsUnlabelled && label === null))
  if (missing >= 0) throw notAClass(missing, name, 'text, like the first target', String(target[missing]), 'remove the row')
  const classes = given ?? [...new Set(target)].filter((label) => label !== null).sort()
  const code = new Map(classes.map((label, position) => [label, position]))
  const values = Int32Array.from(target, (label, row) => {
    const found = label === null ? unlabelled : code.get(label)
    if (found === undefined)
      throw notAClass(row, name, `one of ${classes.join(', ')}`, `'${label}'`, 'correct the target, or the option classes')
    return found
  })
  return { values, classes }
}

function numberClasses(
  target: ArrayLike<number>,
  given: ArraysOptions['classes'],
  name: string,
  least: number,
  hasPositions: boolean,
): Classes {
  let largest = -1
  for (let row = 0; row < target.length; row++) {
    const label = target[row]
    if (label === ignoredTarget && hasPositions) continue
    if (!Number.isInteger(label) || label < least || (given && label >= given.length)) {
      const expected = given ? `an integer from ${least} to ${given.length - 1}` : `an integer of at least ${least}`
      throw notAClass(row, name, expected, label, 'correct the target, or give the classes as text')
    }
    if (label > largest) largest = label
  }
  const values = (target instanceof Int32Array ? target : Int32Array.from(target)) as I32
  const classes = given ?? Array.from({ length: largest + 1 }, (_, label) => String(label))
  return { values, classes }
}

function notAClass(row: number, name: string, expected: string, got: string | number, fix: string): DataError {
  return new DataError(faultText(`fromArrays: target ${row} of ${name} is not a class`, expected, got, fix))
}
