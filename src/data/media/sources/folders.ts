/** Collections whose labels follow from their folders: one folder for each class, or `images` beside `masks`. */
import { basename, dirname, join } from 'node:path'
import { ConfigError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { imageFile } from '../../files/part-files.ts'
import { type Collection, fileNouns, type InputName, inputNameOf } from '../collection.ts'
import { listedSets } from './image-sets.ts'
import {
  accountForStrays,
  inSets,
  partsOfPath,
  type ReadSource,
  type SetName,
  setOfFile,
  setOfFolder,
  type SourceOptions,
  withoutEnding,
} from './source.ts'

const imageFolder = /^(?:(\w+)[_-])?(?:(?:jpeg)?images?|imgs?|img_dir|photos)$/i
/** If a collection has several of these, the first one has the classes of the pixels. */
const maskFolders = ['masks?|segmentationclass', 'labels?|gt|ground_?truths?|segmentations?', 'annot(?:ations?)?|ann_dir'].map(
  (names) => new RegExp(`^(\\w+?(?=[_-])|train|val|test)??[_-]?(?:${names})$`, 'i'),
)
const roleInName = /[_-](image|img|sat|mask|label|gt|seg|segmentation|annotation|l)$|^(image|img|mask|label)[_-]/gi

/** The images in folders of one role, by their paths without that role: `train_masks/7_mask.png` becomes `train/7`. */
function byKey(images: readonly string[], role: RegExp): [key: string, file: string][] {
  return images.flatMap((file): [string, string][] => {
    const folders = partsOfPath(dirname(file))
    if (!folders.some((name) => role.test(name))) return []
    return [[join(...folders.map((name) => name.replace(role, '$1')), withoutEnding(basename(file)).replace(roleInName, '')), file]]
  })
}

const isDirectlyInSet = (file: string): boolean => setOfFolder(basename(dirname(file))) !== undefined

/** @param files - Relative to the folder */
export function findMaskFolders(folder: string, files: readonly string[], { note }: SourceOptions): ReadSource | undefined {
  const all = files.filter((file) => imageFile.test(file))
  const named = byKey(all, imageFolder)
  const beside = masksBesideImages(all)
  if (beside) return async () => pairedFiles(folder, files, beside, note)
  // Otherwise the images may be directly in `train`, beside `train_masks`.
  const images = named.length > 0 ? named : byKey(all.filter(isDirectlyInSet), /^(.*)$/)
  if (images.length === 0) return undefined
  const masks = maskFolders
    .map((role) => new Map(byKey(all, role)))
    .find((found) => images.some(([key, file]) => (found.get(key) ?? file) !== file))
  if (!masks) {
    const [stray] = byKey(all, /^()masks$/i)
    if (!stray) return undefined
    const [what, got] = [`data: no mask in ${basename(folder)} has the name of an image`, `${images[0][1]} and ${stray[1]}`]
    return () => Promise.reject(new ConfigError(faultText(what, 'equal names', got, 'pair them in a table, or set the task to classes')))
  }
  return async () => pairedFiles(folder, files, { images, masks }, note)
}

interface Pairs {
  readonly images: readonly (readonly [key: string, file: string])[]
  readonly masks: ReadonlyMap<string, string>
}

/** Roboflow writes `7_mask.png` beside `7.jpg`. */
function masksBesideImages(all: readonly string[]): Pairs | undefined {
  const { images = [], masks = [] } = Object.groupBy(all, (file) => (file.endsWith('_mask.png') ? 'masks' : 'images'))
  const pairs = {
    images: images.map((file) => [withoutEnding(file), file] as const),
    masks: new Map(masks.map((file) => [file.slice(0, -'_mask.png'.length), file])),
  }
  return 2 * pairs.images.filter(([key]) => pairs.masks.has(key)).length > images.length ? pairs : undefined
}

function pairedFiles(folder: string, files: readonly string[], { images, masks }: Pairs, note: SourceOptions['note']): Collection {
  const [paired, single] = [true, false].map((hasMask) => images.filter(([key]) => masks.has(key) === hasMask))
  note(`each image has its mask, as ${paired[0][1]} has ${masks.get(paired[0][0])}`)
  if (single.length > 0) note(`images without a mask, such as ${single[0][1]}, are left out, here ${single.length}`)
  const strays = [...new Set(masks.keys()).difference(new Set(images.map(([key]) => key)))]
  accountForStrays(
    strays.map((key) => masks.get(key)!),
    single.map(([, file]) => file),
    images.length,
    note,
  )
  const setOf = listedSets(folder, files, 'Segmentation', note)
  const rows = paired.map(
    ([key, file]) => [setOf(file) ?? setOfFile(key), { path: join(folder, file), mask: { path: join(folder, masks.get(key)!) } }] as const,
  )
  return { name: basename(folder), input: 'image', target: 'mask', ...inSets(rows, note) }
}

/** The kind of most files. Undefined if most are no recordings, images or clips. */
export function mostCommonInput(files: readonly string[]): InputName | undefined {
  const counts = new Map<InputName | undefined, number>()
  for (const kind of files.filter((file) => !file.includes('ImageSets')).map(inputNameOf))
    counts.set(kind, (counts.get(kind) ?? 0) + (kind ? 1 : 1 / 4))
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0]
}

/** The set of a file, and its other folders. A single folder is a class, because there are also recordings of trains. */
function placeOf(file: string): { set: SetName | undefined; names: string[] } {
  const names = partsOfPath(file).slice(0, -1)
  const at = names.slice(0, -1).findIndex(setOfFolder)
  return at < 0 ? { set: undefined, names } : { set: setOfFolder(names[at]), names: names.toSpliced(at, 1) }
}

/** The class of a file is its first folder that is neither a set nor common to all files. */
export function classFolders(folder: string, files: readonly string[], input: InputName, { note, task, known }: SourceOptions): ReadSource {
  return async () => {
    const own = files.filter((file) => inputNameOf(file) === input)
    const places = own.map(placeOf)
    const paths = places.map(({ names }) => names)
    const inFolders = paths.filter((names) => names.length > 0)
    // A trained model may also be scored on one class.
    const areTogether = !known && inFolders.every((names) => names.join() === inFolders[0].join())
    const what = `data: the ${fileNouns[input]}s in ${basename(folder)} have no labels`
    const noLabels = () =>
      new ConfigError(faultText(what, 'one subfolder per class', 'none', 'or name a table with their paths and labels'))
    if (areTogether || inFolders.length === 0) throw noLabels()
    let depth = 0
    while (inFolders.every((names) => names.length > depth + 1 && names[depth] === inFolders[0][depth])) depth++
    if (inFolders.every((names) => setOfFolder(names[depth]))) throw noLabels()
    const rows = own.flatMap((file, at) =>
      paths[at].length > 0 ? [[places[at].set, { path: join(folder, file), label: paths[at][depth].normalize('NFC') }] as const] : [],
    )
    if (rows.length < own.length) note(`files outside the folders of the classes are left out, here ${own.length - rows.length}`)
    const others = files.filter((file) => inputNameOf(file) !== input && file !== basename(file))
    if (others.length > 0)
      note(`files without the ending of ${fileNouns[input]}s are left out, here ${others.length}, such as ${others[0]}`)
    return { name: basename(folder), input, target: task === 'text' ? task : 'classes', ...inSets(rows, note) }
  }
}
