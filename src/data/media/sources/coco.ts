/** Boxes in the JSON format of COCO. */
import { basename, join } from 'node:path'
import { parseRows } from '../../../base/files/parse-json.ts'
import { kinds, shown } from '../../../base/option-checks.ts'
import { readAll } from '../../files/byte-stream.ts'
import { asFileFault, faultAt } from '../../files/file-fault.ts'
import { markedEncoding } from '../../files/text-bytes.ts'
import { mostTextBytes } from '../../files/whole-limit.ts'
import type { Box } from '../../metrics/box-precision.ts'
import type { Collection, Example } from '../collection.ts'
import { accountForStrays, headOf, isFile, joinLists, pathRule, type ReadSource, type SourceOptions } from './source.ts'

type Fields = Readonly<Record<string, unknown>>

/** Whether the start of a file is that of one object with COCO's lists. In JSON Lines, another object would follow on the next line. */
export const looksLikeCoco = (head: string): boolean =>
  /^\s*\{/.test(head) &&
  /"(images|annotations|categories)"\s*:\s*\[\s*\{/.test(head) &&
  /"(file_name|bbox|supercategory)"/.test(head) &&
  !/\}[ \r]*\n\s*\{/.test(head)

export const isCoco = async (path: string): Promise<boolean> => isFile(path) && looksLikeCoco(await headOf(path))

/** Each list has its set in its path, as `train/_annotations.coco.json` and `instances_val2017.json` have. */
export async function findCocoFolders(folder: string, files: readonly string[], { note }: SourceOptions): Promise<ReadSource | undefined> {
  const lists: string[] = []
  const candidates = files.filter((file) => file.endsWith('.json') && !/^(captions|person_keypoints|image_info)_/.test(basename(file)))
  // Other tools write one file for each image.
  for (const file of candidates.length <= 20 ? candidates : []) if (await isCoco(join(folder, file))) lists.push(file)
  return lists.length > 0 ? () => joinLists(folder, lists, (path) => readCoco(path, note), note) : undefined
}

/** Ids may be any numbers or texts. @throws {DataError} naming an entry that cannot be read */
export async function readCoco(path: string, note: SourceOptions['note']): Promise<Collection> {
  const name = basename(path)
  const fault = (what: string, expected: string, got: unknown) => faultAt({ area: 'coco', path }, what, expected, shown(got), 'correct it')
  const content = await parsed(path)
  const [images, annotations, categories] = ['images', 'annotations', 'categories'].map((key) => {
    const list = content[key] ?? []
    if (Array.isArray(list) && list.every(kinds.object.fits)) return list as Fields[]
    throw fault(`${key} cannot be read`, 'a list of objects', list)
  })
  const names = new Map(categories.map(({ id, name }) => [String(id), String(name ?? id)]))
  const boxesOf = new Map<string, Box[]>()
  for (const [at, { id, file_name: file }] of images.entries()) {
    if (typeof file !== 'string') throw fault(`image ${at + 1} has no file`, 'a text in file_name', file)
    if (boxesOf.has(String(id))) throw fault(`image ${at + 1} repeats an id`, 'a new id for each image', id)
    boxesOf.set(String(id), [])
  }
  if (images.length === 0) throw fault('there are no images', 'a list under images', content['images'])
  const isCrowd = crowdRule(annotations, (text) => note(`${name}: ${text}`))
  for (const [at, annotation] of annotations.entries()) {
    const { image_id: image, category_id: category, bbox } = annotation
    const place = placeOf(annotation)
    if (!place) throw fault(`annotation ${at + 1} has no box`, 'x, y, width and height in bbox', bbox)
    if (names.size > 0 && !names.has(String(category))) throw fault(`annotation ${at + 1} has no class`, 'an id of categories', category)
    const box = { class: names.get(String(category)) ?? String(category), ...place }
    boxesOf.get(String(image))?.push(isCrowd(annotation) ? { ...box, isCrowd: true } : box)
  }
  const files = images.map(({ file_name: file }) => file as string)
  const unknown = new Set(annotations.map(({ image_id: image }) => String(image))).difference(boxesOf)
  const strays = [...unknown].map((id) => `image_id ${id} in ${name}`)
  const bare = files.filter((_, at) => boxesOf.get(String(images[at]['id']))!.length === 0)
  accountForStrays(strays, bare, images.length, note)
  const localPath = pathRule(path, files)
  const examples = images.map(({ id, width, height }, at): Example => {
    const frame = { width: Number(width), height: Number(height) }
    const hasFrame = frame.width > 0 && frame.height > 0
    return { path: localPath(files[at]), place: `${name} image ${at + 1}`, boxes: boxesOf.get(String(id))!, ...(hasFrame && { frame }) }
  })
  const isTurned = examples.some(fitsOnlyTurned)
  if (isTurned)
    note(`${name}: some boxes fit their photo only if its width and height are swapped, so all boxes belong to the upright photos`)
  // Label Studio writes the size of the stored pixels, but the boxes of the photo that its users have seen.
  const areUpright = isTurned || Object(content['info']).contributor === 'Label Studio'
  return { name, input: 'image', target: 'boxes', classes: [...names.values()], examples: areUpright ? examples.map(asUpright) : examples }
}

/** Tells real crowds from single objects with that mark. CVAT marks every mask of its brush, and gives its objects `attributes`. */
function crowdRule(annotations: readonly Fields[], note: SourceOptions['note']): (annotation: Fields) => boolean {
  const isMarked = ({ iscrowd }: Fields): boolean => Number(iscrowd) === 1
  const withObjects = new Set(annotations.flatMap((each) => (isMarked(each) ? [] : String(each['category_id']))))
  const isCrowd = (each: Fields): boolean =>
    isMarked(each) && withObjects.has(String(each['category_id'])) && !('occluded' in Object(each['attributes']))
  const objects = annotations.filter((each) => isMarked(each) && !isCrowd(each)).length
  if (objects > 0) note(`crowds count as single objects if they are masks of CVAT, or if their class has only crowds, here ${objects}`)
  return isCrowd
}

/** A box that is drawn carelessly may leave its photo by this factor. */
const slack = 1.1

function fitsOnlyTurned({ frame, boxes }: Example): boolean {
  if (!frame) return false
  const fit = (across: number, down: number): boolean =>
    boxes!.every(({ x, y, width, height }) => x + width <= slack * across && y + height <= slack * down)
  return !fit(frame.width, frame.height) && fit(frame.height, frame.width)
}

const asUpright = (example: Example): Example => (example.frame ? { ...example, frame: { ...example.frame, isUpright: true } } : example)

async function parsed(path: string): Promise<Fields> {
  const bytes = await readAll(path, { mostBytes: mostTextBytes, copies: 8, mend: 'leave out the segmentations' })
  try {
    return Object(parseRows(new TextDecoder(markedEncoding(bytes)).decode(bytes), String)) as Fields
  } catch (error) {
    throw asFileFault(error, { area: 'coco', path }, 'the file cannot be read', 'complete JSON', 'export it again')
  }
}

/** A box that was drawn from the right has a negative width. Without a box, the polygons give one. */
function placeOf({ bbox, segmentation }: Fields): Omit<Box, 'class'> | undefined {
  const numbersIn = (list: unknown): number[] => (Array.isArray(list) ? list.flat().map((each) => Number(each ?? Number.NaN)) : [])
  if (numbersIn(bbox).length === 0) return boundsOf(numbersIn(segmentation))
  const [x, y, width, height] = numbersIn(bbox)
  return boundsOf([x, y, x + width, y + height])
}

/** The box around the points x₁, y₁, x₂, y₂, … Undefined unless there are at least two. */
export function boundsOf(points: readonly number[]): Omit<Box, 'class'> | undefined {
  if (points.length < 4 || points.length % 2 === 1 || !points.every(Number.isFinite)) return undefined
  const [xs, ys] = [0, 1].map((axis) => points.filter((_, at) => at % 2 === axis).sort((a, b) => a - b))
  return { x: xs[0], y: ys[0], width: xs.at(-1)! - xs[0], height: ys.at(-1)! - ys[0] }
}
