/** A collection lists recordings, images or clips with their labels. Every source becomes one: folders, a table of paths, COCO or YOLO. */
import type { Box } from '../metrics/box-precision.ts'
import { imageFile } from '../files/part-files.ts'
import type { MediaFile } from './media-file.ts'

/** A text that ends in `.com.au` is no recording. */
const endings = {
  audio: /\.(wav|wave|mp3|flac|og[ga]|opus|m4a|aac|aiff?|(?<!\.[a-z]{2,3}\.)au|sph|wma|amr)$/i,
  image: imageFile,
  video: /\.(mp4|m4v|mov|avi|mkv|webm|mpe?g|m2?ts|wmv|ogv|flv|3gp)$/i,
} as const

export type InputName = keyof typeof endings
export type TargetName = 'classes' | 'values' | 'text' | 'mask' | 'boxes'

/** The word for one file of each kind. */
export const fileNouns: Readonly<Record<InputName, string>> = { audio: 'recording', image: 'image', video: 'clip' }

/** The kind of input that the name of a file shows. */
export const inputNameOf = (path: string): InputName | undefined =>
  (Object.keys(endings) as InputName[]).find((name) => endings[name].test(path))

/** One row of a collection. It has the label that the target of the collection needs. */
export interface Example extends MediaFile {
  /** The class, the value or the transcript. */
  readonly label?: string
  readonly mask?: MediaFile
  readonly boxes?: readonly Box[]
  /** The size of the image in the units of `boxes` (default: its pixels). With `isUpright`, the boxes never lie on their side. */
  readonly frame?: { readonly width: number; readonly height: number; readonly isUpright?: boolean }
  /** Whether the boxes belong to the stored pixels, whatever the frame suggests. */
  readonly isStored?: boolean
  /** The cell of the column by which the rows are held out. */
  readonly group?: string
  /** For a table: its other cells by their columns, in which the split looks for persons and times. */
  readonly cells?: Readonly<Record<string, string>>
}

export interface Collection {
  readonly name: string
  readonly input: InputName
  readonly target: TargetName
  /** For a table: the columns of the files and of the labels. */
  readonly column?: string
  readonly targetColumn?: string
  /** The classes, if the source gives them an order. */
  readonly classes?: readonly string[]
  /** For masks: what the user has said about their values, and the names of the unlabelled ones. */
  readonly masks?: 'classes' | 'objects'
  readonly unlabelled?: readonly string[]
  /** Whether a file that cannot be read is left out with a note (default: it is an error). */
  readonly skipsBroken?: boolean
  readonly examples: readonly Example[]
  /** The test rows, if the source has any. */
  readonly test?: readonly Example[]
}

export const isCollection = (value: unknown): value is Collection =>
  typeof value === 'object' && value !== null && 'examples' in value && 'input' in value

/** The training rows, and then the test rows. */
export const allExamples = ({ examples, test = [] }: Collection): Example[] => [...examples, ...test]

/** At most `count` items, at even distances. */
export function evenSample<Item>(items: readonly Item[], count: number): Item[] {
  const length = Math.min(count, items.length)
  return Array.from({ length }, (_, at) => items[Math.floor(((at + 0.5) * items.length) / length)])
}

/** Consecutive groups of at most `size` items. */
export function inGroups<Item>(items: readonly Item[], size: number): Item[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) => items.slice(at * size, (at + 1) * size))
}
