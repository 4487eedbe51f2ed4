/** Boxes in the format of Pascal VOC, which LabelImg also writes: an XML file with the name of each image. */
import { basename, join } from 'node:path'
import { asFileFault, excerpt, faultAt } from '../../files/file-fault.ts'
import { imageFile } from '../../files/part-files.ts'
import { elements, withoutEntities } from '../../files/xml.ts'
import type { Box } from '../../metrics/box-precision.ts'
import { evenSample, type Example } from '../collection.ts'
import { boundsOf } from './coco.ts'
import { listedSets } from './image-sets.ts'
import { accountForStrays, inSets, type ReadSource, setOfFile, type SourceOptions, textIn, withoutEnding } from './source.ts'

/** The names of the images may repeat in several sets or folders. So a file beside the image comes first, and then one of its set. */
const keysOf = (file: string): string[] => [withoutEnding(file), `${setOfFile(file)}:${withoutEnding(basename(file))}`]

/** @param files - Relative to the folder */
export function findVocFolder(folder: string, files: readonly string[], { note }: SourceOptions): ReadSource | undefined {
  const labelFiles = new Map<string, string | undefined>()
  for (const file of files.filter((each) => /\.xml$/i.test(each)))
    for (const key of keysOf(file)) labelFiles.set(key, labelFiles.has(key) ? undefined : join(folder, file))
  const images = files.filter((file) => imageFile.test(file) && !/^Segmentation(Class|Object)/.test(file))
  const pairs = images.flatMap((image) => {
    const labels = keysOf(image).flatMap((key) => labelFiles.get(key) ?? [])
    return labels.length > 0 ? { image, labels: labels[0] } : []
  })
  if (!evenSample(pairs, 200).some(({ labels }) => textIn(labels).includes('<bndbox'))) return undefined
  return async () => {
    note(`each image has its boxes in an XML file, as ${pairs[0].image} has ${basename(pairs[0].labels)}`)
    if (pairs.length < images.length) note(`images without an XML file of their own are left out, here ${images.length - pairs.length}`)
    const used = new Set(pairs.map(({ labels }) => labels))
    const strays = files.filter((file) => /\.xml$/i.test(file) && !used.has(join(folder, file)))
    const bare = new Set(images).difference(new Set(pairs.map(({ image }) => image)))
    accountForStrays(strays, [...bare], images.length, note)
    const setOf = listedSets(folder, files, 'Main', note)
    const rows = pairs.map(({ image, labels }) => {
      const set = setOf(image) ?? setOfFile(image)
      return [set, { path: join(folder, image), ...labelsIn(labels) }] as const
    })
    return { name: basename(folder), input: 'image', target: 'boxes', ...inSets(rows, note) }
  }
}

const contentOf = (xml: string, name: string): string => elements(xml, name)[0]?.[2]?.trim() ?? ''
const numberOf = (xml: string, name: string): number => Number(contentOf(xml, name).replace(',', '.') || Number.NaN)

function labelsIn(path: string): Pick<Example, 'boxes' | 'frame'> {
  const text = textIn(path)
  try {
    if (!/<\/annotation>\s*$/.test(text)) throw new Error('no </annotation> at its end')
    const frame = { width: numberOf(contentOf(text, 'size'), 'width'), height: numberOf(contentOf(text, 'size'), 'height') }
    const boxes = elements(text, 'object').map(([, , content = '']) => boxOf(content, path))
    return { boxes, ...(frame.width > 0 && frame.height > 0 && { frame }) }
  } catch (error) {
    throw asFileFault(error, { area: 'voc', path }, 'the file cannot be read', 'complete XML', 'export it again')
  }
}

function boxOf(object: string, path: string): Box {
  // The head and the hands of a person have their own names and boxes, and so may the attributes of CVAT.
  const inner = [...elements(object, 'part'), ...elements(object, 'attributes')]
  const own = inner.reduce((xml, [part]) => xml.replace(part, ''), object)
  const [name, corners] = [withoutEntities(contentOf(own, 'name')), contentOf(own, 'bndbox')]
  const bounds = boundsOf(['xmin', 'ymin', 'xmax', 'ymax'].map((corner) => numberOf(corners, corner)))
  if (bounds && name) return { class: name, ...bounds, ...(contentOf(own, 'difficult') === '1' && { isDifficult: true }) }
  const got = excerpt(own.replaceAll(/\s+/g, ''))
  throw faultAt({ area: 'voc', path }, 'an object cannot be read', 'a name, and xmin, ymin, xmax and ymax in bndbox', got, 'correct it')
}
