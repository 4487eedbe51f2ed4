/** A target kind turns a label into an array of a fixed shape, and the output of a network back into a label. */
import type { FoundBox } from '../../metrics/box-precision.ts'
import type { TaskWorkers } from '../../splits/task.ts'
import type { Collection, Example, TargetName } from '../collection.ts'
import type { Extent, MediaInput } from '../inputs/input-kind.ts'

/** The facts that the labels of a collection give. */
export interface Labels {
  readonly kind: TargetName
  /** The names of the classes. For transcripts, these are the letters. */
  readonly classes: readonly string[]
  /** For masks: the pixel value of each class, and the value of pixels without a label. */
  readonly values?: readonly number[]
  readonly ignored?: number
  /** For masks: whether a pixel with another value belongs to the nearest class (default: false). */
  readonly isBlurred?: boolean
  /** For masks: whether each value above 0 is an object of the one class (default: false). */
  readonly numbersObjects?: boolean
  /** For transcripts: the most letters of one row. */
  readonly length?: number
  /** For transcripts with few words: those of the training rows. The model writes no others. */
  readonly words?: readonly string[]
}

export interface MediaTarget extends Labels {
  /** The shape of the network's output for one row. */
  readonly output: readonly number[]
}

/** How a saved model reads files, and what its output means. Without `target`, it gives classes or values as any other model. */
export interface Media {
  readonly input: MediaInput
  readonly target?: MediaTarget
  /** The columns of the table that the model has learned from. */
  readonly column?: string
  readonly targetColumn?: string
  /** The name of that collection and its number of files, with those that were held out. */
  readonly source?: { readonly name: string; readonly files: number }
}

/** The class of each pixel of an image. `runs` has pairs of a position in `classes` and a number of pixels, line by line from the top. */
export interface Mask {
  readonly width: number
  readonly height: number
  readonly classes: readonly string[]
  readonly runs: readonly number[]
}

/** The prediction for one file. It has one of these fields. */
export interface Finding {
  readonly text?: string
  readonly mask?: Mask
  readonly boxes?: readonly FoundBox[]
}

export interface Survey {
  readonly workers: TaskWorkers
  readonly signal?: AbortSignal | undefined
  readonly note: (text: string) => void
}

export interface TargetKind {
  /** Looks at the labels of all rows. @throws {DataError} if there is nothing to learn */
  survey(collection: Collection, context: Survey): Labels | Promise<Labels>
  /** The output that a network needs for one row. The network chooses the dimensions that have names. */
  outputOf(labels: Labels): readonly (number | string)[]
  typeOf(target: MediaTarget): { readonly dtype: 'int32' | 'float32'; readonly shape: readonly number[] }
  encode(example: Example, target: MediaTarget, extent: Extent): ArrayLike<number> | Promise<ArrayLike<number>>
  /** @param outputs - One for each part of the file @param minScore - The lowest score of a box */
  decode?(outputs: readonly Float32Array[], target: MediaTarget, extent: Extent, minScore?: number): Finding
}
