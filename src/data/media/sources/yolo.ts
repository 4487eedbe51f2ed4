/** Boxes in YOLO's format: a text file for each image, with the class, the centre and the size of one box in each line, from 0 to 1. */
import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { asFileFault, excerpt, faultAt } from '../../files/file-fault.ts'
import { entriesOf, filesFrom } from '../../files/folder-entries.ts'
import { imageFile, isFolder } from '../../files/part-files.ts'
import type { Box } from '../../metrics/box-precision.ts'
import { type Collection, evenSample, type Example } from '../collection.ts'
import { boundsOf } from './coco.ts'
import {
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
  let unlabelled = 0
  const rows = images.map(([set, path]): [SetName | undefined, Example] => {
    const labels = labelFileOf(path)
    if (labels === undefined) unlabelled++
    return [set, { path, frame: wholeImage, boxes: labels === undefined ? [] : boxesIn(labels, form) }]
  })
  if (unlabelled > 0) note(`images without a file of labels count as having no objects, here ${unlabelled}`)
  return { name, input: 'image', target: 'boxes', classes: [...form.names.values()], ...inSets(rows, note) }
}

/** A confidence or key points may follow the box. Otherwise a line with more numbers is a polygon. */
function boxesIn(path: string, { names, hasKeyPoints }: Form): Box[] {
  const seen = new Set([''])
  return linesIn(path).flatMap((line, at) => {
    if (seen.size === seen.add(line).size) return []
    const fault = (what: string, expected: string, fix: string) =>
      faultAt({ area: 'yolo', path, line: at + 1 }, what, expected, excerpt(line), fix)
    const [label, ...fields] = line.split(/\s+/)
    const numbers = fields.map((field) => Number(field.replace(',', '.')))
    const [x, y, width, height] = numbers
    // The third number of a key point says whether it is visible.
    const hasVisibilities = numbers.length % 3 === 1 && numbers.slice(4).every((number, at) => at % 3 < 2 || [0, 1, 2].includes(number))
    const isPolygon = numbers.length > 4 && numbers.length % 2 === 0 && !hasKeyPoints && !hasVisibilities
    const place = boundsOf(isPolygon ? numbers : [x - width / 2, y - height / 2, x + width / 2, y + height / 2])
    if (!place) throw fault('the box cannot be read', 'the class, x, y, width and height', 'correct the line')
    if (Math.max(place.x, place.y, place.width, place.height) > 2)
      throw fault('the box seems to be in pixels', '0 to 1', 'divide by the size of the image')
    if (Number.isNaN(Number(label))) return { class: label, ...place }
    const number = String(Number(label))
    if (names.size > 0 && !names.has(number)) throw fault('the class has no name', `0 to ${names.size - 1}`, 'add it to the names')
    return { class: names.get(number) ?? number, ...place }
  })
}
