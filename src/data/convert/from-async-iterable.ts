import { throwIfAborted } from '../../base/abort.ts'
import { DataError, ShapeError } from '../../base/errors.ts'
import { type DType, dtypeOf } from '../../base/memory/dtype.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import type { Dataset, TargetDType, Tensor } from '../dataset.ts'
import { copiedRows, storedValues, tensorBlocks } from '../disk/blocks.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { type ArraysOptions, arraysOptions, fromArrays } from './from-arrays.ts'
import { changeDataset } from '../make-dataset.ts'
import { hasBlurred, losesRange } from '../needs-float64.ts'
import { type ReadContext, splitContext } from '../read-context.ts'
import { warnOfTargetOptions } from '../readers/unused-options.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { warningScope } from '../../base/warn.ts'
import { flatten, isListOfRows, isWhole, type Numbers, storedNumbers } from '../numbers.ts'

/** One item of the iterable: a single row, or several consecutive rows. */
export interface RowBatch {
  readonly features: Numbers | readonly Numbers[]
  /** One value per row, or `targetWidth` values per row. A single row can have a plain number or text. */
  readonly target?: Numbers | readonly string[] | number | string
}

/** Options of {@link fromAsyncIterable}. */
export interface IterableOptions extends Omit<ArraysOptions, 'features' | 'target' | 'shape' | 'unlabelled'> {
  /** Shape of one row, by which a flat batch is split into rows (default: a batch without a list of targets is one row). */
  readonly rowShape?: readonly number[]
  /** Stop after this many rows. */
  readonly maxRows?: number
}

const { features: _, target: __, shape: ___, unlabelled: ____, ...arrayOptions } = arraysOptions
const iterableOptions = { ...arrayOptions, maxRows: kinds.count }

/**
 * Collects the rows of an iterable into a dataset. Large data goes to a scratch file, so memory use stays bounded. The features have the
 * dtype of the batches, or float64 if the dtypes differ.
 * @throws {DataError} if the iterable yields nothing
 * @throws {ShapeError} if a batch does not match the first one
 */
export async function fromAsyncIterable(
  batches: AsyncIterable<RowBatch> | Iterable<RowBatch>,
  given: IterableOptions & ReadContext = {},
  outer: ReadContext = {},
): Promise<Dataset> {
  using _warnings = warningScope()
  const [options, context] = splitContext<IterableOptions>('fromAsyncIterable', given, outer)
  requireOptions('fromAsyncIterable', options, iterableOptions)
  const { maxRows = Number.POSITIVE_INFINITY, targetWidth = 1 } = options
  const name = options.name ?? 'iterable'
  let rowSize = options.rowShape?.reduce((a, b) => a * b, 1)
  let features: RowWriter<DType> | undefined
  // A text target is stored as its index in `texts`.
  const numbers = new RowWriter('float64', 1024, 'target')
  const texts = new Map<string, number>()
  let hasNumbers = false
  let integers = true
  let rows = 0
  for await (const batch of batches) {
    throwIfAborted(context.signal, `data: reading ${name}`)
    const targets = listOf(batch.target)
    const isList = isListOfRows(batch.features)
    const values = isList ? flatten(batch.features, name) : storedNumbers(batch.features, `features of ${name}`)
    if (isList) rowSize ??= batch.features[0].length
    rowSize ??= targets && targets.length > targetWidth ? values.length / (targets.length / targetWidth) : values.length
    const count = values.length / rowSize
    if (!Number.isInteger(count) || count === 0 || (targets && targets.length !== count * targetWidth)) {
      throw new ShapeError(
        faultText(
          `fromAsyncIterable: the batch after row ${rows} of ${name} has the wrong size`,
          `complete rows of ${rowSize} values with one target each`,
          `${values.length} values and ${targets?.length ?? 'no'} targets`,
          'give rowShape',
        ),
      )
    }
    if ((targets === undefined) !== (numbers.length === 0) && rows > 0) {
      throw new ShapeError(
        faultText(
          `fromAsyncIterable: the batch after row ${rows} of ${name} differs from the earlier ones`,
          'targets in all batches or in none',
          'both',
          'yield the same fields in every batch',
        ),
      )
    }
    features ??= new RowWriter(dtypeOf(values))
    if (features.dtype !== dtypeOf(values) && features.dtype !== 'float64')
      features = copied(features.finish([rowSize]), 'float64', 'features')
    const kept = Math.min(count, maxRows - rows)
    features.append(values.subarray(0, kept * rowSize))
    for (let i = 0; targets && i < kept * targetWidth; i++) {
      const target = targets[i]
      if (typeof target !== 'string') hasNumbers = true
      else if (!texts.has(target)) texts.set(target, texts.size)
      numbers.push(typeof target === 'string' ? texts.get(target)! : target)
    }
    integers &&= targets === undefined || isWhole(batch.target)
    rows += kept
    context.onProgress?.({ phase: 'read', name, done: rows, unit: 'rows' })
    if (rows >= maxRows) break
  }
  if (!features) throw new DataError(faultText(`fromAsyncIterable: ${name} yielded no rows`, 'at least one', 'none', 'check the source'))
  if (texts.size > 0 && hasNumbers) {
    throw new DataError(
      faultText(
        `fromAsyncIterable: the targets of ${name} are mixed`,
        'all text or all numbers',
        'both',
        'yield the same type in every batch',
      ),
    )
  }
  const { maxRows: _, targetWidth: __, task, classes, rowShape = [rowSize!], ...rest } = options
  const all = features.finish(rowShape) as Dataset['features']
  // The first row is enough to check the options against the shape.
  const { values, shape } = copiedRows(all, { start: 0, end: 1 })
  const first = fromArrays({ ...rest, name, features: values, shape })
  const target = numbers.length > 0 && numbers.finish(targetWidth === 1 ? [] : [targetWidth])
  const areClasses = texts.size > 0 || (task !== 'regression' && (integers || classes !== undefined || task === 'classification'))
  const dataset = changeDataset(first, {
    features: all,
    ...(target && (areClasses ? asClasses(target, [...texts.keys()], classes, name) : asValues(target, name))),
  })
  warnOfTargetOptions('fromAsyncIterable', options, dataset)
  return dataset
}

function copied<D extends DType>(tensor: Tensor, dtype: D, part: 'features' | 'target'): RowWriter<D> {
  const writer = new RowWriter(dtype, 1024, part)
  for (const values of storedValues(tensor)) writer.append(values)
  return writer
}

function asValues(target: Tensor<'float64'>, name: string): { readonly target: Tensor<TargetDType> } {
  let isBlurred = false
  for (const { first, block } of tensorBlocks(target)) {
    const at = block.values.findIndex(Number.isNaN)
    const what = `fromAsyncIterable: target ${first * (target.shape[1] ?? 1) + at} of ${name} is NaN`
    if (at >= 0) throw new DataError(faultText(what, 'a number', 'NaN', 'remove the row'))
    isBlurred ||= hasBlurred(block.values)
  }
  if (isBlurred || losesRange(storedValues(target))) return { target }
  return { target: copied(target, 'float32', 'target').finish(target.shape.slice(1)) }
}

/** @param texts - The text of each number in `target`; empty if `target` contains class numbers */
function asClasses(
  target: Tensor,
  texts: readonly string[],
  given: readonly string[] | undefined,
  name: string,
): Pick<Dataset, 'target' | 'classes'> {
  const areTexts = texts.length > 0
  const classes = given ?? (areTexts ? texts.toSorted() : undefined)
  const codes = new Map(classes?.map((text, code) => [text, code]))
  const [least, most] = [target.shape.length > 1 ? -1 : 0, (classes?.length ?? 2 ** 31) - 1]
  const writer = new RowWriter('int32', 1024, 'target')
  let largest = -1
  for (const values of storedValues(target))
    for (const value of values) {
      const code = areTexts ? (codes.get(texts[value]) ?? Number.NaN) : value
      if (!Number.isInteger(code) || code < least || code > most) {
        const what = `fromAsyncIterable: target ${writer.length} of ${name} is not a class`
        const expected = areTexts
          ? `one of ${listed(classes!)}`
          : `an integer ${classes ? `from ${least} to ${most}` : `of at least ${least}`}`
        throw new DataError(faultText(what, expected, areTexts ? `'${texts[value]}'` : value, 'correct the target, or the option classes'))
      }
      largest = Math.max(largest, code)
      writer.push(code)
    }
  return {
    target: writer.finish(target.shape.slice(1)),
    classes: classes ?? Array.from({ length: largest + 1 }, (_, code) => String(code)),
  }
}

function listOf(target: RowBatch['target']): ArrayLike<number | string> | undefined {
  if (typeof target === 'number' || typeof target === 'string') return [target]
  return target
}
