/** Finds the classes of masks from their pixels. A value is a grey level, or `colourMark` plus the three bytes of a colour. */
import { DataError } from '../../../base/errors.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { workAhead } from '../../../base/work-ahead.ts'
import { unlabelledColour } from '../../readers/distinct-palette.ts'
import { labelPixels } from '../../readers/image-file.ts'
import { splitCounter } from '../../splits/progress.ts'
import type { ItemTask } from '../../splits/task.ts'
import { allExamples, type Collection, type Example, inGroups } from '../collection.ts'
import { contentOf, filesAtOnce, type MediaFile, withRow } from '../media-file.ts'
import type { Labels, Survey } from './target-kind.ts'

export const colourMark = 2 ** 24
const mostClasses = 256
const borderColour = colourMark + unlabelledColour
/** JPEG changes a value by less than this distance. */
const jpegNoise = 32

export const valueName = (value: number): string => (value < colourMark ? String(value) : `#${value.toString(16).slice(1)}`)

/** Red, green and blue. */
export const channelsOf = (value: number): number[] => [16, 8, 0].map((shift) => (value < colourMark ? value : (value >> shift) & 255))

export function distance(a: number, b: number): number {
  const other = channelsOf(b)
  return Math.max(...channelsOf(a).map((level, at) => Math.abs(level - other[at])))
}

/** The value of each pixel. */
export async function readMask(file: MediaFile) {
  const { data, channels, ...facts } = await labelPixels(await contentOf(file), file.path)
  if (channels === 1) return { ...facts, values: new Int32Array(data) }
  const values = new Int32Array(facts.width * facts.height)
  for (let at = 0, from = 0; at < values.length; at++, from += channels) {
    const red = data[from]
    values[at] = red === data[from + 1] && red === data[from + 2] ? red : colourMark + (red << 16) + (data[from + 1] << 8) + data[from + 2]
  }
  return { ...facts, values }
}

/** `inner` counts the pixels whose four neighbours have the same value. */
type Counts = Map<number, { pixels: number; inner: number }>

function addTo(counts: Counts, value: number, pixels: number, inner: number): void {
  const known = counts.get(value)
  if (known) {
    known.pixels += pixels
    known.inner += inner
    // Photos in the place of masks would fill the memory with their colours.
  } else if (inner > 0 || counts.size < 2 ** 12) counts.set(value, { pixels, inner })
}

/** The first place after `start` that has another value, or `limit`. */
export function runEnd(values: Int32Array, start: number, limit: number): number {
  let end = start + 1
  while (end < limit && values[end] === values[start]) end++
  return end
}

function countRuns(values: Int32Array, width: number, counts: Counts): void {
  for (let start = 0, end = 0; start < values.length; start = end) {
    end = runEnd(values, start, values.length)
    addTo(counts, values[start], end - start, innerPixels(values, width, start, end))
  }
}

function innerPixels(values: Int32Array, width: number, start: number, end: number): number {
  const value = values[start]
  let inner = 0
  for (let at = Math.max(width, start + 1), last = Math.min(end - 1, values.length - width); at < last; at++)
    if (values[at - width] === value && values[at + width] === value) inner++
  return inner
}

/** `tops` has the highest value of each mask, or NaN unless it has all numbers from 0 to there. */
export const countMaskValues: ItemTask<undefined, readonly Example[], { counts: Counts; isLossy: boolean; tops: number[] }> = {
  module: import.meta.url,
  name: 'countMaskValues',
  start: () => async (examples) => {
    const found = { counts: new Map() as Counts, isLossy: false, tops: [] as number[] }
    for (const [example, reading] of workAhead(examples, filesAtOnce, ({ mask }) => readMask(mask!))) {
      const { values, width, isLossy } = await withRow(example, () => reading)
      const own: Counts = new Map()
      countRuns(values, width, own)
      for (const [value, { pixels, inner }] of own) addTo(found.counts, value, pixels, inner)
      found.tops.push(own.keys().every((value) => value >= 0 && value < own.size) ? own.size - 1 : Number.NaN)
      found.isLossy ||= isLossy
    }
    return found
  },
}

/** @throws {DataError} unless the masks have 2 to 256 classes */
export async function surveyMasks(collection: Collection, { workers, signal, note }: Survey): Promise<Labels> {
  const groups = inGroups(allExamples(collection), 32)
  const countSplit = splitCounter(countMaskValues.name, groups.length)
  const counts: Counts = new Map()
  const tops: number[] = []
  let isLossy = false
  for await (const found of workers.run(countMaskValues, undefined, groups, { signal })) {
    for (const [value, { pixels, inner }] of found.counts) addTo(counts, value, pixels, inner)
    isLossy ||= found.isLossy
    tops.push(...found.tops)
    countSplit()
  }
  if (collection.masks === 'objects' || (!collection.masks && !collection.unlabelled && !isLossy && countObjects(tops))) {
    note('the masks number their objects, so the model learns the two classes background and object (otherwise add --masks classes)')
    const [ignored] = askedValues(collection, [...counts.keys()]) ?? []
    return {
      kind: 'mask',
      classes: ['background', 'object'],
      values: [0, 1],
      numbersObjects: true,
      ...(ignored !== undefined && { ignored }),
    }
  }
  const all = (isLossy || looksSmoothed(counts) ? valuesOfAreas(counts, isLossy) : [...counts.keys()]).sort((a, b) => a - b)
  const [ignored] = askedValues(collection, all) ?? [ignoredValue(all)]
  const values = all.filter((value) => value !== ignored)
  if (values.length < 2 || values.length > mostClasses) {
    const expected = `areas of 2 to ${mostClasses} grey levels or colours`
    throw new DataError(
      faultText(
        `masks: ${collection.name} has no usable classes`,
        expected,
        values.length,
        'save PNG files with one value per class; if they number objects, add --masks objects',
      ),
    )
  }
  const classes = values.map(valueName)
  const isBlurred = all.length < counts.size
  const mayCount = !collection.masks && tops.every((top) => top >= 0) && new Set(tops).size > 1 && values.length > 2
  note(`the masks have ${classes.length} classes: ${listed(classes)}${mayCount ? ' (if they number objects, add --masks objects)' : ''}`)
  const mark = ignored === borderColour ? `the index 255 or the colour ${valueName(ignored)}` : `the value ${ignored}`
  if (ignored !== undefined) note(`pixels with ${mark} count as unlabelled`)
  if (isBlurred) note('the masks have blurred edges, so each other value counts as the nearest class')
  return { kind: 'mask', classes, values, ...(ignored !== undefined && { ignored }), ...(isBlurred && { isBlurred }) }
}

/** With more than a few classes, some photos would lack a class but have a later one. Numbers of objects have no such gaps. */
function countObjects(tops: readonly number[]): boolean {
  const withoutGaps = tops.filter((top) => top >= 0)
  return withoutGaps.length >= 0.95 * tops.length && new Set(withoutGaps).size >= 4 && withoutGaps.some((top) => top >= 5)
}

/** The unlabelled value that the user has named, if any. @throws {DataError} if there are several, or the masks lack it */
function askedValues({ unlabelled, name }: Collection, all: readonly number[]): number[] | undefined {
  const names = unlabelled?.filter((text) => text !== '')
  const values = names && all.filter((value) => names.includes(valueName(value)))
  if (!names || (names.length <= 1 && values!.length === names.length)) return values
  const expected = `one of ${listed(all.map(valueName))}`
  throw new DataError(faultText(`masks: ${name} cannot ignore these pixels`, expected, listed(names), 'check --missing-values'))
}

/** A few classes may be thin lines, but smoothing gives many more values at the edges than in the areas. */
const looksSmoothed = (counts: Counts): boolean => counts.size > Math.max(8, 3 * valuesOfAreas(counts, false).length)

/** Leaves out the values that occur only at edges, and the noise of JPEG around more frequent ones. */
function valuesOfAreas(counts: Counts, isLossy: boolean): number[] {
  const values: number[] = []
  for (const [value, { pixels, inner }] of [...counts].sort(([, a], [, b]) => b.inner - a.inner))
    if (inner >= pixels / 20 && !(isLossy && values.some((other) => distance(value, other) < jpegNoise))) values.push(value)
  return values
}

/** By convention, −1, or 255 beside class numbers such as 0, 1 and 2, marks pixels without a label. */
function ignoredValue(rising: readonly number[]): number | undefined {
  if (rising.length < 3) return undefined
  if (rising[0] === -1) return -1
  if (rising.includes(borderColour)) return borderColour
  return rising.at(-1) === 255 && rising.at(-2)! < Math.max(35, 2 * rising.length) ? 255 : undefined
}
