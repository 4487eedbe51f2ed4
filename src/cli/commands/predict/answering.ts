import type { ModelTable } from '../../../nn/inference/model-rows.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import type { Explainable } from '../../../estimators/explain/model-outputs.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { ConfigError } from '../../../base/errors.ts'
import { flagOf } from '../../terminal/output.ts'
import type { Answer } from './answers.ts'
import type { ReadingFlags } from './reading-flags.ts'
import type { AnyRows, InputWidth } from './row-blocks.ts'
import type { TextFlags } from './text-flags.ts'

/** The flags that control the predictions. */
export interface Asked extends TextFlags {
  /** The flags that the user typed, as opposed to those that have their default. */
  readonly typed?: readonly string[]
  /** The number of rows that are computed at once. */
  readonly batchSize: number
  /** The number of most likely classes per row. */
  readonly top: number
  /** The class whose probability each row also gets. */
  readonly probabilityOf?: string
  /** Return the raw outputs, even for a classifier. */
  readonly values?: boolean
  /** Side of the images of a pretrained model, in pixels. */
  readonly imageSize?: number
}

/** An open model that predicts the rows of files. */
export interface Predicting extends AsyncDisposable {
  readonly name: string
  /** The columns and the preprocessing that the model was trained with. */
  readonly table: ModelTable
  /** Whether some class is a number with a fraction (default: false). */
  readonly hasFractionalClass?: boolean
  /** False if the model does not list its categories (default: true). */
  readonly knowsWords?: boolean
  /** The positions of the columns of which the model lists only the first categories. */
  readonly partlyListed?: readonly number[]
  readonly input: InputWidth
  /** Set if the model reads files in its own way. Its progress counts rows, and its blocks have the columns of `--keep`. */
  readRows?(file: string, flags: ReadingFlags, context: ReadContext, note: (line: string) => void): AsyncGenerator<AnyRows>
  /**
   * @param rows - Raw rows, texts, or their elements in row-major order
   * @throws {DataError} naming the invalid row
   */
  answer(rows: AnyRows['values'], count: number, signal?: AbortSignal): Promise<readonly Answer[]>
}

/** An open network or estimator, which can also be explained. */
export interface Answering extends Predicting {
  readonly model: Explainable
}

/** @throws {ConfigError} if the user typed one of the flags `names`, which need the `expected` kind of model */
export function refuseFlags({ typed = [] }: Asked, names: readonly string[], model: string, expected: string, got: string): void {
  const name = names.find((each) => typed.includes(each))
  if (name === undefined) return
  const fix = name === 'input' ? 'name a file with the rows instead' : 'leave the flag out'
  throw new ConfigError(faultText(`predict: ${flagOf(name)} does not apply to ${model}`, expected, got, fix))
}
