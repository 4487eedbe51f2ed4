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
    mask: { width, height, classes: target.classes, runs: enlarged(output, target, { width, height }) },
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
  for (const [y, first] of rows.entries()) readLine(stored.values.subarray(first), columns, classOf, classes.subarray(y * width))
  return classes
}

/** V8 optimises a function for one line much earlier than a loop over a whole image. */
function readLine(values: Int32Array, columns: Int32Array, classOf: (value: number) => number, into: Int32Array): void {
  for (let x = 0; x < columns.length;) {
    const value = values[columns[x]]
    const found = classOf(value)
    do into[x++] = found
    while (x < columns.length && values[columns[x]] === value)
  }
}

/** The offsets of `length` evenly spaced pixels among `stored` ones, which are `step` apart. */
function nearestPlaces(length: number, stored: number, step: number, isReversed: boolean): Int32Array {
  const places = Int32Array.from({ length }, (_, at) => step * Math.floor(((at + 0.5) * stored) / length))
  return isReversed ? places.reverse() : places
}

function classOfValue(
  value: number,
  { values = [], classes, ignored, isBlurred, numbersObjects }: Labels,
  isLossy: boolean,
  path: string,
): number {
  if (value === ignored) return unlabelled
  if (numbersObjects) return Math.sign(value)
  if (values.includes(value)) return values.indexOf(value)
  if (!isBlurred && !isLossy) {
    const fix = 'save it like the masks of training'
    throw faultAt({ area: 'masks', path }, 'a pixel has an unknown class', `one of ${listed(classes)}`, valueName(value), fix)
  }
  const distances = values.map((other) => distance(value, other))
  return distances.indexOf(Math.min(...distances))
}

/** The two nearest of the stored pixels, and the weight of the second. */
interface Neighbours {
  readonly first: number
  readonly second: number
  readonly share: number
}

function neighbours(length: number, stored: number): Neighbours[] {
  return Array.from({ length }, (_, at) => {
    const place = Math.min(stored - 1, Math.max(0, ((at + 0.5) * stored) / length - 0.5))
    return { first: Math.floor(place) | 0, second: Math.ceil(place) | 0, share: place % 1 }
  })
}

/** The best class of each cell of the output. */
function bestOfCells(logits: Float32Array, cells: number): Uint8Array {
  const best = new Uint8Array(cells)
  for (let k = 1; k < logits.length / cells; k++)
    for (let cell = 0; cell < cells; cell++) if (logits[k * cells + cell] > logits[best[cell] * cells + cell]) best[cell] = k
  return best
}

/** The output of a network, with the best class of each cell. */
interface Grid {
  readonly logits: Float32Array
  readonly best: Uint8Array
  readonly columns: number
}

/** The runs of the best classes, after the logits are interpolated to the size of the image. */
function enlarged(logits: Float32Array, { output: [, rows, columns] }: MediaTarget, { width, height }: Size): number[] {
  const grid = { logits, best: bestOfCells(logits, rows * columns), columns }
  const across = neighbours(width, columns)
  const runs: number[] = []
  for (const down of neighbours(height, rows)) appendLine(grid, down, across, runs)
  return runs
}

function appendLine(grid: Grid, down: Neighbours, across: readonly Neighbours[], runs: number[]): void {
  const { best, columns } = grid
  const above = down.first * columns
  const below = down.second * columns
  for (let x = 0; x < across.length; x++) {
    const { first, second } = across[x]
    const usual = best[above + first]
    // A class that wins in all four cells also wins between them, so only edges need the interpolation.
    const isInside = usual === best[above + second] && usual === best[below + first] && usual === best[below + second]
    const found = isInside ? usual : bestBetween(grid, down, across[x])
    if (runs.length > 0 && runs[runs.length - 2] === found) runs[runs.length - 1]++
    else runs.push(found, 1)
  }
}

function bestBetween({ logits, best, columns }: Grid, down: Neighbours, { first, second, share }: Neighbours): number {
  let found = 0
  for (let k = 0, highest = Number.NEGATIVE_INFINITY; k * best.length < logits.length; k++) {
    const above = k * best.length + down.first * columns
    const below = k * best.length + down.second * columns
    const left = between(logits[above + first], logits[below + first], down.share)
    const logit = between(left, between(logits[above + second], logits[below + second], down.share), share)
    if (logit <= highest) continue
    highest = logit
    found = k
  }
  return found
}

const between = (first: number, second: number, share: number): number => first + share * (second - first)

/** The class of each pixel, at any size. The work follows that size and the number of runs. */
export function pixelsOfMask(found: Mask, { width, height }: Size = found): Int32Array {
  const { runs } = found
  const columns = nearestPlaces(width, found.width, 1, false)
  const classes = new Int32Array(width * height)
  let run = 0
  let end = runs[1]
  for (const [y, row] of nearestPlaces(height, found.height, 1, false).entries())
    for (let x = 0; x < width; x++) {
      const pixel = row * found.width + columns[x]
      // An enlarged mask repeats its lines.
      while (pixel < end - runs[run + 1]) {
        end -= runs[run + 1]
        run -= 2
      }
      while (pixel >= end) {
        run += 2
        end += runs[run + 1]
      }
      classes[y * width + x] = runs[run]
    }
  return classes
}
