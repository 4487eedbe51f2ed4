/** Boxes in YOLO's format: a text file for each image, with the class, the centre and the size of one box in each line, from 0 to 1. */
import { existsSync } from 'node:fs'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { asFileFault, excerpt, faultAt } from '../../files/file-fault.ts'
import { entriesOf, filesFrom } from '../../files/folder-entries.ts'
import { imageFile, isFolder } from '../../files/part-files.ts'
import type { Box } from '../../metrics/box-precision.ts'
import { imageFormats } from '../../readers/image-file.ts'
import { type Collection, evenSample, type Example } from '../collection.ts'
import { boundsOf } from './coco.ts'
import {
  accountForStrays,
  inSets,
  isFile,
  linesIn,
  partsOfPath,
  pathRule,
  type ReadSource,
  type SetName,
  setOfFile,
  type SourceOptions,
  textIn,
  withoutEnding,
} from './source.ts'

export const yamlFile = /\.ya?ml$/i
const namesFile = /^(classes\.txt|.*\.names|.*\.labels)$/i

type Names = ReadonlyMap<string, string>

/** The facts that the lines of labels do not show. */
interface Form {
  readonly names: Names
  readonly hasKeyPoints?: boolean
}

type Images = readonly (readonly [SetName | undefined, string])[]

/** The labels are in a folder `labels` in the place of the last `images`, or beside the image. */
function labelFileOf(image: string): string | undefined {
  const beside = `${withoutEnding(image)}.txt`
  return [beside.replace(/^(.*[\\/])(?:jpeg)?images(?=[\\/])/i, '$1labels'), beside].find(isFile)
}

export function findYoloFolder(folder: string, files: readonly string[], options: SourceOptions): ReadSource | undefined {
  const images = files.filter((file) => imageFile.test(file))
  const labels = evenSample(images, 200).flatMap((image) => labelFileOf(join(folder, image)) ?? [])
  // Text files beside images may also be captions.
  if (!labels.some((file) => linesIn(file).some((line) => /^\S+(\s+[-\d.,e]+){4,}$/.test(line)))) return undefined
  return async () => {
    const settings = files.find((file) => file === basename(file) && yamlFile.test(file) && /^train\s*:/m.test(textIn(join(folder, file))))
    if (settings !== undefined) return await readYoloSettings(join(folder, settings), options)
    const form = await formNear([dirname(labels[0]), folder, dirname(folder), dirname(dirname(folder))])
    return collectionOf(
      basename(folder),
      images.map((image) => [setOfFile(image), join(folder, image)]),
      form,
      options,
    )
  }
}

/** Reads the sets that a file such as `data.yaml` names. */
export async function readYoloSettings(path: string, options: SourceOptions): Promise<Collection> {
  const settings = await settingsIn(path)
  const folder = dirname(resolve(path))
  const roots = [resolve(folder, String(settings['path'] ?? '')), folder]
  const images = Object.entries({ train: 'train', val: 'validation', test: 'test' } as const).flatMap(([key, set]) => {
    const entries = [settings[key] ?? []].flat().filter(Boolean).map(String)
    const found = entries.flatMap((entry) => imagesOf(entry, roots))
    if (found.length === 0 && set === 'train')
      throw faultAt({ area: 'yolo', path }, 'there are no images', 'their folder under train', excerpt(entries.join()), 'correct the path')
    if (found.length === 0 && entries.length > 0) options.note(`${basename(path)}: the images under ${key} are not there`)
    return found.map((image) => [set, image] as const)
  })
  // Small datasets often give their training images for validation, too.
  const trained = new Set(images.flatMap(([set, image]) => (set === 'train' ? image : [])))
  const distinct = images.filter(([set, image]) => set === 'train' || !trained.has(image))
  return collectionOf(basename(folder), distinct, formOf(settings), options)
}

/** These paths often come from another machine, so ever shorter ends of them are tried. An entry is a folder, or a list of images. */
function imagesOf(entry: string, roots: readonly string[]): readonly string[] {
  const parts = partsOfPath(entry)
  const ends = parts.map((_, skipped) => parts.slice(skipped).join('/'))
  // Roboflow writes ../train/images for a folder beside the file.
  const inOrder = parts[0] === '..' ? [...ends.slice(1, 2), ...ends] : ends
  const found = inOrder.flatMap((end) => roots.map((root) => resolve(root, end))).find((path) => existsSync(path))
  if (found === undefined) return []
  if (isFolder(found)) return filesFrom(found).filter((file) => imageFile.test(file))
  const listed = linesIn(found).filter(Boolean)
  return listed.map(pathRule(found, listed))
}

async function settingsIn(path: string): Promise<Readonly<Record<string, unknown>>> {
  const { load } = await import('js-yaml')
  try {
    return Object(load(textIn(path))) as Record<string, unknown>
  } catch (error) {
    throw asFileFault(error, { area: 'yolo', path }, 'the file cannot be read', 'YAML', 'correct it')
  }
}

const namesOf = (list: unknown): Names =>
  new Map(typeof list === 'object' && list ? Object.entries(list).map(([number, name]) => [number, String(name)]) : [])

const formOf = ({ names, kpt_shape: points }: Readonly<Record<string, unknown>>): Form => ({
  names: namesOf(names),
  hasKeyPoints: !!points,
})

async function formNear(folders: readonly string[]): Promise<Form> {
  for (const folder of folders) {
    const files = entriesOf(folder).flatMap((entry) => (entry.isDirectory() ? [] : join(folder, entry.name)))
    const settings = files.find((file) => yamlFile.test(file) && /^names\s*:/m.test(textIn(file)))
    if (settings !== undefined) return formOf(await settingsIn(settings))
    const list = files.find((file) => namesFile.test(basename(file)))
    if (list !== undefined) return { names: namesOf(linesIn(list).filter(Boolean)) }
  }
  return { names: new Map() }
}

const wholeImage = { width: 1, height: 1 }

function collectionOf(name: string, images: Images, form: Form, { note }: SourceOptions): Collection {
  const labelFiles = images.map(([, path]) => labelFileOf(path))
  const folders = new Map(images.flatMap(([, path], at) => (labelFiles[at] ? [[dirname(path), dirname(labelFiles[at])] as const] : [])))
  const strays = [...folders].flatMap(([ofImages, ofLabels]) => labelsWithoutImage(ofImages, ofLabels))
  const bare = images.flatMap(([, path], at) => (labelFiles[at] ? [] : path))
  accountForStrays(strays, bare, images.length, note)
  if (bare.length > 0) note(`images without a file of labels count as having no objects, here ${bare.length}`)
  const lines = labelFiles.map((file) => (file === undefined ? [] : labelLines(file)))
  const long = lines.flat().filter(isLong)
  const hasKeyPoints = form.hasKeyPoints || areKeyPoints(long)
  if (long.length > 0 && !form.hasKeyPoints)
    note(
      `lines of labels with more than six fields are ${hasKeyPoints ? 'boxes with key points' : 'polygons (for key points, set kpt_shape)'}`,
    )
  const rows = images.map(([set, path], at): [SetName | undefined, Example] => {
    return [set, { path, frame: wholeImage, boxes: lines[at].map((line) => boxOf(line, { ...form, hasKeyPoints })) }]
  })
  return { name, input: 'image', target: 'boxes', classes: [...form.names.values()], ...inSets(rows, note) }
}

/** Ultralytics reads these images, but sharp does not. */
const otherImage = /\.(hei[cf]|jp2|dng|pfm)$/i

/** @throws {DataError} if the image of some labels is there, but in a format that cannot be read */
function labelsWithoutImage(ofImages: string, ofLabels: string): string[] {
  const namesIn = (folder: string): string[] => entriesOf(folder).map(({ name }) => name)
  const beside = namesIn(ofImages)
  const readable = new Set(beside.filter((name) => imageFile.test(name)).map(withoutEnding))
  const strays = namesIn(ofLabels).filter((name) => name.endsWith('.txt') && !namesFile.test(name) && !readable.has(withoutEnding(name)))
  const stems = new Set(strays.map(withoutEnding))
  const other = beside.find((name) => otherImage.test(name) && stems.has(withoutEnding(name)))
  if (other === undefined) return strays.map((name) => join(ofLabels, name))
  throw faultAt({ area: 'yolo', path: join(ofImages, other) }, 'the image cannot be read', imageFormats, extname(other), 'save it as JPEG')
}

/** One object: its class, and the numbers after it. */
interface LabelLine {
  readonly path: string
  readonly line: number
  readonly text: string
  readonly label: string
  readonly numbers: readonly number[]
}

/** Leaves out empty and repeated lines. */
function labelLines(path: string): LabelLine[] {
  const seen = new Set([''])
  return linesIn(path).flatMap((text, at) => {
    if (seen.size === seen.add(text).size) return []
    const [label, ...fields] = text.split(/\s+/)
    return { path, line: at + 1, text, label, numbers: fields.map((field) => Number(field.replace(',', '.'))) }
  })
}

/** A short line is a box, perhaps with a confidence. */
const isLong = ({ numbers }: LabelLine): boolean => numbers.length > 5

/** Every third number of key points is a visibility of 0, 1 or 2. A few polygons that touch the edge could look like that, but without a 2. */
function areKeyPoints(lines: readonly LabelLine[]): boolean {
  const visibilities = lines.flatMap(({ numbers }) => numbers.slice(4).filter((_, at) => at % 3 === 2))
  const areAlike = lines.every(({ numbers }) => numbers.length === lines[0].numbers.length && numbers.length % 3 !== 0)
  return areAlike && visibilities.every((number) => [0, 1, 2].includes(number)) && (visibilities.includes(2) || lines.length >= 10)
}

/** A confidence may follow a box, its key points or a polygon. */
function boxOf(object: LabelLine, { names, hasKeyPoints }: Form): Box {
  const { path, line, text, label, numbers } = object
  const fault = (what: string, expected: string, fix: string) => faultAt({ area: 'yolo', path, line }, what, expected, excerpt(text), fix)
  const [x, y, width, height] = numbers
  const corners = numbers.slice(0, numbers.length - (numbers.length % 2))
  const place = boundsOf(isLong(object) && !hasKeyPoints ? corners : [x - width / 2, y - height / 2, x + width / 2, y + height / 2])
  if (!place) throw fault('the box cannot be read', 'the class, x, y, width and height', 'correct the line')
  if (Math.max(place.x, place.y, place.width, place.height) > 2)
    throw fault('the box seems to be in pixels', '0 to 1', 'divide by the size of the image')
  if (Number.isNaN(Number(label))) return { class: label, ...place }
  const number = String(Number(label))
  if (names.size > 0 && !names.has(number)) throw fault('the class has no name', `0 to ${names.size - 1}`, 'add it to the names')
  return { class: names.get(number) ?? number, ...place }
}
