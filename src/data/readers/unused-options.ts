/** Finds the options that a reader knows, but could not apply to this input. */
import { ConfigError, DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { warn } from '../../base/warn.ts'
import type { NumpyOptions } from './numpy.ts'
import { numbersAmong } from './table-options.ts'

/** Warns about each of the named options that is set. */
export function warnOfUnused(area: string, options: object, names: readonly string[], reason: string): void {
  for (const [name, value] of Object.entries(options))
    if (names.includes(name) && value !== undefined && value !== 'auto')
      warn(`${area}: the option ${name} has no effect, because ${reason} (leave it out)`)
}

/** Warns about options that the target of the dataset contradicts. */
export function warnOfTargetOptions(area: string, options: Pick<NumpyOptions, 'task'>, { name, target, classes }: Dataset): void {
  if (!target) warnOfUnused(area, options, ['classes', 'task', 'stripLabel', 'targetWidth'], `${name} has no target`)
  else if (!classes) warnOfUnused(area, options, ['classes'], `${name} has a regression target`)
  else if (options.task === 'regression') warnOfUnused(area, options, ['task'], `the target of ${name} has named classes`)
}

/** Warns about an unused option that does no harm. @throws {ConfigError} if the rows are not those that an option asks for */
export function checkUnusedOptions(reader: string, options: NumpyOptions, dataset: Dataset): void {
  warnOfTargetOptions(reader, options, dataset)
  if (reader === 'xlsx') warnOfUnused(reader, options, ['usualDecimal'], 'a workbook stores its numbers without separators')
  if (reader !== 'numpy') return
  if (dataset.featureNames ?? dataset.columnNumbers) warnOfUnused(reader, options, ['labels'], `${dataset.name} has its own columns`)
  else checkPlainArray(options, dataset)
}

/** An array is not read by columns if it is sparse, has more than two dimensions, or has separate labels. */
function checkPlainArray(options: NumpyOptions, { name, features, classes }: Dataset): void {
  const { target, ignore = [], categorical = 'auto', missing = 'nan', missingValues = [], stripLabel } = options
  const has = (number: number): boolean => {
    for (const values of storedValues(features)) if (values.includes(number) || values.includes(Math.fround(number))) return true
    return false
  }
  const isUnmet = {
    ignore: ignore.length > 0,
    categorical: categorical !== 'auto' && categorical.length > 0,
    missing: missing !== 'nan' && has(Number.NaN),
    missingValues: numbersAmong(missingValues).some(has),
    stripLabel: stripLabel && classes?.some((label) => label.endsWith(stripLabel)),
  }
  const [unmet] = Object.entries(isUnmet).find(([, is]) => is) ?? []
  if (unmet === 'missing' && missing === 'error')
    throw new DataError(faultText(`numpy: ${name} has missing values`, 'a number in every element', 'NaN', 'fill them in'))
  if (unmet !== undefined) {
    const [expected, mend] = ['one dense table that includes any target', 'change the array in Python, or save it as Parquet']
    throw new ConfigError(faultText(`numpy: the option ${unmet} cannot be applied to ${name}`, expected, 'other arrays', mend))
  }
  const column = /^(first|last|-?\d+)$/.test(String(target)) ? ['target'] : []
  const ofColumns = ['numeric', 'text', 'keys', 'categories', 'dates', 'zones', 'firstYear', 'findsMonths', 'detect']
  warnOfUnused('numpy', options, [...column, ...ofColumns], `${name} is not read by columns`)
}
