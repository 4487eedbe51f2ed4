/** Boxes in CVAT's own format: one file `annotations.xml` beside the folder `images`. */
import { basename, join } from 'node:path'
import { listed } from '../../../base/text/fault-text.ts'
import { asFileFault, excerpt, faultAt } from '../../files/file-fault.ts'
import { elements, xmlAttribute } from '../../files/xml.ts'
import type { Box } from '../../metrics/box-precision.ts'
import { boundsOf } from './coco.ts'
import { inSets, type ReadSource, setOfFolder, type SourceOptions, textIn } from './source.ts'

const labelFile = 'annotations.xml'

type Attribute = (name: string) => string | undefined

/** The points x₁, y₁, x₂, y₂, … of each kind of shape. */
const shapes: Readonly<Record<string, (attribute: Attribute) => number[]>> = {
  box: (attribute) => ['xtl', 'ytl', 'xbr', 'ybr'].map((name) => Number(attribute(name))),
  polygon: (attribute) => (attribute('points') ?? '').split(/[,;]/).map(Number),
  mask(attribute) {
    const [left, top, width, height] = ['left', 'top', 'width', 'height'].map((name) => Number(attribute(name)))
    return [left, top, left + width, top + height]
  },
  ellipse(attribute) {
    const [x, y, across, down] = ['cx', 'cy', 'rx', 'ry'].map((name) => Number(attribute(name)))
    return [x - across, y - down, x + across, y + down]
  },
  cuboid: (attribute) =>
    ['tl1', 'bl1', 'tr1', 'br1', 'tl2', 'bl2', 'tr2', 'br2'].flatMap((corner) => [
      Number(attribute(`x${corner}`)),
      Number(attribute(`y${corner}`)),
    ]),
}

/** @param files - Relative to the folder */
export function findCvatFolder(folder: string, files: readonly string[], { note }: SourceOptions): ReadSource | undefined {
  const path = join(folder, labelFile)
  const text = files.includes(labelFile) ? textIn(path) : ''
  if (!text.includes('<annotations>')) return undefined
  const known = new Set(files)

  function rowOf([, attributes, content = '']: RegExpExecArray) {
    const [name = '', subset = '', width, height] = ['name', 'subset', 'width', 'height'].map((key) => xmlAttribute(attributes, key))
    const stem = [join('images', subset, name), join('images', name), name]
    const file = stem.find((each) => known.has(each)) ?? stem[1]
    const frame = { width: Number(width), height: Number(height) }
    const example = { path: join(folder, file), boxes: boxesIn(content, path), ...(frame.width > 0 && frame.height > 0 && { frame }) }
    return [setOfFolder(subset), example] as const
  }

  return async () => {
    try {
      const rows = elements(text, 'image').map(rowOf)
      if (rows.length === 0)
        throw faultAt({ area: 'cvat', path }, 'there are no images', 'CVAT for images', 'another format', 'export it again')
      const classes = new Set(rows.flatMap(([, { boxes }]) => boxes.map((box) => box.class)))
      accountForOtherShapes(text, classes, path, note)
      return { name: basename(folder), input: 'image', target: 'boxes', ...inSets(rows, note) }
    } catch (error) {
      throw asFileFault(error, { area: 'cvat', path }, 'the file cannot be read', 'complete XML', 'export it again')
    }
  }
}

/** Lines, points and tags belong to other tasks. @throws {DataError} if they mark objects of a class of boxes, which would be background */
function accountForOtherShapes(text: string, classes: ReadonlySet<string>, path: string, note: SourceOptions['note']): void {
  const others = Array.from(text.matchAll(/<(polyline|points|skeleton|tag) (label=[^>]*)>/g), ([, shape, attributes]) => ({
    shape,
    label: xmlAttribute(attributes, 'label') ?? '',
  }))
  const mixed = others.find(({ shape, label }) => classes.size === 0 || (shape !== 'tag' && classes.has(label)))
  const place = { area: 'cvat', path } as const
  if (mixed?.shape === 'tag')
    throw faultAt(place, 'there are no boxes', 'some', 'tags', 'to learn those as classes, export them as ImageNet')
  if (mixed)
    throw faultAt(place, `${excerpt(mixed.label)} has objects without an area`, 'boxes or polygons', mixed.shape, 'draw a box around each')
  const labels = [...new Set(others.map(({ label }) => label))]
  if (labels.length > 0) note(`${labelFile}: lines, points and tags are no boxes, so the model does not learn ${listed(labels)}`)
}

function boxesIn(image: string, path: string): Box[] {
  return Object.entries(shapes).flatMap(([shape, pointsOf]) =>
    elements(image, shape).map(([, attributes]) => {
      const label = xmlAttribute(attributes, 'label')
      const bounds = boundsOf(pointsOf((name) => xmlAttribute(attributes, name)))
      const degrees = Number(xmlAttribute(attributes, 'rotation') ?? 0)
      if (label && bounds && Number.isFinite(degrees)) return { class: label, ...rotated(bounds, degrees, shape) }
      const expected = 'a label and a place'
      throw faultAt({ area: 'cvat', path }, `one ${shape} cannot be read`, expected, excerpt(attributes), 'correct it, or export COCO')
    }),
  )
}

/** The upright box around a shape that is rotated about its centre. */
function rotated(bounds: Omit<Box, 'class'>, degrees: number, shape: string): Omit<Box, 'class'> {
  if (degrees === 0) return bounds
  const [cos, sin] = [Math.cos, Math.sin].map((part) => Math.abs(part((degrees * Math.PI) / 180)))
  const span = (along: number, across: number): number => (shape === 'ellipse' ? Math.hypot(along, across) : along + across)
  const width = span(bounds.width * cos, bounds.height * sin)
  const height = span(bounds.height * cos, bounds.width * sin)
  return { x: bounds.x + (bounds.width - width) / 2, y: bounds.y + (bounds.height - height) / 2, width, height }
}
