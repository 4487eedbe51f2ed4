/** A mask has one class for each pixel. The output of a network may be smaller than the image. */
import { listed } from '../../../base/text/fault-text.ts'
import { faultAt } from '../../files/file-fault.ts'
import { cachedByValue } from '../../readers/cached-by-value.ts'
import { unlabelled } from '../../rows/unlabelled.ts'
import type { Example } from '../collection.ts'
import type { Extent } from '../inputs/input-kind.ts'
import { distance, readMask, surveyMasks, valueName } from './mask-values.ts'
import { liesOnSide, reversedAxes } from './orientation.ts'
import type { Labels, Mask, MediaTarget, TargetKind } from './target-kind.ts'

type Size = Pick<Extent, 'width' | 'height'>

export const mask: TargetKind = {
  survey: surveyMasks,
  outputOf: ({ classes }) => [classes.length, 'height', 'width'],
  typeOf: ({ output }) => ({ dtype: 'int32', shape: output.slice(1) }),
  encode: (example, target, extent) => trueClasses(example, target, extent, { height: target.output[1], width: target.output[2] }),
  decode: ([output], target, { width, height }) => ({
    mask: { width, height, classes: target.classes, runs: runsOf(enlarged(output, target, { width, height })) },
  }),
}

/** The class of each pixel of the upright photo, at any size. @throws {DataError} if the mask does not fit its image or the classes */
export async function trueClasses(example: Example, labels: Labels, extent: Extent, { width, height }: Size = extent): Promise<Int32Array> {
  const { path } = example.mask!
  const stored = await readMask(example.mask!)
  const isTurned = liesOnSide(stored, extent)
  const [across, down] = isTurned ? [stored.height, stored.width] : [stored.width, stored.height]
  if (Math.abs(Math.log((across * extent.height) / (down * extent.width))) > 0.1) {
    const [expected, got] = [`the proportions of ${extent.width} × ${extent.height}`, `${across} × ${down}`]
    throw faultAt({ area: 'masks', path }, 'the mask does not fit its image', expected, got, 'check that they belong together')
  }
  const reversed = isTurned ? reversedAxes(extent) : { x: false, y: false }
  const columns = nearestPlaces(width, across, isTurned ? stored.width : 1, reversed.x)
  const rows = nearestPlaces(height, down, isTurned ? 1 : stored.width, reversed.y)
  const classOf = cachedByValue((value: number) => classOfValue(value, labels, stored.isLossy, path))
  const classes = new Int32Array(width * height)
  for (let y = 0, last = -1, found = 0; y < height; y++)
    for (let x = 0; x < width; x++) {
      const value = stored.values[rows[y] + columns[x]]
      if (value !== last) found = classOf(value)
      last = value
      classes[y * width + x] = found
    }
  return classes
}

/** The offsets of `length` evenly spaced pixels among `stored` ones, which are `step` apart. */
function nearestPlaces(length: number, stored: number, step: number, isReversed: boolean): Int32Array {
  const places = Int32Array.from({ length }, (_, at) => step * Math.floor(((at + 0.5) * stored) / length))
  return isReversed ? places.reverse() : places
}

function classOfValue(value: number, { values = [], classes, ignored, isBlurred }: Labels, isLossy: boolean, path: string): number {
  if (value === ignored) return unlabelled
  if (values.includes(value)) return values.indexOf(value)
  if (!isBlurred && !isLossy) {
    const fix = 'save it like the masks of training'
    throw faultAt({ area: 'masks', path }, 'a pixel has an unknown class', `one of ${listed(classes)}`, valueName(value), fix)
  }
  const distances = values.map((other) => distance(value, other))
  return distances.indexOf(Math.min(...distances))
}

/** For each of `length` pixels: the two nearest of `stored` ones, and the weight of the second. */
function neighbours(length: number, stored: number) {
  return Array.from({ length }, (_, at) => {
    const place = Math.min(stored - 1, Math.max(0, ((at + 0.5) * stored) / length - 0.5))
    return { first: Math.floor(place), second: Math.ceil(place), share: place % 1 }
  })
}

/** The best class of each cell of the output. */
function bestOfCells(logits: Float32Array, cells: number): Uint8Array {
  const best = new Uint8Array(cells)
  for (let k = 1; k < logits.length / cells; k++)
    for (let cell = 0; cell < cells; cell++) if (logits[k * cells + cell] > logits[best[cell] * cells + cell]) best[cell] = k
  return best
}

/** The best class of each pixel, after the logits are interpolated to the size of the image. */
function enlarged(logits: Float32Array, { output: [count, rows, columns] }: MediaTarget, { width, height }: Size): Uint8Array {
  const classes = new Uint8Array(width * height)
  const [across, coarse] = [neighbours(width, columns), bestOfCells(logits, rows * columns)]
  const between = (first: number, second: number, share: number): number => logits[first] + share * (logits[second] - logits[first])
  for (const [y, down] of neighbours(height, rows).entries()) {
    const [above, below] = [down.first * columns, down.second * columns]
    for (let x = 0; x < width; x++) {
      const { first, second, share } = across[x]
      const usual = coarse[above + first]
      classes[y * width + x] = usual
      // A class that wins in all four cells also wins between them, so only edges need the interpolation.
      if (usual === coarse[above + second] && usual === coarse[below + first] && usual === coarse[below + second]) continue
      for (let k = 0, plane = 0, best = Number.NEGATIVE_INFINITY; k < count; k++, plane += rows * columns) {
        const left = between(plane + above + first, plane + below + first, down.share)
        const logit = left + share * (between(plane + above + second, plane + below + second, down.share) - left)
        if (logit <= best) continue
        best = logit
        classes[y * width + x] = k
      }
    }
  }
  return classes
}

function runsOf(classes: Uint8Array): number[] {
  const runs: number[] = []
  for (let start = 0, end = 0; start < classes.length; start = end) {
    while (end < classes.length && classes[end] === classes[start]) end++
    runs.push(classes[start], end - start)
  }
  return runs
}

/** The class of each pixel. */
export function pixelsOfMask({ width, height, runs }: Mask): Int32Array {
  const classes = new Int32Array(width * height)
  for (let at = 0, start = 0; at < runs.length; start += runs[at + 1], at += 2) classes.fill(runs[at], start, start + runs[at + 1])
  return classes
}
