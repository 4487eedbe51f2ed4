import { type Kind, kinds, type KnownOptions, oneOf } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import type { ReadContext } from '../read-context.ts'
import type { Parts } from './parts.ts'

/** The options that all readers accept. They are plain data, so that another process can read the same rows with them. */
export interface ReadOptions {
  /** Name of the dataset (default: the file name). */
  readonly name?: string
  /** Maximum number of rows to read, after `skipRows` (default: all). */
  readonly rows?: number
  /** Number of rows to skip at the start (default: 0). */
  readonly skipRows?: number
  /** The name of each class number, such as those of the training file. Any other class is an error (default: those found, sorted). */
  readonly classes?: readonly string[]
  /**
   * How to read the target (default: `auto`, which reads text and at most 20 distinct integers as classes, and other numbers as regression
   * values).
   */
  readonly task?: 'auto' | 'classification' | 'regression'
  /** Converts a stored value to the input of a model: value·scale + shift (default: 1 and 0; for uint8 images 1/255 and 0). */
  readonly normalize?: { readonly scale: number; readonly shift: number }
}

/** The check of an option with a list of texts. */
export const textList: Kind = {
  expected: "an array of strings, such as ['0', 'none']",
  fits: (value) => Array.isArray(value) && value.every((each) => typeof each === 'string'),
}

/** The check of the option `normalize`. */
export const scaleAndShift: Kind = {
  expected: 'an object with the numbers scale and shift',
  fits: (value) =>
    kinds.object.fits(value) && ['scale', 'shift'].every((key) => kinds.number.fits((value as Record<string, unknown>)[key])),
}

/** {@link ReadOptions}, for {@link Reader.options}. */
export const readOptions: KnownOptions = {
  name: kinds.text,
  rows: true,
  skipRows: true,
  classes: textList,
  task: oneOf('auto', 'classification', 'regression'),
  normalize: scaleAndShift,
}

/** The reader of a file format. Each reader passes `testReader` of tests/contracts/reader-contract.ts. */
export interface Reader<O extends ReadOptions = ReadOptions> {
  readonly id: string
  /** One line for the command line's help. */
  readonly title: string
  /** File name endings, without `.gz`. */
  readonly extensions: readonly string[]
  /** The options that the reader accepts. All others are rejected. */
  readonly options: KnownOptions
  /** Whether `read` joins the files of its argument `parts` to one dataset (default: false). */
  readonly joinsParts?: boolean
  /** Whether the first bytes of the (uncompressed) content look like this format. */
  detect(head: Uint8Array): boolean
  /**
   * Reads a plain or compressed file.
   * @throws {DataError} with the file and the line or byte, if the content does not match the format and the options
   */
  read(path: string, options?: O & ReadContext, context?: ReadContext, parts?: Parts): Promise<Dataset>
}
