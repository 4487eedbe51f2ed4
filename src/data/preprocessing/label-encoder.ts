import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { CheckpointError, DataError, NotFittedError } from '../../base/errors.ts'
import { kinds, requireKind, shown } from '../../base/option-checks.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { headOf, upgraded } from '../../stored/format.ts'
import { labelsFormat } from '../../stored/labels.ts'
import { readSavedJson } from './read-saved-json.ts'

/** A class as the user gives it. */
type Label = number | string | boolean

/**
 * Converts the classes of a target to the numbers 0, 1, 2, … and back, as in scikit-learn. For feature columns, use `OrdinalEncoder`.
 * @example
 * ```ts
 * const encoder = new LabelEncoder().fit(['dog', 'cat', 'dog'])
 * encoder.inverseTransform(encoder.transform(['dog']))     // ['dog']
 * ```
 */
export class LabelEncoder<Class extends Label = Label> {
  #classes: readonly Class[] | undefined

  /** @returns the encoder itself @throws {DataError} for no labels, a missing label, or labels of different types */
  fit(y: ArrayLike<Class>): this {
    requireKind('LabelEncoder', 'y', kinds.array, y)
    const classes = [...new Set(y as readonly Class[])]
    const type = typeof classes[0]
    const wrong = classes.findIndex((label) => typeof label !== type || !/^(number|string|boolean)$/.test(type) || Number.isNaN(label))
    if (classes.length === 0 || wrong >= 0) {
      const row = Array.from(y).findIndex((label) => Object.is(label, classes[wrong]))
      const got = wrong < 0 ? 'no labels' : `${shown(classes[wrong])} in row ${row}`
      throw new DataError(`LabelEncoder: y is not a list of classes — expected only numbers, only texts or only booleans, got ${got}`)
    }
    this.#classes = classes.sort((a, b) => (a < b ? -1 : 1))
    return this
  }

  /** The number of each label. @throws {DataError} for a label that `fit` has not seen */
  transform(y: ArrayLike<Class>): Int32Array {
    requireKind('LabelEncoder', 'y', kinds.array, y)
    const numbers = new Map(this.classes_.map((label, number) => [label, number]))
    const codes = new Int32Array(y.length)
    for (let row = 0; row < codes.length; row++) {
      codes[row] = numbers.get(y[row]) ?? -1
      if (codes[row] >= 0) continue
      const [expected, got] = [`one of ${listed(this.classes_.map(String))}`, `${shown(y[row])} in row ${row}`]
      throw new DataError(shownText(faultText('LabelEncoder: unknown class', expected, got, 'fit the encoder on all classes')), { row })
    }
    return codes
  }

  fitTransform(y: ArrayLike<Class>): Int32Array {
    return this.fit(y).transform(y)
  }

  /** The label of each number. @throws {DataError} for a number that is not a class */
  inverseTransform(codes: ArrayLike<number>): Class[] {
    requireKind('LabelEncoder', 'codes', kinds.array, codes)
    const { classes_: classes } = this
    return Array.from(codes, (code, row) => {
      if (Number.isInteger(code) && code >= 0 && code < classes.length) return classes[code]
      throw new DataError(`LabelEncoder: unknown class — expected 0 to ${classes.length - 1}, got ${shown(code)} in row ${row}`, { row })
    })
  }

  /** The sorted classes. The position of a class is its number. @throws {NotFittedError} before `fit` */
  get classes_(): readonly Class[] {
    if (this.#classes === undefined) throw new NotFittedError('LabelEncoder: not fitted — call fit first')
    return this.#classes
  }

  /** Saves the classes as JSON for {@link load}, and creates the folder if necessary. */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    replaceFile(path, new TextEncoder().encode(JSON.stringify({ ...headOf(labelsFormat), classes: this.classes_ })))
  }

  /** @throws {DataError} if the file cannot be read @throws {CheckpointError} if it contains something else */
  load(path: string): this {
    const json = readSavedJson(path) as { readonly format?: string } | null
    if (json?.format === labelsFormat.kind) return this.fit(upgraded(labelsFormat, json, path)['classes'])
    throw new CheckpointError(`load: ${path} contains something else — expected a saved LabelEncoder`, { path })
  }
}
