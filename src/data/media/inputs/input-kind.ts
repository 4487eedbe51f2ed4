/** An input kind turns a file into an array of a fixed shape. A saved model has its {@link MediaInput}. */
import type { ImageResize } from '../../image-resize.ts'
import type { Collection } from '../collection.ts'
import type { LevelRange } from '../../readers/scientific-tiff.ts'
import type { RequestBudget } from '../../request-budget.ts'
import type { MediaFile } from '../media-file.ts'

export interface AudioInput {
  readonly kind: 'audio'
  /** Samples per second. */
  readonly rate: number
  /** The model has not learned from recordings with a lower rate. They lack its upper bands, so it refuses them. */
  readonly leastRate?: number
  /** The number of mel bands. Without it, the model takes the samples. */
  readonly bands?: number
  /** The number of frames, or of samples. */
  readonly length: number
}

export interface ImageInput {
  readonly kind: 'image'
  readonly channels: 1 | 3
  /** Images are stretched to this size, so that masks and boxes keep their relative places. */
  readonly size: ImageResize['size']
  /** The training images have 16 bits per channel, but use only this many. */
  readonly usedBits?: number
  /** The range of the training images, if they have floats, or signed or wide integers. */
  readonly range?: LevelRange
  /** The model also reads a band such as infrared, which had this range in the training images. It follows the channels. */
  readonly furtherBand?: LevelRange
  /** For a pretrained classifier: its own way to resize and crop. */
  readonly resize?: ImageResize
}

export interface VideoInput {
  readonly kind: 'video'
  readonly frames: number
  readonly size: readonly [height: number, width: number]
}

export type MediaInput = AudioInput | ImageInput | VideoInput

/** The size of a photo as a viewer shows it, and the EXIF orientation of its stored pixels. */
export interface Extent {
  readonly width: number
  readonly height: number
  readonly orientation: number
}

export interface Decoded {
  /** The rows for the model. Bytes stand for 0 to 1. Only `cut` gives several rows, or none. */
  readonly parts: readonly (Uint8Array | Float32Array)[]
  readonly extent?: Extent
  readonly isSilent?: () => boolean
}

/** How a long recording fits the model: only its `loudest` part counts, it stays `whole` but faster, or it is `cut` at pauses. */
export type Fitting = 'loudest' | 'whole' | 'cut'

export interface InputKind<Input extends MediaInput> {
  /** Chooses the input of a new network from some of the files. @param detail - The longer side of images in pixels, or the sample rate */
  choose(collection: Collection, detail: number | undefined): Promise<Input>
  /** The input for a given network. Undefined if this shape is not one of `shapes`. */
  forShape(shape: readonly number[]): Input | undefined
  readonly shapes: string
  /** Adapts the input to the range of the values in some of the files, for a network that has not learned from files yet. */
  calibrate?(input: Input, collection: Collection): Promise<Input>
  typeOf(input: Input): { readonly dtype: 'uint8' | 'float32'; readonly shape: readonly number[] }
  /** The result throws a `DataError` if the file is damaged. */
  decoder(input: Input, fitting: Fitting, budget?: RequestBudget): (file: MediaFile) => Promise<Decoded>
}
