import { basename, join, relative } from 'node:path'
import { grouped } from '../../base/text/format.ts'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { workAhead } from '../../base/work-ahead.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { requireRoomToStore, RowWriter } from '../disk/row-writer.ts'
import { faultAt, fileFault } from '../files/file-fault.ts'
import { type ImageResize, resizeKind } from '../image-resize.ts'
import { changeDataset, makeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { unlabelled } from '../rows/unlabelled.ts'
import { asPlanes, BrokenFiles, type ColourImage, imageFormats, resizedPixels, storedPixels } from './image-file.ts'
import { type Reader, type ReadOptions, readOptions, textList } from './reader.ts'
import { entriesOf } from '../files/folder-entries.ts'
import { listClasses, setFolders } from './image-folders.ts'

/** Options for reading a folder of images. */
export interface ImagesOptions extends ReadOptions {
  /** Resize all images to this side length or `[height, width]`, in pixels (default: no resizing; all must have the same size). */
  readonly size?: number | readonly [height: number, width: number]
  /**
   * Resize and crop all images for a pretrained model: pass its `table.image`. Transparent pixels are then white.
   */
  readonly resize?: ImageResize | undefined
  /** 3 for red, green and blue, or 1 for grey (default: 3). */
  readonly channels?: 1 | 3
  /** With `keep`, images in a folder `unlabelled` or next to the class folders get the class −1 (default: `drop`, which ignores the latter). */
  readonly unlabelled?: 'drop' | 'keep'
  /** Images to leave out, by their paths within the folder. */
  readonly skipFiles?: readonly string[]
  /** Whether to ignore the EXIF orientation, and the lower half of 16 bits (default: false). */
  readonly lenient?: boolean
}

/** Number of images that are decoded concurrently, each on a thread of the decoder. */
const atOnce = 8

const isSide = (value: unknown): boolean => kinds.count.fits(value)
const size: Kind = {
  expected: 'a side length in pixels, or [height, width]',
  fits: (value) => isSide(value) || (Array.isArray(value) && value.length === 2 && value.every(isSide)),
}

/**
 * Reads images as uint8 with shape `[rows, channels, height, width]`, or as float32 if they have 16 bits. Photos are turned upright. Without
 * `resize`, the pixels equal those of Pillow and torchvision: transparency and colour profiles are ignored. The folder of an image is its class. If the class
 * folders are inside `train` and `test` (or `val`), the latter provides the test rows.
 */
export const images: Reader<ImagesOptions> = {
  id: 'images',
  title: 'a folder of PNG, JPEG, WebP, TIFF or GIF images, with one subfolder per class',
  extensions: [],
  options: {
    ...readOptions,
    size,
    resize: resizeKind,
    channels: { expected: '1 or 3', fits: (value) => value === 1 || value === 3 },
    unlabelled: oneOf('drop', 'keep'),
    skipFiles: textList,
    lenient: kinds.flag,
  },
  detect: () => false,
  read: readImages,
}

async function readImages(path: string, options: ImagesOptions = {}, context: ReadContext = {}): Promise<Dataset> {
  if (options.resize && (options.size !== undefined || options.channels === 1))
    throw new ConfigError('images: resize sets the size and the channels — expected neither size nor channels with it (leave them out)')
  const broken = new BrokenFiles()
  const skipped = new Set(options.skipFiles?.map((name) => join(path, name)))
  const dataset = await readSplits(path, options, { ...context, broken, skipped })
  if (broken.note === undefined) return dataset
  // Workers find their rows by counting files, so the source must name those that gave no row.
  const skipFiles = [...skipped, ...broken.files].map((file) => relative(path, file))
  return changeDataset(dataset, {
    assumed: [...(dataset.assumed ?? []), { kind: 'rows', text: broken.note }],
    source: { kind: 'file', path, reader: 'images', options: { skipFiles } },
  })
}

interface Reading extends ReadContext {
  readonly broken: BrokenFiles
  readonly skipped: ReadonlySet<string>
}

async function readSplits(path: string, options: ImagesOptions, context: Reading): Promise<Dataset> {
  const [train, test] = setFolders(path)
  if (test === undefined) return readClasses(path, options, context)
  const dataset = await readClasses(train, options, context, [path])
  const [channels, height, width] = dataset.features.shape.slice(1) as [1 | 3, number, number]
  const { rows: _, skipRows: __, unlabelled: ___, ...others } = options
  const own = { ...others, channels, size: [height, width] as const, ...(dataset.classes && { classes: dataset.classes }) }
  return changeDataset(dataset, { name: options.name ?? basename(path), test: await readClasses(test, own, context) })
}

/** @param above - Other folders that may contain unlabelled images */
async function readClasses(path: string, options: ImagesOptions, context: Reading, above: readonly string[] = []): Promise<Dataset> {
  const { classes, labelled, others, notes } = listClasses(path, options, above)
  const all = [...labelled, ...others.map((file) => ({ file, label: unlabelled }))]
  const some = all.filter(({ file }) => !context.skipped.has(file)).slice(options.skipRows)
  if (some.length === 0) {
    const expected = `${imageFormats} files, in a folder for each class`
    const entries = entriesOf(path)
    const file = entries.find((entry) => entry.isFile() && !entry.name.startsWith('_'))?.name
    const mend = file === undefined ? 'check the path and skipRows' : `to read a table, name its file: ${join(path, file)}`
    throw faultAt({ area: 'images', path }, 'there are no images', expected, `${entries.length} other entries`, mend)
  }
  const features = await decodeAll(
    some.map(({ file }) => file),
    options,
    context,
  )
  const broken = new Set(context.broken.files)
  const read = some.filter(({ file }) => !broken.has(file)).slice(0, options.rows)
  const target = labelled.length > 0 ? Int32Array.from(read, ({ label }) => label) : undefined
  return makeDataset({
    name: options.name ?? basename(path),
    features,
    target: target && { dtype: 'int32', shape: [read.length], values: target },
    classes: target && classes,
    normalize: options.normalize ?? { scale: 1 / 255, shift: 0 },
    assumed: notes.length === 0 ? undefined : notes.map((text) => ({ kind: 'rows', text })),
  })
}

/** Yields the first `rows` images that can be read, in the order of the files. */
async function* decoded(
  files: readonly string[],
  { size: asked, resize, lenient, rows = files.length }: ImagesOptions,
  { signal, broken }: Reading,
): AsyncGenerator<ColourImage & { readonly file: string }> {
  const decode = (file: string): Promise<ColourImage> =>
    resize ? resizedPixels(file, resize) : storedPixels(file, typeof asked === 'number' ? [asked, asked] : asked, lenient)
  let left = rows
  for (const [file, decoding] of workAhead(files, Math.min(atOnce, rows), decode)) {
    throwIfAborted(signal, 'data: reading images')
    const image = await broken.skip(file, decoding)
    if (!image) continue
    yield { ...image, file }
    if (--left === 0) return
  }
}

/** Decodes the images, each as consecutive channel planes. @throws {DataError} if all are broken */
async function decodeAll(files: readonly string[], options: ImagesOptions, context: Reading): Promise<Tensor<'uint8' | 'float32'>> {
  const { resize, channels = 3, rows = files.length } = options
  const total = Math.min(rows, files.length)
  const all = decoded(files, options, context)
  let next = await all.next()
  if (next.done) throw context.broken.error
  const { height, width } = next.value
  const dtype = next.value.exact ? 'float32' : 'uint8'
  const values = new (dtype === 'uint8' ? Uint8Array : Float32Array)(channels * height * width)
  requireRoomToStore(total, values.byteLength, `${grouped(total)} images of ${channels} × ${height} × ${width}`)
  const writer = new RowWriter(dtype, total * values.length)
  for (let done = 1; !next.done; next = await all.next(), done++) {
    const image = next.value
    if (image.height !== height || image.width !== width) {
      throw fileFault({
        area: 'images',
        path: image.file,
        what: 'the images have different sizes',
        expected: `${height} × ${width}, like the first image`,
        got: `${image.height} × ${image.width}`,
        mend: `use tutti run with --model media-cnn, or in a script, resize all of them with size: [${height}, ${width}]`,
      })
    }
    if (image.exact && dtype === 'uint8')
      throw faultAt(
        { area: 'images', path: image.file },
        'the images have different depths',
        '8 bits, like the first image',
        '16 bits',
        'save them alike, or use tutti run with --model media-cnn',
      )
    writer.append(resize ? image.data : asPlanes(image.exact ?? image.data, channels, values))
    context.onProgress?.({ phase: 'read', name: 'images', done, total, unit: 'rows' })
  }
  return writer.finish([channels, height, width])
}
