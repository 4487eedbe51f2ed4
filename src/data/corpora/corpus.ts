import { ConfigError } from '../../base/errors.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import type { Dataset, RowOrder } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'

/** Options of the text, rating and graph datasets, as plain data. Each dataset accepts some of them. */
export interface CorpusOptions {
  /** `ptb`: use only this many tokens from the start of the training text. */
  readonly tokens?: number
  /** `ptb`, `tinyshakespeare`: number of tokens in a row (default: 35 and 64). */
  readonly window?: number
  /** `ptb`: number of streams, which is the batch size (default: 20). `tinyshakespeare`: windows per draw (default: 32). */
  readonly streams?: number
  /** `imdb`, `r8`, `r8-counts`, `ohsumed-counts`: size of the vocabulary (default: 10000). */
  readonly vocabulary?: number
  /** `imdb`, `r8`: number of tokens in a row (default: 128). `multi30k`: maximum number of words in a sentence (default: 40). */
  readonly length?: number
  /** `tinyshakespeare`, `cora-drawn`, `quest`: seed of the random samples (default: 1). */
  readonly seed?: number
  /** `tinyshakespeare`: number of windows to sample. `quest`: number of baskets. The other datasets are truncated after they are read. */
  readonly rows?: number
}

/** The training rows and the test rows of a dataset. */
export interface CorpusParts {
  readonly train: Dataset
  readonly test: Dataset
}

/** A dataset that needs its own reading code, for example because it has several files. */
export interface Corpus {
  /** Names of the options that the dataset accepts. */
  readonly options: readonly (keyof CorpusOptions)[]
  /**
   * @param name - Name of the dataset
   * @param paths - The files of the registry entry, in the order of the entry
   */
  read(name: string, paths: readonly string[], options: CorpusOptions, context: ReadContext): Promise<CorpusParts>
}

/** Returns `value`. @throws {ConfigError} unless it is an integer of at least `least` */
export function wholeOption(name: string, option: keyof CorpusOptions, value: number, least: number): number {
  if (Number.isInteger(value) && value >= least) return value
  throw new ConfigError(faultText(`${name}: ${option} cannot be ${value}`, `an integer of at least ${least}`, value, `omit ${option}`))
}

/**
 * Rows for a language model, whose target is the next token.
 * @param tokensOf - Returns the tokens of a row and the one after them. A shorter row is padded, with the target −1.
 */
export function nextTokenRows(
  name: string,
  shape: readonly [rows: number, width: number],
  tokensOf: (row: number) => Int32Array,
  vocabulary: readonly string[],
  order: RowOrder,
): Dataset {
  const [rows, width] = shape
  const [features, targets] = [new Int32Array(rows * width), new Int32Array(rows * width).fill(-1)]
  for (let row = 0; row < rows; row++) {
    const tokens = tokensOf(row)
    features.set(tokens.subarray(0, -1), row * width)
    targets.set(tokens.subarray(1), row * width)
  }
  const tensorOf = (values: I32) => ({ dtype: 'int32', shape, values }) as const
  return makeDataset({ name, features: tensorOf(features), target: tensorOf(targets), classes: vocabulary, vocabulary, order })
}
